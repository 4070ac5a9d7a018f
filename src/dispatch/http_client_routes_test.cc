// SPDX-License-Identifier: Apache-2.0

// Tests the outbound policy and proxies with connections, all of them to loopback addresses.

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

#include "dispatch/testing/http_client_fixture.h"

namespace sluice::dispatch::routes_test {
namespace {

using testing::HasSubstr;

class HttpClientRoutesTest : public HttpClientTest {
 protected:
  static HostPattern Pattern(std::string_view text) { return HostPattern::Parse(text).value(); }
  void DenyLoopback() { options_.policy = {{}, {Pattern("127.0.0.0/8"), Pattern("::1")}}; }
  void UseProxy(std::string_view credentials = "") {
    options_.proxies.for_http =
        *HttpProxy::Parse(fmt::format("http://{}127.0.0.1:{}", credentials, proxy_->port()));
  }
  std::string UrlAt(std::string_view host) {
    return fmt::format("http://{}:{}/p", host, target_->port());
  }

  std::unique_ptr<HttpTarget> proxy_ = HttpTarget::Start();
};

TEST_F(HttpClientRoutesTest, ADeniedAddressGetsNoConnectionUnderAnyName) {
  DenyLoopback();
  for (const char* host : {"127.0.0.1", "localhost", "0.0.0.0", "0x7f.1", "[::ffff:127.0.0.1]"}) {
    const HttpResult result = Send({.url = UrlAt(host)});
    EXPECT_EQ(result.kind, HttpResult::Kind::kConnectionFailed) << host;
    EXPECT_THAT(result.message, HasSubstr(" in dispatch.deny")) << host;
  }
  EXPECT_EQ(client().stats().connections_opened, 0u);
}

TEST_F(HttpClientRoutesTest, ANameIsReachedAtItsAllowedAddress) {
  options_.policy = {{Pattern("127.0.0.1")}, {Pattern("*")}};
  for (int i = 0; i < 3; ++i) EXPECT_EQ(Send({.url = UrlAt("localhost")}).http_status, 200);
  EXPECT_EQ(target_->connection_count(), 1u);
}

TEST_F(HttpClientRoutesTest, TheConnectionOfAnAllowedNameServesNoOtherName) {
  options_.policy = {{Pattern("localhost")}, {Pattern("127.0.0.0/8"), Pattern("::1")}};
  EXPECT_EQ(Send({.url = UrlAt("localhost")}).http_status, 200);
  EXPECT_THAT(Send({.url = UrlAt("other.localhost")}).message, HasSubstr("denied"));
  EXPECT_EQ(target_->request_count(), 1u);
}

TEST_F(HttpClientRoutesTest, EachRedirectIsChecked) {
  const auto first = HttpTarget::Start();
  options_.transfer.redirects_max = 1;
  options_.policy = {{}, {Pattern(fmt::format("127.0.0.1:{}", target_->port())), Pattern("::1")}};
  for (const char* host : {"127.0.0.1", "localhost"}) {
    first->SetDefault({.status = 307, .headers = {{"Location", UrlAt(host)}}});
    EXPECT_THAT(Send({.url = first->Url("/")}).message,
                HasSubstr(fmt::format("{}:{}: denied by the rule", host, target_->port())));
  }
  EXPECT_EQ(target_->connection_count(), 0u);
}

TEST_F(HttpClientRoutesTest, AProxyGetsTheRequestWithItsCredentials) {
  UseProxy("user:p%40ss@");
  for (const char* host : {"localhost", "localhost", "127.0.0.1"}) {
    EXPECT_EQ(Send({.url = UrlAt(host), .body = "b"}).http_status, 200);
    const ReceivedRequest request = proxy_->requests().back();
    EXPECT_EQ(request.target, UrlAt(host));
    EXPECT_EQ(request.body, "b");
    EXPECT_EQ(request.Header("Proxy-Authorization"), "Basic dXNlcjpwQHNz");
  }
  EXPECT_EQ(proxy_->connection_count(), 1u);
  EXPECT_EQ(target_->connection_count(), 0u);
}

TEST_F(HttpClientRoutesTest, AnExceptionGetsNeitherTheProxyNorItsCredentials) {
  UseProxy("user:secret@");
  ASSERT_TRUE(options_.proxies.AddException("localhost").ok());
  EXPECT_EQ(Send({.url = UrlAt("127.0.0.1")}).http_status, 200);
  EXPECT_EQ(Send({.url = UrlAt("localhost")}).http_status, 200);
  EXPECT_EQ(proxy_->request_count(), 1u);
  EXPECT_EQ(target_->requests().at(0).CountHeader("Proxy-Authorization"), 0u);
}

TEST_F(HttpClientRoutesTest, BehindAProxyTheAddressesOfTheTargetAreChecked) {
  UseProxy();
  DenyLoopback();
  for (const char* host : {"127.0.0.1", "localhost", "localhost"}) {
    EXPECT_THAT(Send({.url = UrlAt(host)}).message, HasSubstr(" in dispatch.deny")) << host;
  }
  EXPECT_EQ(proxy_->connection_count(), 0u);
}

TEST_F(HttpClientRoutesTest, BehindAProxyOneDeniedAddressOfANameIsEnough) {
  UseProxy();
  // The resolver gives localhost both addresses.
  options_.policy = {{}, {Pattern("127.0.0.1")}};
  EXPECT_THAT(Send({.url = UrlAt("localhost")}).message, HasSubstr("denied by the rule 127.0.0.1"));
}

TEST_F(HttpClientRoutesTest, TheAddressOfTheProxyIsNotSubjectToThePolicy) {
  UseProxy();
  options_.policy = {{}, {Pattern(fmt::format("*:{}", proxy_->port()))}};
  EXPECT_EQ(Send({.url = UrlAt("127.0.0.1")}).http_status, 200);
  EXPECT_THAT(Send({.url = proxy_->Url("/")}).message, HasSubstr("denied"));
}

TEST_F(HttpClientRoutesTest, AFailureAtARunningProxyIsLocalOnlyIfItRejectsOurPassword) {
  UseProxy();
  options_.proxies.for_https = options_.proxies.for_http;
  const std::string url = fmt::format("https://127.0.0.1:{}/", target_->port());
  proxy_->Script({{.status = 407},
                  {.status = 502},
                  {.form = ScriptedResponse::Form::kClose},
                  {.form = ScriptedResponse::Form::kHang}});
  for (const bool is_local : {true, false, false, false}) {
    const HttpResult result = Send({.url = url, .deadline = kShortDeadline});
    EXPECT_EQ(result.kind, HttpResult::Kind::kConnectionFailed) << result.message;
    EXPECT_EQ(result.is_local, is_local) << result.message;
  }
  proxy_->Script({{.status = 407}});  // without a tunnel, the target may have sent this
  EXPECT_FALSE(Send({.url = UrlAt("127.0.0.1")}).is_local);
}

TEST_F(HttpClientRoutesTest, AProxyThatIsDownAfterARedirectIsNoLocalFailure) {
  UseProxy();
  proxy_->Stop();
  options_.transfer.redirects_max = 1;
  ASSERT_TRUE(options_.proxies.AddException("localhost").ok());
  target_->SetDefault({.status = 307, .headers = {{"Location", UrlAt("127.0.0.1")}}});
  EXPECT_TRUE(Send({.url = UrlAt("127.0.0.1")}).is_local);
  const HttpResult result = Send({.url = UrlAt("localhost")});
  EXPECT_THAT(result.message, HasSubstr("through the proxy"));
  EXPECT_FALSE(result.is_local);
}

TEST_F(HttpClientRoutesTest, ARequestThroughTheProxyEndsItsOutage) {
  UseProxy();
  LocalFailures& failures = *options_.transfer.local_failures;
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  failures.NoteAndGetAge(LocalCause::kHttpProxy, now - std::chrono::hours(2));
  EXPECT_EQ(Send({.url = UrlAt("127.0.0.1")}).http_status, 200);
  EXPECT_EQ(failures.NoteAndGetAge(LocalCause::kHttpProxy, now), absl::ZeroDuration());
}

TEST_F(HttpClientRoutesTest, AFailureNamesTheProxyButNotItsPassword) {
  UseProxy("user:secret@");
  proxy_->SetDefault({.form = ScriptedResponse::Form::kClose});
  EXPECT_THAT(Send({.url = UrlAt("127.0.0.1")}).message,
              testing::AllOf(HasSubstr(fmt::format("the proxy 127.0.0.1:{}: ", proxy_->port())),
                             testing::Not(HasSubstr("secret"))));
}

}  // namespace
}  // namespace sluice::dispatch::routes_test
