// SPDX-License-Identifier: Apache-2.0

// Tests that DNS lookups do not block the client's thread: a lookup that hangs delays neither other
// requests, nor its own deadline, nor Stop. To simulate one, this program defines getaddrinfo,
// which the linker prefers to that of the C library.

#include <arpa/inet.h>
#include <dlfcn.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netdb.h>
#include <sys/socket.h>

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <semaphore>
#include <string_view>
#include <vector>

#include "dispatch/http_client.h"
#include "dispatch/name_resolver.h"
#include "dispatch/testing/http_target.h"
#include "net/unique_fd.h"

namespace {

constexpr std::string_view kHangingName = "hanging.test";
constexpr std::string_view kUnknownName = "unknown.test";
constexpr std::string_view kLocalName = "local.test";
constexpr std::string_view kMovingName = "moving.test";
/// It has the addresses 127.0.0.2, 127.0.0.3, 127.0.0.4 and 127.0.0.1, in this order.
constexpr std::string_view kManyName = "many.test";

struct LookUps {
  std::atomic<const char*> moving_address = nullptr;  // null: the lookup fails
  std::atomic<int> local = 0;
  std::mutex mutex;
  std::condition_variable changed;
  bool is_released = false;
  int hanging = 0;
  int responded = 0;
};

LookUps& State() {
  static LookUps state;
  return state;
}

}  // namespace

extern "C" int getaddrinfo(const char* node, const char* service, const addrinfo* hints,
                           addrinfo** result) {
  using Function = int (*)(const char*, const char*, const addrinfo*, addrinfo**);
  static const auto kReal = reinterpret_cast<Function>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  const std::string_view name = node == nullptr ? "" : node;
  if (name == kUnknownName) return EAI_NONAME;
  if (name == kLocalName) ++State().local;
  if (name == kManyName) {
    for (const char* const address : {"127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.1"}) {
      if (const int code = kReal(address, service, hints, result); code != 0) return code;
      while (*result != nullptr) result = &(*result)->ai_next;
    }
    return 0;
  }
  if (name == kMovingName) {
    const char* const address = State().moving_address;
    return address == nullptr ? EAI_AGAIN : kReal(address, service, hints, result);
  }
  if (name.ends_with(kHangingName)) {
    LookUps& state = State();
    std::unique_lock lock(state.mutex);
    ++state.hanging;
    state.changed.notify_all();
    state.changed.wait(lock, [&] { return state.is_released; });
    --state.hanging;
    ++state.responded;
    state.changed.notify_all();
    return EAI_AGAIN;
  }
  return kReal(name == kLocalName ? "127.0.0.1" : node, service, hints, result);
}

namespace sluice::dispatch {
namespace {

using Kind = HttpResult::Kind;

constexpr Duration kTestTimeout = absl::Seconds(60);
constexpr Duration kShortDeadline = absl::Milliseconds(200);

/// The result of one request.
class Pending {
 public:
  void Set(HttpResult result) {
    const std::lock_guard lock(mutex_);  // the waiter destroys this object once it has the lock
    result_ = std::move(result);
    is_set_ = true;
    changed_.notify_all();
  }
  HttpResult Wait() {
    std::unique_lock lock(mutex_);
    EXPECT_TRUE(
        changed_.wait_for(lock, absl::ToChronoNanoseconds(kTestTimeout), [&] { return is_set_; }));
    return result_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  HttpResult result_;
  bool is_set_ = false;
};

class Get final : public HttpExchange {
 public:
  Get(std::string url, Duration deadline, Pending* pending)
      : url_(std::move(url)), deadline_(deadline), pending_(pending) {}
  Status Describe(HttpRequestParts* parts) override {
    parts->method = core::HttpMethod::kGet;
    parts->url = url_;
    parts->deadline = deadline_;
    return {};
  }
  void Finished(HttpResult result) override { pending_->Set(std::move(result)); }

 private:
  std::string url_;
  Duration deadline_;
  Pending* pending_;
};

/// Looks like a machine that is off: the kernel ignores connection requests while a listener's
/// backlog is full.
class SilentAddress {
 public:
  SilentAddress(const char* ip, std::uint16_t port) {
    sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port)};
    ::inet_pton(AF_INET, ip, &address.sin_addr);
    const auto* const raw = reinterpret_cast<const sockaddr*>(&address);
    EXPECT_EQ(::bind(listener_.get(), raw, sizeof address), 0);
    EXPECT_EQ(::listen(listener_.get(), 0), 0);
    EXPECT_EQ(::connect(filler_.get(), raw, sizeof address), 0);
  }

 private:
  net::UniqueFd listener_{::socket(AF_INET, SOCK_STREAM, 0)};
  net::UniqueFd filler_{::socket(AF_INET, SOCK_STREAM, 0)};
};

HttpResult Fetch(HttpClient& client, std::string url, Duration deadline = kTestTimeout) {
  Pending pending;
  client.Submit(std::make_unique<Get>(std::move(url), deadline, &pending));
  return pending.Wait();
}

class DnsTest : public testing::Test {
 protected:
  // Ends hanging lookups, so that none is running when static objects are destroyed.
  ~DnsTest() override {
    LookUps& state = State();
    std::unique_lock lock(state.mutex);
    state.is_released = true;
    state.changed.notify_all();
    state.changed.wait(lock, [&] { return state.hanging == 0; });
    state.is_released = false;
    state.responded = 0;
  }

  void Submit(std::string_view host, Duration deadline, Pending* pending) {
    client_.Submit(std::make_unique<Get>(fmt::format("http://{}:{}/", host, target_->port()),
                                         deadline, pending));
  }
  [[nodiscard]] std::string UrlAt(std::string_view host) const {
    return fmt::format("http://{}:{}/", host, target_->port());
  }
  void WaitForHangingLookUps(int count) {
    LookUps& state = State();
    std::unique_lock lock(state.mutex);
    ASSERT_TRUE(state.changed.wait_for(lock, absl::ToChronoNanoseconds(kTestTimeout),
                                       [&] { return state.hanging >= count; }));
  }

  std::unique_ptr<HttpTarget> target_ = HttpTarget::Start();
  HttpClient client_{{}};
};

TEST_F(DnsTest, AnUnknownHostIsAFailedConnection) {
  Pending pending;
  Submit(kUnknownName, kTestTimeout, &pending);
  const HttpResult result = pending.Wait();
  EXPECT_EQ(result.kind, Kind::kConnectionFailed);
  EXPECT_THAT(result.message, testing::HasSubstr("unknown.test"));
}

TEST_F(DnsTest, ADeniedNameIsNotLookedUp) {
  HttpClient client({.policy = OutboundPolicy({}, {*HostPattern::Parse("*.test")})});
  Pending pending;
  client.Submit(std::make_unique<Get>("http://hanging.test/", kTestTimeout, &pending));
  EXPECT_EQ(pending.Wait().message,
            "http://hanging.test: denied by the rule *.test in dispatch.deny");
}

TEST_F(DnsTest, ANameThatOnlyTheProxyResolvesIsCheckedByTheRulesForNames) {
  const auto send_with = [this](std::string_view allowed) {
    HttpClient client(
        {.policy = OutboundPolicy({*HostPattern::Parse(allowed)}, {*HostPattern::Parse("*")}),
         .proxies = {.for_http = *HttpProxy::Parse(target_->Url(""))}});
    Pending pending;
    client.Submit(std::make_unique<Get>("http://unknown.test/", kTestTimeout, &pending));
    return pending.Wait();
  };
  EXPECT_THAT(send_with("127.0.0.0/8").message, testing::HasSubstr("denied by the rule *"));
  EXPECT_EQ(target_->request_count(), 0u);
  EXPECT_EQ(send_with("unknown.test").http_status, 200);
  EXPECT_EQ(target_->requests().at(0).target, "http://unknown.test/");
}

TEST_F(DnsTest, PublicOnlyPassesAnUnresolvedNameToTheProxyOnlyIfTheNameIsAllowed) {
  HttpClient client(
      {.policy = OutboundPolicy({*HostPattern::Parse(kUnknownName), *HostPattern::Parse("*.test"),
                                 *HostPattern::Parse("127.0.0.2")},
                                {}, /*is_public_only=*/true),
       .proxies = {.for_http = *HttpProxy::Parse(target_->Url(""))}});
  State().moving_address = nullptr;
  EXPECT_THAT(Fetch(client, UrlAt(kMovingName), kTestTimeout).message,
              testing::HasSubstr("public_only, because this server could not resolve"));
  EXPECT_THAT(Fetch(client, UrlAt(kManyName), kTestTimeout).message,
              testing::HasSubstr("public_only, because the host's address is not public"));
  EXPECT_EQ(target_->request_count(), 0u);

  EXPECT_EQ(Fetch(client, UrlAt(kUnknownName), kTestTimeout).http_status, 200);
  // The denial ends as soon as the name resolves to an allowed address.
  State().moving_address = "127.0.0.2";
  EXPECT_EQ(Fetch(client, UrlAt(kMovingName), kTestTimeout).http_status, 200);
}

TEST_F(DnsTest, AHangingLookupDoesNotDelayOthers) {
  constexpr int kNames = 50;
  std::vector<Pending> hanging(kNames);
  for (int i = 0; i < kNames; ++i) {
    Submit(fmt::format("h{}.{}", i, kHangingName), kTestTimeout, &hanging[i]);
  }
  WaitForHangingLookUps(kNames);
  for (const std::string_view host : {kLocalName, std::string_view("127.0.0.1")}) {
    Pending pending;
    Submit(host, kTestTimeout, &pending);
    EXPECT_EQ(pending.Wait().http_status, 200) << host;
  }
  client_.Stop(absl::ZeroDuration());
}

TEST_F(DnsTest, AllConnectionsToANameShareOneLookup) {
  State().local = 0;
  target_->SetDefault({.closes = true});
  std::vector<Pending> requests(20);
  for (Pending& pending : requests) Submit(kLocalName, kTestTimeout, &pending);
  for (Pending& pending : requests) EXPECT_EQ(pending.Wait().http_status, 200);
  EXPECT_EQ(State().local, 1);
  client_.Stop(absl::ZeroDuration());
}

TEST_F(DnsTest, EveryAddressIsTriedAndTheNextRequestBeginsWithTheOneThatWorked) {
  const SilentAddress silent("127.0.0.3", target_->port());
  target_->SetDefault({.closes = true});
  HttpClient proxied({.proxies = {.for_http = *HttpProxy::Parse(UrlAt(kManyName))}});
  for (HttpClient* const client : {&client_, &proxied}) {
    for (const std::uint64_t sockets : {4, 5}) {
      const HttpResult result = Fetch(*client, UrlAt(kManyName));
      EXPECT_EQ(result.http_status, 200) << result.message;
      EXPECT_EQ(client->stats().connections_opened, sockets);
    }
  }
  EXPECT_EQ(target_->request_count(), 4u);
}

TEST_F(DnsTest, ADeniedAddressIsSkipped) {
  HttpClient client(
      {.policy = OutboundPolicy({*HostPattern::Parse("127.0.0.1")}, {*HostPattern::Parse("*")})});
  EXPECT_EQ(Fetch(client, UrlAt(kManyName)).http_status, 200);
  EXPECT_EQ(client.stats().connections_opened, 1u);
}

TEST_F(DnsTest, AfterADeadlineWithoutAConnectionTheNextRequestBeginsElsewhere) {
  const SilentAddress silent("127.0.0.2", target_->port());
  const HttpResult result = Fetch(client_, UrlAt(kManyName), absl::Seconds(1));
  EXPECT_EQ(result.kind, Kind::kConnectionFailed);
  EXPECT_THAT(result.message, testing::EndsWith("no connection within 1 s"));
  EXPECT_TRUE(result.is_unreachable);
  EXPECT_FALSE(result.is_local);
  EXPECT_EQ(Fetch(client_, UrlAt(kManyName)).http_status, 200);
  EXPECT_EQ(client_.stats().connections_opened, 4u);
}

TEST_F(DnsTest, AProxyThatIsUnknownOrSilentOrRefusesIsALocalFailure) {
  const SilentAddress silent("127.0.0.2", target_->port());
  for (const std::string_view host : {kUnknownName, kHangingName, {"127.0.0.2"}, {"127.0.0.3"}}) {
    HttpClient client({.proxies = {.for_http = *HttpProxy::Parse(UrlAt(host))}});
    const HttpResult result = Fetch(client, target_->Url("/"), kShortDeadline);
    EXPECT_TRUE(result.is_local) << result.message;
    EXPECT_EQ(result.repeat_after, absl::Seconds(5));
    EXPECT_THAT(result.message, testing::HasSubstr("proxy"));
  }
  WaitForHangingLookUps(1);
}

TEST(NameResolver, AddressesAreRefreshedInTheBackgroundAndExpire) {
  std::counting_semaphore<> ended(0);
  NameResolver resolver(1, [&] { ended.release(); });
  // Each call causes a lookup, which finds `address`.
  const auto resolve = [&](std::chrono::seconds later, const char* address) {
    State().moving_address = address;
    const auto lookup =
        resolver.Resolve(std::string(kMovingName), std::chrono::steady_clock::now() + later);
    EXPECT_TRUE(ended.try_acquire_for(absl::ToChronoSeconds(kTestTimeout)));
    return lookup->addresses;
  };
  EXPECT_THAT(resolve({}, "127.0.0.2"), testing::ElementsAre("127.0.0.2"));
  EXPECT_THAT(resolve(kAddressLifetime / 2, "127.0.0.3"), testing::ElementsAre("127.0.0.2"));
  EXPECT_THAT(resolve(kAddressLifetime / 2, nullptr), testing::ElementsAre("127.0.0.3"));
  EXPECT_THAT(resolve(kAddressLifetime, nullptr), testing::IsEmpty());
  EXPECT_THAT(resolve(kAddressLifetime, "127.0.0.4"), testing::ElementsAre("127.0.0.4"));
}

TEST_F(DnsTest, AHangingLookupEndsAtTheDeadline) {
  Pending pending;
  Submit(kHangingName, kShortDeadline, &pending);
  const HttpResult result = pending.Wait();
  EXPECT_EQ(result.kind, Kind::kConnectionFailed);
  EXPECT_THAT(result.message, testing::HasSubstr("Resolving timed out after 0.2 s"));
  Pending next;
  Submit("127.0.0.1", kTestTimeout, &next);
  EXPECT_EQ(next.Wait().http_status, 200);
  const std::lock_guard lock(State().mutex);
  EXPECT_EQ(State().responded, 0);
}

TEST_F(DnsTest, StopDoesNotWaitForALookup) {
  Pending pending;
  Submit(kHangingName, kTestTimeout, &pending);
  WaitForHangingLookUps(1);
  client_.Stop(absl::ZeroDuration());
  EXPECT_EQ(client_.stats().abandoned, 1u);
  const std::lock_guard lock(State().mutex);
  EXPECT_EQ(State().responded, 0);
}

}  // namespace
}  // namespace sluice::dispatch
