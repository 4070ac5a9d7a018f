// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/router.h"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <future>

#include "env/sleep.h"
#include "net/testing/channel_client.h"
#include "net/testing/test_server.h"

namespace sluice::front::cluster {
namespace {

using absl::StatusCode;
using net::testing::ChannelClient;

constexpr const char* kScript = "/test/Script";
constexpr std::size_t kChunkBytes = std::size_t{64} * 1024;
constexpr int kChunks = 1000;

bool Eventually(const std::function<bool()>& condition) {
  for (int i = 0; i < 20'000 && !condition(); ++i) env::SleepFor(absl::Milliseconds(1));
  return condition();
}

struct Counts {
  std::atomic<int> held = 0;
  std::atomic<int> chunks = 0;
};

/// Does what its first message says.
class Script final : public net::GrpcHandler {
 public:
  Script(net::GrpcCall* call, Counts* counts)
      : call_(call), counts_(counts), note_(call->request_headers().Find("note")) {}

  void OnMessage(std::string_view message) override {
    if (message == "fail") return End({StatusCode::kNotFound, "gone", "details"});
    if (message == "flood") {
      is_flooding_ = true;
      return OnDrained();
    }
    if (message == "hold") {
      ++counts_->held;
      return call_->PauseReading();
    }
    const bool has_deadline = call_->deadline() != env::MonotonicTime::max();
    call_->Send(net::ToGrpcPayload(fmt::format("{} {} {}", message, note_, has_deadline)));
    End({});
  }
  void OnHalfClose() override {}
  void OnDrained() override {
    while (is_flooding_ && counts_->chunks < kChunks &&
           call_->queued_bytes() < net::Http2Stream::kQueueHighBytes) {
      ++counts_->chunks;
      call_->Send(net::ToGrpcPayload(std::string(kChunkBytes, 'x')));
    }
  }
  void OnCancel() override {
    --counts_->held;
    delete this;
  }

 private:
  void End(const net::GrpcStatus& status) {
    call_->Finish(status);
    delete this;
  }

  net::GrpcCall* const call_;
  Counts* const counts_;
  const std::string note_;
  bool is_flooding_ = false;
};

struct ScriptMethod final : net::GrpcMethod {
  explicit ScriptMethod(Counts* of_node) : counts(of_node) {}
  net::GrpcHandler* Begin(net::GrpcCall* call) override { return new Script(call, counts); }
  Counts* const counts;
};

class FakeNode final : public engine::ClusterNode {
 public:
  void Set(const engine::ClusterView& view) {
    const std::lock_guard lock(mutex_);
    view_ = view;
  }
  engine::ClusterView view() const override {
    const std::lock_guard lock(mutex_);
    return view_;
  }
  void AllowClaims() override {}
  journal::RepairState repair_state() const override { return {}; }
  journal::LocalData data() const override { return {}; }
  void Announce(std::string, std::string) override {}
  bool TakeGrant(const std::string&) override { return false; }
  StatusOr<std::uint64_t> Recover(std::string_view) override { return Unimplemented("fake"); }
  Status Backup(const std::string&, bool) override { return {}; }
  StatusOr<std::unique_ptr<engine::Engine>> TakeOver() override { return Unimplemented("fake"); }
  void PrepareHandOver(std::string, Duration) override {}
  Status RaiseFormat(std::uint32_t) override { return {}; }
  StatusOr<std::string> ReadShared(std::string_view) override { return NotFound("fake"); }
  Status WriteShared(std::string_view, std::string) override { return {}; }

 private:
  mutable std::mutex mutex_;
  engine::ClusterView view_;
};

struct RoutedServer {
  explicit RoutedServer(const std::string& name, Duration wait_max = absl::Seconds(20))
      : router({.self = {name, "1.0", 2}, .wait_max = wait_max}, &node, loop) {
    net::GrpcMethods local;
    local.Add(kScript, std::make_unique<ScriptMethod>(&counts));
    *server.methods() = router.Wrap(std::move(local), [this](const auto& request, auto responder) {
      if (request.body == "hold") {
        const auto held = std::make_shared<net::HttpResponder>(std::move(responder));
        held->WhenClientLeaves([this, held] {
          held->Send({});
          --counts.held;
        });
        ++counts.held;
        return;
      }
      responder.Send(
          {418, "a/b", request.headers,
           fmt::format("{} {} {}", request.peer, request.certificate_name, request.body)});
    });
    server.Start();
  }

  void See(const RoutedServer& owner, std::uint64_t epoch) {
    node.Set({.secret = "secret",
              .epoch = epoch,
              .owner = fmt::format("127.0.0.1:{}", owner.server.port()),
              .is_owner = &owner == this,
              .has_lease = &owner == this});
    router.link().Wake();
  }

  Counts counts;
  FakeNode node;
  const std::shared_ptr<net::LoopThread> loop = *net::LoopThread::Start();
  Router router;
  net::testing::TestServer server;
};

struct Receiver final : net::GrpcResponseHandler {
  explicit Receiver(std::function<void()> each) : on_message(std::move(each)) {}
  void OnMessage(std::string_view) override { on_message(); }
  void OnEnd(const net::GrpcStatus&) override {}
  const std::function<void()> on_message;
};

class RouterTest : public ::testing::Test {
 protected:
  void Elect(RoutedServer& owner, std::uint64_t epoch = 1) {
    owner.See(owner, epoch);
    standby_.See(owner, epoch);
    owner.router.BeginServing();
  }
  /// Round trips on the same connections, in which a stream without flow control would run away.
  void LetStreamsRun() {
    for (int i = 0; i < 200; ++i) ASSERT_EQ(client_.Call(kScript, "").status.code, StatusCode::kOk);
  }

  RoutedServer owner_{"a:1"};
  RoutedServer standby_{"b:1"};
  std::atomic<int> received_ = 0;
  std::shared_ptr<net::GrpcClientCall> call_;
  ChannelClient client_{standby_.server.port()};
};

TEST_F(RouterTest, MetadataDeadlineAndStatusPass) {
  Elect(owner_);
  EXPECT_EQ(client_.Start({kScript, absl::Hours(1), {{"note", "n"}}}, "m").get().response,
            "m n true");
  const std::string large(std::size_t{5} << 20, 'x');
  EXPECT_TRUE(client_.Start({kScript}, large).get().response == large + "  false");
  const net::GrpcStatus status = client_.Call(kScript, "fail").status;
  EXPECT_EQ(status.code, StatusCode::kNotFound);
  EXPECT_EQ(status.message, "gone");
  EXPECT_EQ(status.details, "details");
  EXPECT_EQ(standby_.router.forwarded_count(), 3u);
  EXPECT_EQ(owner_.router.roster().List(std::chrono::steady_clock::now()).size(), 1u);
}

TEST_F(RouterTest, AnHttpRequestKeepsItsClient) {
  Elect(owner_);
  ASSERT_TRUE(Eventually([&] { return standby_.router.link().Find().ok(); }));
  net::HttpRequest request;
  request.headers = {{"A", "1"}};
  request.body = "\xff";
  request.peer = "client:5";
  request.certificate_name = "shop";
  std::promise<StatusOr<net::HttpResponse>> done;
  auto answered = done.get_future();
  SendThroughTunnel(standby_.router.link().finder(), request, absl::Seconds(20),
                    [done = std::move(done)](const auto& got) mutable { done.set_value(got); });
  const auto response = answered.get();
  ASSERT_TRUE(response.ok());
  EXPECT_EQ(response->status, 418);
  EXPECT_EQ(response->headers.at(0).value, "1");
  EXPECT_EQ(response->body, "client:5 shop \xff");
}

class LeavingClient final : public net::HttpResponder::Target {
 public:
  void Respond(net::HttpResponse response) override { status = response.status; }
  void WhenClientLeaves(std::function<void()> callback) override { leave = std::move(callback); }
  std::atomic<int> status = 0;
  std::function<void()> leave;
};

TEST_F(RouterTest, AWaitingHttpRequestEndsAtTheOwnerWhenItsClientLeaves) {
  Elect(owner_);
  net::HttpRequest request;
  request.body = "hold";
  const auto leaving = std::make_shared<LeavingClient>();
  standby_.router.Forward(request, net::HttpResponder(leaving), /*ends_with_client=*/true);
  ASSERT_TRUE(Eventually([&] { return owner_.counts.held == 1; }));
  leaving->leave();
  EXPECT_TRUE(Eventually([&] { return owner_.counts.held == 0 && leaving->status == 503; }));
}

TEST_F(RouterTest, ACancellationReachesTheOwner) {
  Elect(owner_);
  const auto outcome = client_.Start({kScript}, "hold", &call_);
  ASSERT_TRUE(Eventually([&] { return owner_.counts.held == 1; }));
  call_->Cancel();
  EXPECT_TRUE(Eventually([&] { return owner_.counts.held == 0; }));
}

TEST_F(RouterTest, OpenCallsEndWhenTheOwnerChanges) {
  Elect(owner_);
  auto outcome = client_.Start({kScript, absl::Seconds(20)}, "hold");
  ASSERT_TRUE(Eventually([&] { return owner_.counts.held == 1; }));
  Elect(standby_, 2);
  EXPECT_EQ(outcome.get().status.code, StatusCode::kUnavailable);
  EXPECT_EQ(standby_.counts.held, 0) << "a call that may have begun is not retried";
}

TEST_F(RouterTest, ACallWaitsWhileItsOwnNodeTakesOver) {
  const auto cancelled = client_.Start({kScript}, "m", &call_);
  auto outcome = client_.Start({kScript}, "m");
  ASSERT_TRUE(Eventually([&] { return standby_.router.forwarded_count() == 2; }));
  call_->Cancel();
  Elect(standby_);
  EXPECT_EQ(outcome.get().status.code, StatusCode::kOk);
}

TEST_F(RouterTest, CallsThatAnOwnerHasNotBegunReachItsSuccessor) {
  Elect(owner_);
  ASSERT_EQ(client_.Call(kScript, "").status.code, StatusCode::kOk);
  owner_.router.Leave();
  const std::string large(std::size_t{5} << 20, 'x');
  ChannelClient direct(owner_.server.port());
  auto through_standby = client_.Start({kScript}, large);
  auto through_owner = direct.Start({kScript}, "m");
  const auto http = std::make_shared<LeavingClient>();
  standby_.router.Forward({}, net::HttpResponder(http));
  ASSERT_TRUE(Eventually([&] { return !standby_.router.link().Find().ok(); }));
  EXPECT_TRUE(standby_.router.link().CheckUsable().ok());
  Elect(standby_, 2);
  owner_.See(standby_, 2);
  EXPECT_TRUE(through_standby.get().response == large + "  false");
  EXPECT_EQ(through_owner.get().response, "m  false");
  EXPECT_TRUE(Eventually([&] { return http->status == 418; }));
}

TEST_F(RouterTest, WithoutAnOwnerTheWaitEnds) {
  const RoutedServer alone("c:1", absl::Milliseconds(10));
  EXPECT_EQ(ChannelClient(alone.server.port()).Call(kScript, "m").status.code,
            StatusCode::kUnavailable);
}

TEST_F(RouterTest, WaitingCallsAreLimited) {
  const auto wait = [&] {
    standby_.router.link().finder()({}, [&](const RouteOr&) { ++received_; });
  };
  for (std::size_t i = 0; i < kWaitingCallsMax; ++i) wait();
  EXPECT_EQ(received_, 0);
  wait();
  EXPECT_EQ(received_, 1);
  standby_.router.link().BeginDrain();
  EXPECT_TRUE(Eventually([&] { return received_ == static_cast<int>(kWaitingCallsMax) + 1; }));
}

TEST_F(RouterTest, NothingIsForwardedTwice) {
  Elect(owner_);
  const net::HttpHeader proof{std::string(kProofHeader), MakeProof({"secret", 1}, kScript, {})};
  EXPECT_EQ(client_.Start({kScript, absl::Seconds(20), {proof}}, "m").get().status.code,
            StatusCode::kUnavailable);
  EXPECT_EQ(standby_.router.forwarded_count(), 0u);
}

TEST_F(RouterTest, CallsOfNodesNeedAProof) {
  Elect(owner_);
  ChannelClient direct(owner_.server.port());
  for (const std::string_view path : {kReportPath, kForwardPath}) {
    EXPECT_EQ(direct.Call(std::string(path), "").status.code, StatusCode::kPermissionDenied);
  }
  for (ChannelClient* client : {&direct, &client_}) {
    const net::HttpHeader empty{std::string(kProofHeader), ""};
    EXPECT_EQ(client->Start({kScript, absl::Seconds(20), {empty}}, "m").get().status.code,
              StatusCode::kPermissionDenied);
  }
}

TEST_F(RouterTest, AClientThatDoesNotReadSlowsTheOwnerDown) {
  Elect(owner_);
  call_ = client_.channel().Open({kScript}, std::make_unique<Receiver>([&] {
                                   if (++received_ == 1) call_->Pause();
                                 }));
  call_->Send(net::ToGrpcPayload("flood"));
  LetStreamsRun();
  EXPECT_LT(owner_.counts.chunks, kChunks / 10);
  call_->Resume();
  EXPECT_TRUE(Eventually([&] { return received_ == kChunks; }));
}

TEST_F(RouterTest, AnOwnerThatDoesNotReadSlowsTheClientDown) {
  Elect(owner_);
  call_ = client_.channel().Open({kScript}, std::make_unique<Receiver>([] {}));
  call_->Send(net::ToGrpcPayload("hold"));
  const net::Payload chunk = net::ToGrpcPayload(std::string(kChunkBytes, 'x'));
  for (int i = 0; i < kChunks; ++i) call_->Send(chunk);
  LetStreamsRun();
  EXPECT_LT(standby_.loop->budget()->used() + standby_.server.server().memory_bytes(),
            kChunks * kChunkBytes / 10);
}

}  // namespace
}  // namespace sluice::front::cluster
