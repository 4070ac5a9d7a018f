// SPDX-License-Identifier: Apache-2.0

// Tests over real sockets: TLS verification, redirects, the limit of open requests, and Stop.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "dispatch/http_client.h"
#include "dispatch/testing/http_client_fixture.h"

namespace sluice::dispatch {
namespace {

using core::HttpMethod;
using testing::HasSubstr;
using ResultKind = HttpResult::Kind;

// --- TLS ---

class HttpClientTlsTest : public HttpClientTest {
 protected:
  HttpClientTlsTest() { target_ = HttpTarget::Start({.is_tls = true}); }
};

TEST_F(HttpClientTlsTest, AnUntrustedCertificateFails) {
  const HttpResult result = Send({.url = target_->Url("/")});
  EXPECT_EQ(result.kind, ResultKind::kConnectionFailed);
  EXPECT_THAT(result.message, HasSubstr("certificate"));
  EXPECT_EQ(target_->request_count(), 0u);
}

TEST_F(HttpClientTlsTest, VerificationCanBeDisabled) {
  options_.transfer.is_tls_verified = false;
  EXPECT_EQ(Send({.url = target_->Url("/"), .body = "b"}).http_status, 200);
  EXPECT_EQ(target_->requests().at(0).body, "b");
}

TEST_F(HttpClientTlsTest, ACustomAuthorityIsAcceptedAndConnectionsAreReused) {
  char path[] = "/tmp/sluice_ca_XXXXXX";
  const int fd = ::mkstemp(path);
  ASSERT_GE(fd, 0);
  std::ofstream(path) << target_->certificate();
  options_.transfer.ca_file = path;
  for (int i = 0; i < 5; ++i) EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 200);
  EXPECT_EQ(target_->connection_count(), 1u);
  ::close(fd);
  ::unlink(path);
}

// --- Redirects ---

TEST_F(HttpClientTest, ByDefaultRedirectsAreNotFollowed) {
  target_->Script({{.status = 302, .headers = {{"Location", target_->Url("/next")}}}});
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 302);
  EXPECT_EQ(target_->request_count(), 1u);
}

TEST_F(HttpClientTest, ARedirectIsFollowedWithMethodBodyAndHeaders) {
  options_.transfer.redirects_max = 1;
  target_->Script({{.status = 302, .headers = {{"Location", target_->Url("/next")}}}});
  EXPECT_EQ(Send({.method = HttpMethod::kPut,
                  .url = target_->Url("/"),
                  .headers = {{"Authorization", "Bearer t"}, {"X-A", "1"}},
                  .body = "body"})
                .http_status,
            200);
  const ReceivedRequest request = target_->requests().at(1);
  EXPECT_EQ(request.method, "PUT");
  EXPECT_EQ(request.target, "/next");
  EXPECT_EQ(request.body, "body");
  EXPECT_EQ(request.Header("Authorization"), "Bearer t");
  EXPECT_EQ(request.Header("X-A"), "1");
}

TEST_F(HttpClientTest, CredentialsAreRemovedWhenTheHostChanges) {
  options_.transfer.redirects_max = 1;
  const auto other = HttpTarget::Start();
  target_->Script({{.status = 307, .headers = {{"Location", other->Url("/next")}}}});
  Send({.url = target_->Url("/"),
        .headers = {{"authorization", "Bearer t"}, {"Cookie", "c=1"}, {"X-A", "1"}}});
  const ReceivedRequest request = other->requests().at(0);
  EXPECT_EQ(request.CountHeader("Authorization"), 0u);
  EXPECT_EQ(request.CountHeader("Cookie"), 0u);
  EXPECT_EQ(request.Header("X-A"), "1");
}

TEST_F(HttpClientTest, InStrictModeEachHopContinuesFromThePreviousOne) {
  options_.transfer.redirects_max = kRedirectsMax;
  options_.transfer.compatibility = Compatibility(/*is_strict=*/true);
  const auto other = HttpTarget::Start();
  const std::string without_scheme = other->Url("/c/d").substr(std::string_view("http:").size());
  target_->Script({{.status = 307, .headers = {{"Location", "b"}}},
                   {.status = 302, .headers = {{"Location", without_scheme}}}});
  other->Script({{.status = 308, .headers = {{"Location", "../e?f"}}}});
  EXPECT_EQ(Send({.url = target_->Url("/dir/a"),
                  .headers = {{"Authorization", "Bearer t"}, {"Content-Type", "text/plain"}},
                  .body = "body"})
                .http_status,
            200);
  const ReceivedRequest second = target_->requests().at(1);
  EXPECT_EQ(second.target, "/dir/b");
  EXPECT_EQ(second.body, "body");
  EXPECT_EQ(second.Header("Authorization"), "Bearer t");
  EXPECT_EQ(other->requests().at(1).head,
            "GET /e?f HTTP/1.1\r\nHost: 127.0.0.1:" + std::to_string(other->port()) + "\r\n\r\n");
}

TEST_F(HttpClientTest, AnEmptyLocationIsNotFollowed) {
  options_.transfer.redirects_max = 1;
  target_->Script({{.status = 302, .headers = {{"Location", ""}}}});
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 302);
}

TEST_F(HttpClientTest, TheNumberOfRedirectsIsLimited) {
  options_.transfer.redirects_max = 100;
  target_->SetDefault({.status = 308, .headers = {{"Location", target_->Url("/again")}}});
  EXPECT_EQ(Send({.url = target_->Url("/")}).http_status, 308);
  EXPECT_EQ(target_->request_count(), 1u + kRedirectsMax);
}

TEST_F(HttpClientTest, TheDeadlineCoversAllHops) {
  options_.transfer.redirects_max = kRedirectsMax;
  target_->Script({{.status = 302,
                    .headers = {{"Location", target_->Url("/next")}},
                    .delay = kShortDeadline / 2},
                   {.form = ScriptedResponse::Form::kHang}});
  const HttpResult result = Send({.url = target_->Url("/"), .deadline = kShortDeadline});
  EXPECT_EQ(result.kind, ResultKind::kTimedOut);
  EXPECT_GE(result.latency, kShortDeadline);
  EXPECT_LT(result.latency, kTestTimeout);
}

// --- Limits and Stop ---

TEST_F(HttpClientTest, ExchangesBeyondTheLimitFail) {
  constexpr std::size_t kLimit = 3;
  options_.in_flight_max = kLimit;
  target_->SetDefault({.form = ScriptedResponse::Form::kHang});
  for (std::size_t i = 0; i < kLimit; ++i) Submit({.url = target_->Url("/")});
  const HttpResult refused = Send({.url = target_->Url("/")});
  EXPECT_EQ(refused.kind, ResultKind::kConnectionFailed);
  EXPECT_THAT(refused.message, HasSubstr("3 requests open"));
  EXPECT_EQ(client().stats().refused, 1u);
  ASSERT_TRUE(target_->WaitForRequests(kLimit, kTestTimeout));
  target_->Stop();  // ends the hanging ones
  results_.Wait(kLimit + 1);
  const auto other = HttpTarget::Start();
  EXPECT_EQ(Send({.url = other->Url("/")}).http_status, 200);
}

TEST_F(HttpClientTest, EachConcurrentRequestHasAConnectionOfItsOwn) {
  constexpr std::size_t kCalls = 60;
  options_.pool.idle_connections_max = 8;  // which does not limit busy connections
  target_->SetDefault({.form = ScriptedResponse::Form::kHang});
  for (std::size_t i = 0; i < kCalls; ++i) Submit({.url = target_->Url("/")});
  ASSERT_TRUE(target_->WaitForRequests(kCalls, kTestTimeout));
  EXPECT_EQ(target_->concurrency_max(), kCalls);
  target_->Stop();
  for (const HttpResult& result : results_.Wait(kCalls)) {
    EXPECT_EQ(result.kind, ResultKind::kConnectionFailed);
  }
  target_ = HttpTarget::Start();
  for (std::size_t i = 0; i < kCalls; ++i) Submit({.url = target_->Url("/")});
  const std::vector<HttpResult> results = results_.Wait(2 * kCalls);
  EXPECT_TRUE(std::all_of(results.begin() + kCalls, results.end(),
                          [](const HttpResult& result) { return result.http_status == 200; }));
}

TEST_F(HttpClientTest, StopWaitsForOpenRequests) {
  target_->SetDefault({.delay = absl::Milliseconds(100)});
  Submit({.url = target_->Url("/")});
  client().Stop(kTestTimeout);
  ASSERT_EQ(results_.count(), 1u);
  EXPECT_EQ(results_.Wait(1)[0].http_status, 200);
  EXPECT_EQ(client().stats().abandoned, 0u);
}

TEST_F(HttpClientTest, StopEndsTheRemainingRequestsWithoutAResult) {
  target_->SetDefault({.form = ScriptedResponse::Form::kHang});
  Submit({.url = target_->Url("/")});
  Submit({.url = target_->Url("/")});
  ASSERT_TRUE(target_->WaitForRequests(2, kTestTimeout));
  client().Stop(absl::Milliseconds(1));
  EXPECT_EQ(results_.count(), 0u);
  EXPECT_EQ(results_.destroyed(), 2u);
  EXPECT_EQ(client().stats().abandoned, 2u);
  EXPECT_EQ(client().stats().open, 0u);
  EXPECT_TRUE(target_->WaitForCancelled(2, kTestTimeout));
}

TEST_F(HttpClientTest, AfterStopNothingIsSent) {
  client().Stop(absl::ZeroDuration());
  Submit({.url = target_->Url("/")});
  EXPECT_EQ(results_.destroyed(), 1u);
  EXPECT_EQ(results_.count(), 0u);
  EXPECT_EQ(target_->request_count(), 0u);
}

}  // namespace
}  // namespace sluice::dispatch
