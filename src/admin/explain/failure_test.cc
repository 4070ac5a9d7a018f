// SPDX-License-Identifier: Apache-2.0
//
// Tests which failures have the same cause.
#include "admin/explain/failure.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace sluice::admin::failure_test {
namespace {

using Pairs = std::vector<std::pair<std::string, std::string>>;

std::string KeyOf(core::KeptResponse response, int http_status = 422,
                  ResponseAccess responses = ResponseAccess::kAllowed) {
  return AttemptFailure{http_status, "", std::make_shared<core::KeptResponse>(std::move(response))}
      .CauseKey(responses);
}

core::KeptResponse Body(std::string body, bool is_truncated = false) {
  core::KeptResponse response;
  response.body = std::move(body);
  response.is_truncated = is_truncated;
  return response;
}

TEST(Cause, IgnoresIdsNumbersAndTimes) {
  for (const auto& [a, b] : Pairs{
           {"bad 123e4567-e89b-12d3-a456-426614174000", "bad deadbeef-abcd-4eee-face-aaaabbbbcccc"},
           {R"({"error":"x","id":"req_8fK2aB"})", R"({"error":"x","id":"req_AbCdEfGhIjKlMn"})"},
           {R"({"requestId":"qwhzkxp","e":"x"})", R"({"requestId":"a1b2c3","e":"x"})"},
           {"Request ID: qwhzkxp, failed", "Request ID: 17, failed"},
           {"amount 12 in [1, 2, 3]", "amount -1200.50 in [7]"},
           {"at 2030-01-31T10:00:00Z", "at 2031-12-01T23:59:59.123+01:00"},
           {"at Mon, 30 Sep 2030 11:59:00 GMT", "at Tue, 01 Oct 2030 00:00:01 GMT"},
           {"order-17 of ann.lee@a.example", "order-2045 of bob@b.example"},
           {"ref V1StGXR8_Z5jdHi6B-myT", "ref abcdef"}}) {
    EXPECT_EQ(KeyOf(Body(a)), KeyOf(Body(b))) << a;
  }
}

TEST(Cause, DependsOnTheWords) {
  for (const auto& [a, b] : Pairs{
           {"unsupported currency CHF", "missing field"},
           {"unsupported currency CHF", "unsupported currency SEK"},
           {R"({"request_id":"a1","error":"expired"})", R"({"request_id":"a1","error":"invalid"})"},
           {R"({"customer_id":"required"})", R"({"customer_id":"invalid"})"},
           {"items.0.price is required", "items.0.name is required"},
           {"NullPointerException", "IllegalStateException"},
           {"INSUFFICIENT_FUNDS", "AUTHENTICATION_REQUIRED"},
           {"订单17不存在", "订单17已关闭"},
           {R"("\u4e0d\u5b58")", R"("\u5df2\u5173")"},
           {"\xff\xfe", ""}}) {
    EXPECT_NE(KeyOf(Body(a)), KeyOf(Body(b))) << a;
  }
  EXPECT_NE(KeyOf(Body("no"), 422), KeyOf(Body("no"), 500));
}

TEST(Cause, DoesNotDependOnWhereALongBodyIsCut) {
  std::string page;
  for (int i = 0; i < 100; ++i) page += " <td>some text</td>";
  EXPECT_EQ(KeyOf(Body(("order 1" + page).substr(0, 1024), true)),
            KeyOf(Body(("order 123456789012" + page).substr(0, 1024), true)));
}

TEST(Cause, OfARedirectIsItsTargetWithoutTheQuery) {
  const auto key = [](const std::string& location) {
    core::KeptResponse response = Body("Redirecting to " + location);
    response.location = location;
    return KeyOf(response, 302);
  };
  EXPECT_EQ(key("/login?next=/orders"), key("/login?next=/mail"));
  EXPECT_NE(key("/login"), key("/maintenance"));
}

TEST(Cause, WithoutAResponseIsItsError) {
  const auto key = [](const char* error) {
    return AttemptFailure{.error = error}.CauseKey(ResponseAccess::kDenied);
  };
  EXPECT_EQ(key("no connection after 0 ms"), key("no connection after 12 ms"));
  EXPECT_NE(key("no connection after 0 ms"), key("no response by the dispatch deadline"));
}

TEST(Cause, IgnoresAResponseThatTheCallerMayNotRead) {
  EXPECT_EQ(KeyOf(Body("one"), 422, ResponseAccess::kDenied),
            KeyOf(Body("other"), 422, ResponseAccess::kDenied));
}

}  // namespace
}  // namespace sluice::admin::failure_test
