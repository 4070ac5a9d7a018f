// SPDX-License-Identifier: Apache-2.0

// Tests over real sockets how tokens, the target settings of a queue, and App Engine routing change
// the request of an attempt.

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dispatch/task_dispatcher.h"
#include "dispatch/testing/task_dispatcher_fixture.h"

namespace sluice::dispatch {
namespace {

using testing::HasSubstr;
using Kind = core::AttemptOutcome::Kind;

// Returns tokens with the account and the URL.
class EchoTokens final : public TokenSource {
 public:
  StatusOr<std::string> Bearer(const core::Token& token, std::string_view url) override {
    if (is_broken) return Internal("no key");
    const auto* oidc = std::get_if<core::OidcToken>(&token);
    return fmt::format("{}|{}", oidc != nullptr ? oidc->service_account_email : "access", url);
  }
  std::optional<std::string> CachedBearer(const core::Token&, std::string_view) override {
    return cached;
  }
  std::optional<std::string> cached;
  bool is_broken = false;
};

class DispatcherTokensTest : public TaskDispatcherTest {
 protected:
  DispatcherTokensTest() {
    tokens_ = {&source_, &worker_};
    body_.request.headers = {{"authorization", "the user's"}};
  }
  std::vector<std::string> Authorizations() {
    std::vector<std::string> values;
    const ReceivedRequest request = target_->requests().at(0);
    for (const auto& [name, value] : request.headers) {
      if (name == "Authorization" || name == "authorization") values.push_back(value);
    }
    return values;
  }

  EchoTokens source_;
  env::InlineExecutor worker_;
};

TEST_F(DispatcherTokensTest, ATokenReplacesTheUsersAuthorization) {
  body_.request.token = core::OidcToken{"a@b", ""};
  EXPECT_EQ(Run().http_status, 200);
  EXPECT_EQ(Authorizations(), std::vector{fmt::format("Bearer a@b|{}", body_.request.url)});
}

TEST_F(DispatcherTokensTest, ACachedTokenNeedsNoWorker) {
  tokens_.worker = nullptr;
  source_.cached = "cached";
  body_.request.token = core::OidcToken{"a@b", ""};
  EXPECT_EQ(Run().http_status, 200);
  EXPECT_EQ(Authorizations(), std::vector<std::string>{"Bearer cached"});
}

TEST_F(DispatcherTokensTest, WithoutATokenTheUsersAuthorizationIsSent) {
  EXPECT_EQ(Run().http_status, 200);
  EXPECT_EQ(Authorizations(), std::vector<std::string>{"the user's"});
}

TEST_F(DispatcherTokensTest, TheQueuesTokenOverridesTheTasksAndIsForTheFinalUrl) {
  body_.request.token = core::OAuthToken{"c@d", ""};
  queue_targets_.http.token = core::OidcToken{"a@b", "aud"};
  queue_targets_.http.uri.query = "q=2";
  EXPECT_EQ(Run().http_status, 200);
  EXPECT_EQ(Authorizations(), std::vector{fmt::format("Bearer a@b|{}?q=2", body_.request.url)});
}

TEST_F(DispatcherTokensTest, AFailureToIssueATokenFailsTheAttempt) {
  source_.is_broken = true;
  body_.request.token = core::OidcToken{"a@b", ""};
  const core::AttemptOutcome outcome = Run();
  EXPECT_EQ(outcome.kind, Kind::kConnectionFailed);
  EXPECT_THAT(outcome.message, HasSubstr("no key"));
  EXPECT_TRUE(target_->requests().empty()) << "nothing is sent without its token";
}

TEST_F(TaskDispatcherTest, WithoutAnIssuerAnAttemptWithATokenFails) {
  body_.request.token = core::OidcToken{"a@b", ""};
  EXPECT_EQ(Run().kind, Kind::kConnectionFailed);
  EXPECT_TRUE(target_->requests().empty());
}

TEST_F(TaskDispatcherTest, TheQueuesTargetOverridesTheTasksUrl) {
  queue_targets_.http.uri.port = target_->port();
  queue_targets_.http.uri.host = "127.0.0.1";
  queue_targets_.http.uri.path = "/y";
  body_.request.url = "http://no.such.host.invalid:1/x?k=1";
  EXPECT_EQ(Run().http_status, 200);
  EXPECT_EQ(target_->requests().at(0).target, "/y?k=1");
  queue_targets_ = {};
  EXPECT_EQ(Run().kind, Kind::kConnectionFailed) << "without it the task's own URL counts again";
}

TEST_F(TaskDispatcherTest, AMethodWithoutABodyDropsTheTasksBody) {
  body_.request.body = "body";
  for (const auto method :
       {core::HttpMethod::kGet, core::HttpMethod::kDelete, core::HttpMethod::kOptions}) {
    queue_targets_.http.method = method;
    EXPECT_EQ(Run().http_status, 200);
  }
  ASSERT_EQ(target_->requests().size(), 3u);
  EXPECT_EQ(target_->requests()[0].method, "GET");
  EXPECT_EQ(target_->requests()[1].method, "DELETE");
  EXPECT_EQ(target_->requests()[2].method, "OPTIONS");
  for (const auto& request : target_->requests()) EXPECT_EQ(request.body, "");
}

TEST_F(TaskDispatcherTest, InStrictModeAMethodWithoutABodyFailsATaskWithOne) {
  targets_options_.compatibility = Compatibility(/*is_strict=*/true);
  queue_targets_.http.method = core::HttpMethod::kGet;
  EXPECT_EQ(Run().http_status, 200);
  body_.request.body = "body";
  const core::AttemptOutcome outcome = Run();
  EXPECT_EQ(outcome.kind, Kind::kConnectionFailed);
  EXPECT_THAT(outcome.message, HasSubstr("my-queue overrides the method with GET"));
  EXPECT_EQ(target_->request_count(), 1u);
  queue_targets_.http.method = core::HttpMethod::kPatch;
  EXPECT_EQ(Run().http_status, 200);
}

TEST_F(TaskDispatcherTest, InStrictModeIfNotExistsAddsNoQueryToAPath) {
  const auto sent_for = [this](std::string_view path) {
    body_.request.url = target_->Url(path);
    EXPECT_EQ(Run().http_status, 200);
    return target_->requests().back().target;
  };
  queue_targets_.http.uri = {
      .path = "/y", .query = "q=2", .mode = core::UriEnforceMode::kIfNotExists};
  EXPECT_EQ(sent_for("/x"), "/x?q=2");
  dispatcher_.reset();
  targets_options_.compatibility = Compatibility(/*is_strict=*/true);
  EXPECT_EQ(sent_for("/x"), "/x");
  EXPECT_EQ(sent_for("/x?k=1"), "/x?k=1");
  EXPECT_EQ(sent_for(""), "/y?q=2");
  queue_targets_.http.uri.mode = core::UriEnforceMode::kAlways;
  EXPECT_EQ(sent_for("/x"), "/y?q=2");
}

TEST_F(TaskDispatcherTest, AnImpossiblePortFailsTheAttempt) {
  // Truncated to 16 or 32 bits, the last two would be the port of the target.
  const std::int64_t own = target_->port();
  for (const std::int64_t port :
       {std::int64_t{65536}, -own, own + 65536, own + (std::int64_t{1} << 32)}) {
    queue_targets_.http.uri.port = port;
    const core::AttemptOutcome outcome = Run();
    EXPECT_EQ(outcome.kind, Kind::kConnectionFailed);
    EXPECT_THAT(outcome.message,
                HasSubstr(fmt::format(":{}: the port is not a number from 1 to 65535", port)));
  }
  EXPECT_EQ(target_->connection_count(), 0u);
}

class DispatcherAppEngineTest : public TaskDispatcherTest {
 protected:
  DispatcherAppEngineTest() {
    body_.request.app_engine.emplace();
    body_.request.url = "/work?a=b";
    EXPECT_TRUE(targets_options_.app_engine.Add("default=" + target_->Url("/base")).ok());
  }
};

TEST_F(DispatcherAppEngineTest, ATaskIsSentToTheUrlOfItsServiceWithItsHeaders) {
  body_.request.headers = {{"User-Agent", "AppEngine-Google; (x)"}};
  body_.request.token = core::OidcToken{"never", "for App Engine"};
  EXPECT_EQ(Run().http_status, 200);
  EXPECT_EQ(target_->requests().at(0).head, fmt::format("POST /base/work?a=b HTTP/1.1\r\n"
                                                        "Host: 127.0.0.1:{}\r\n"
                                                        "User-Agent: AppEngine-Google; (x)\r\n"
                                                        "X-AppEngine-QueueName: my-queue\r\n"
                                                        "X-AppEngine-TaskName: my-task\r\n"
                                                        "X-AppEngine-TaskRetryCount: 0\r\n"
                                                        "X-AppEngine-TaskExecutionCount: 0\r\n"
                                                        "X-AppEngine-TaskETA: 1700000000.000042\r\n"
                                                        "Content-Length: 0\r\n\r\n",
                                                        target_->port()));
}

TEST_F(DispatcherAppEngineTest, TheQueuesRoutingReplacesTheTasks) {
  const std::unique_ptr<HttpTarget> other = HttpTarget::Start();
  dispatcher_.reset();
  ASSERT_TRUE(targets_options_.app_engine.Add("s=" + other->Url("")).ok());
  body_.request.app_engine = core::AppEngineRouting{.service = "unknown", .version = "v"};
  queue_targets_.app_engine = {.service = "s"};
  queue_targets_.http.uri.path = "/not-for-app-engine";
  EXPECT_EQ(Run().http_status, 200);
  EXPECT_TRUE(target_->requests().empty());
  ASSERT_EQ(other->requests().size(), 1u);
  EXPECT_EQ(other->requests()[0].target, "/work?a=b");
}

TEST_F(DispatcherAppEngineTest, AServiceWithoutAnAddressFailsTheAttempt) {
  body_.request.app_engine = core::AppEngineRouting{.service = "lost"};
  const core::AttemptOutcome outcome = Run();
  EXPECT_EQ(outcome.kind, Kind::kConnectionFailed);
  EXPECT_THAT(outcome.message, HasSubstr("\"lost\": set app_engine.targets"));
}

TEST_F(DispatcherAppEngineTest, ARedirectIsNeverFollowed) {
  options_.transfer.redirects_max = kRedirectsMax;
  target_->Script({{.status = 302, .headers = {{"Location", target_->Url("/else")}}}});
  EXPECT_EQ(Run().http_status, 302);
  EXPECT_EQ(target_->requests().size(), 1u);
}

TEST_F(DispatcherAppEngineTest, ATaskWithoutADeadlineHasTheDefaultOfTheServer) {
  targets_options_.app_engine_deadline = kShortDeadline;
  body_.dispatch_deadline = absl::ZeroDuration();
  target_->Script({{.form = ScriptedResponse::Form::kHang}});
  EXPECT_EQ(Run().kind, Kind::kTimedOut);
}

}  // namespace
}  // namespace sluice::dispatch
