// SPDX-License-Identifier: Apache-2.0

// Tests over real sockets what the client sends, and the results of all ways in which a target can
// fail. Only the tests of timeouts wait; their deadlines are short.

#include "dispatch/http_client.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <string>

#include "dispatch/testing/http_client_fixture.h"

namespace sluice::dispatch {
namespace {

using core::HttpMethod;
using testing::HasSubstr;
using ResultKind = HttpResult::Kind;

// --- Requests ---

TEST_F(HttpClientTest, ARequestHasOnlyTheGivenHeadersAndTheFraming) {
  EXPECT_EQ(
      Send({.url = target_->Url("/p?q=1"), .headers = {{"X-mY", "1"}}, .body = "body"}).http_status,
      200);
  const ReceivedRequest request = target_->requests().at(0);
  EXPECT_EQ(request.head, fmt::format("POST /p?q=1 HTTP/1.1\r\nHost: 127.0.0.1:{}\r\n"
                                      "X-mY: 1\r\nContent-Length: 4\r\n\r\n",
                                      target_->port()));
  EXPECT_EQ(request.body, "body");
}

TEST_F(HttpClientTest, EveryMethodIsSentCorrectlyOnAReusedHandle) {
  const std::vector<std::pair<HttpMethod, std::string>> methods = {
      {HttpMethod::kPost, "POST"},       {HttpMethod::kGet, "GET"},
      {HttpMethod::kHead, "HEAD"},       {HttpMethod::kPut, "PUT"},
      {HttpMethod::kDelete, "DELETE"},   {HttpMethod::kPatch, "PATCH"},
      {HttpMethod::kOptions, "OPTIONS"}, {HttpMethod::kPost, "POST"},
      {HttpMethod::kHead, "HEAD"},       {HttpMethod::kPut, "PUT"},
      {HttpMethod::kGet, "GET"},         {HttpMethod::kPatch, "PATCH"}};
  for (const auto& [method, name] : methods) {
    SCOPED_TRACE(name);
    target_->Clear();
    EXPECT_EQ(Send({.method = method, .url = target_->Url("/"), .body = "body"}).http_status, 200);
    const ReceivedRequest request = target_->requests().at(0);
    EXPECT_EQ(request.method, name);
    const bool has_body = name == "POST" || name == "PUT" || name == "PATCH";
    EXPECT_EQ(request.body, has_body ? "body" : "");
    EXPECT_EQ(request.CountHeader("Content-Length"), has_body ? 1u : 0u);
    EXPECT_EQ(request.CountHeader("Content-Type"), 0u);
  }
}

TEST_F(HttpClientTest, AnEmptyBodyIsSentWithLengthZero) {
  for (const HttpMethod method : {HttpMethod::kPost, HttpMethod::kPut, HttpMethod::kPatch}) {
    target_->Clear();
    EXPECT_EQ(Send({.method = method, .url = target_->Url("/")}).http_status, 200);
    EXPECT_EQ(target_->requests().at(0).Header("Content-Length"), "0");
  }
}

TEST_F(HttpClientTest, AnEmptyHeaderIsSentEmpty) {
  Send({.url = target_->Url("/"), .headers = {{"X-Empty", ""}, {"Accept", ""}}});
  EXPECT_EQ(target_->requests().at(0).Header("X-Empty"), "");
  EXPECT_EQ(target_->requests().at(0).Header("Accept"), "");
}

TEST_F(HttpClientTest, TheClientAddsNoHeaders) {
  Send({.url = target_->Url("/"),
        .headers = {{"accept", "text/plain"}, {"content-type", "text/x"}},
        .body = "b"});
  const ReceivedRequest request = target_->requests().at(0);
  EXPECT_EQ(request.Header("accept"), "text/plain");
  EXPECT_EQ(request.Header("content-type"), "text/x");
  EXPECT_EQ(request.CountHeader("Accept"), 1u);
  EXPECT_EQ(request.CountHeader("Content-Type"), 1u);
}

TEST_F(HttpClientTest, ALargeBodyIsSentWithoutExpectContinue) {
  const std::string body(3u << 20, 'x');
  EXPECT_EQ(Send({.url = target_->Url("/"), .body = body}).http_status, 200);
  const ReceivedRequest request = target_->requests().at(0);
  EXPECT_EQ(request.CountHeader("Expect"), 0u);
  EXPECT_EQ(request.body, body);
}

TEST_F(HttpClientTest, ThePathIsNotNormalized) {
  Send({.url = target_->Url("/a/../b/./c//%2e%2E/%zz?%z")});
  EXPECT_EQ(target_->requests().at(0).target, "/a/../b/./c//%2e%2E/%zz?%z");
}

TEST_F(HttpClientTest, ConnectionsAreReused) {
  for (int i = 0; i < 20; ++i) Send({.url = target_->Url("/")});
  EXPECT_EQ(target_->connection_count(), 1u);
  EXPECT_EQ(client().stats().connections_opened, 1u);
}

TEST_F(HttpClientTest, AClosedConnectionIsReplaced) {
  const auto closing = HttpTarget::Start({.requests_per_connection_max = 2});
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(Send({.url = closing->Url("/")}).kind, ResultKind::kResponse);
  }
  EXPECT_EQ(closing->request_count(), 10u);
  EXPECT_EQ(closing->connection_count(), 5u);
}

TEST_F(HttpClientTest, ProxySettingsOfTheEnvironmentAreIgnored) {
  const std::string proxy = fmt::format("http://127.0.0.1:{}", ClosedPort());
  ::setenv("http_proxy", proxy.c_str(), 1);  // tidy: allow(banned-call) the client must ignore it
  ::setenv("ALL_PROXY", proxy.c_str(), 1);   // tidy: allow(banned-call) the client must ignore it
  const HttpResult result = Send({.url = target_->Url("/")});
  ::unsetenv("http_proxy");
  ::unsetenv("ALL_PROXY");
  EXPECT_EQ(result.kind, ResultKind::kResponse) << result.message;
}

// --- Responses ---

TEST_F(HttpClientTest, EveryStatusIsAResponse) {
  const std::vector<int> statuses = {200, 204, 299, 301, 302, 304, 400, 404, 429, 500, 503, 599};
  for (const int status : statuses) {
    target_->Script({{.status = status}});
    const HttpResult result = Send({.url = target_->Url("/")});
    EXPECT_EQ(result.kind, ResultKind::kResponse) << status;
    EXPECT_EQ(result.http_status, status);
    EXPECT_EQ(result.message, "");
  }
  EXPECT_EQ(target_->request_count(), statuses.size());
}

TEST_F(HttpClientTest, AnEndlessBodyIsTruncatedAndItsStatusIsTheResult) {
  target_->Script({{.status = 200, .form = ScriptedResponse::Form::kEndlessBody},
                   {.status = 500, .form = ScriptedResponse::Form::kEndlessBody}});
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 200);
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 500);
  EXPECT_TRUE(target_->WaitForCancelled(2, kTestTimeout));
}

TEST_F(HttpClientTest, ABodyAboveTheLimitClosesTheConnection) {
  constexpr std::size_t kCap = 1000;
  options_.transfer.response_body_bytes_max = kCap;
  target_->Script({{.body = std::string(kCap, 'x')}, {}});
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 200);
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 200);
  EXPECT_EQ(target_->connection_count(), 1u);
  target_->Script({{.body = std::string(kCap + 1, 'x')}, {}});
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 200);
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 200);
  EXPECT_EQ(target_->connection_count(), 2u);
}

TEST_F(HttpClientTest, ASlowBodyEndsAtTheDeadlineWithItsStatus) {
  target_->Script({{.form = ScriptedResponse::Form::kEndlessBody, .pace = absl::Milliseconds(50)}});
  const HttpResult result = Send({.url = target_->Url("/"), .deadline = kShortDeadline});
  EXPECT_EQ(result.kind, ResultKind::kResponse);
  EXPECT_EQ(result.http_status, 200);
}

TEST_F(HttpClientTest, ATruncatedBodyDoesNotChangeTheStatus) {
  target_->Script({{.body = "half", .form = ScriptedResponse::Form::kTruncatedBody}});
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 200);
}

TEST_F(HttpClientTest, AnInterimStatusIsNotTheResult) {
  target_->Script(
      {{.status = 103}});  // then no final response: the target waits for the next request
  const HttpResult result = Send({.url = target_->Url("/"), .deadline = kShortDeadline});
  EXPECT_EQ(result.kind, ResultKind::kTimedOut);
}

TEST_F(HttpClientTest, EndlessHeadersEndAtTheLimitAndTheirStatusIsTheResult) {
  target_->Script({{.form = ScriptedResponse::Form::kEndlessHead}});
  const HttpResult result = Send({.url = target_->Url("/")});
  EXPECT_EQ(result.kind, ResultKind::kResponse);
  EXPECT_EQ(result.http_status, 200);
  EXPECT_TRUE(target_->WaitForCancelled(1, kTestTimeout));
}

TEST_F(HttpClientTest, AMalformedResponseIsAFailedConnection) {
  target_->Script({{.form = ScriptedResponse::Form::kGarbage}});
  const HttpResult result = Send({.url = target_->Url("/")});
  EXPECT_EQ(result.kind, ResultKind::kConnectionFailed);
  EXPECT_THAT(result.message, HasSubstr(fmt::format("http://127.0.0.1:{}: ", target_->port())));
}

TEST_F(HttpClientTest, AConnectionClosedWithoutAResponseFails) {
  target_->Script({{.form = ScriptedResponse::Form::kClose}});
  const HttpResult result = Send({.url = target_->Url("/")});
  EXPECT_EQ(result.kind, ResultKind::kConnectionFailed);
  EXPECT_EQ(target_->request_count(), 1u);
}

// The target may have processed the request.
TEST_F(HttpClientTest, ARequestIsNotRetriedWhenAReusedConnectionBreaks) {
  target_->Script({{}, {.form = ScriptedResponse::Form::kClose}, {.status = 202}});
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 200);
  const HttpResult result = Send({.url = target_->Url("/")});
  EXPECT_EQ(result.kind, ResultKind::kConnectionFailed);
  EXPECT_THAT(result.message, HasSubstr("the connection closed without a response"));
  EXPECT_EQ(target_->request_count(), 2u);
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 202);
}

TEST_F(HttpClientTest, ARefusedConnectionFailsAndNamesTheTarget) {
  const std::uint16_t port = ClosedPort();
  const HttpResult result =
      Send({.url = fmt::format("http://user:secret@127.0.0.1:{}/p?token=x", port)});
  EXPECT_EQ(result.kind, ResultKind::kConnectionFailed);
  EXPECT_THAT(result.message, HasSubstr(fmt::format("http://127.0.0.1:{}: ", port)));
  EXPECT_THAT(result.message, testing::Not(HasSubstr("secret")));
  EXPECT_THAT(result.message, testing::Not(HasSubstr("token")));
}

TEST_F(HttpClientTest, AnInvalidUrlFails) {
  for (const char* url : {"", "http://", "http://h:99999/", "ftp://127.0.0.1/", "http://%zz/",
                          "file:///etc/passwd", "gopher://127.0.0.1/"}) {
    const HttpResult result = Send({.url = url});
    EXPECT_EQ(result.kind, ResultKind::kConnectionFailed) << url;
    EXPECT_NE(result.message, "") << url;
  }
}

TEST_F(HttpClientTest, AnExchangeThatCannotBeDescribedFails) {
  const HttpResult result = Send({.url = target_->Url("/"), .headers = {{"X\xff", "1"}}});
  EXPECT_EQ(result.kind, ResultKind::kConnectionFailed);
  EXPECT_THAT(result.message, HasSubstr("header name 'X?'"));
  EXPECT_EQ(target_->request_count(), 0u);
}

// --- Deadlines ---

TEST_F(HttpClientTest, ATargetThatHangsTimesOutAndIsCancelled) {
  target_->Script({{.form = ScriptedResponse::Form::kHang}});
  const HttpResult result = Send({.url = target_->Url("/"), .deadline = kShortDeadline});
  EXPECT_EQ(result.kind, ResultKind::kTimedOut);
  EXPECT_GE(result.latency, kShortDeadline);
  EXPECT_THAT(result.message, HasSubstr("deadline of 3 s"));
  EXPECT_TRUE(target_->WaitForCancelled(1, kTestTimeout));
}

TEST_F(HttpClientTest, AStatusThatIsIncompleteAtTheDeadlineTimesOut) {
  target_->Script({{.form = ScriptedResponse::Form::kSlowHead, .pace = kShortDeadline / 10}});
  const HttpResult result = Send({.url = target_->Url("/"), .deadline = kShortDeadline});
  EXPECT_EQ(result.kind, ResultKind::kTimedOut);
}

TEST_F(HttpClientTest, AHangingTargetDoesNotDelayOthers) {
  target_->Script({{.form = ScriptedResponse::Form::kHang}});
  Submit({.url = target_->Url("/")});
  ASSERT_TRUE(target_->WaitForRequests(1, kTestTimeout));
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 200);
}

TEST_F(HttpClientTest, TheConnectTimeoutIsShorterThanTheDeadline) {
  // The connect timeout includes the TLS handshake; this target expects plain text.
  options_.transfer.connect_timeout = kMoment;
  const HttpResult result = Send({.url = fmt::format("https://127.0.0.1:{}/", target_->port())});
  EXPECT_EQ(result.kind, ResultKind::kConnectionFailed) << result.message;
}

}  // namespace
}  // namespace sluice::dispatch
