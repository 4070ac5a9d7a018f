// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/failure_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "responses/json.h"

namespace sluice::cli {

namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;

TEST(FailureText, FailuresHaveTheirResponses) {
  const auto text = [](const char* json) {
    nlohmann::json push = responses::ToJson(responses::FailedPush{});
    push.update(nlohmann::json::parse(json));
    return FailureText(responses::FromJson<responses::FailedPush>(push).value());
  };
  EXPECT_EQ(text(R"({"http_status": 422, "response": {"body": "bm8K", "truncated": true}})"),
            "HTTP 422: no (truncated)");
  EXPECT_EQ(text(R"({"http_status": 302, "response": {"body": "", "location": "/login"}})"),
            "HTTP 302, a redirect to /login");
  EXPECT_EQ(text(R"({"http_status": 500, "response": {"body": "AA==", "content_type": "a/b"}})"),
            "HTTP 500: binary data, 1 byte of a/b");
  EXPECT_EQ(text(R"({"http_status": 500, "response": {"withheld": "X", "explanation": "why"}})"),
            "HTTP 500 (why)");
  EXPECT_THAT(FailureLines({responses::FailedAttempt{.code = 4}}, 1),
              ElementsAre(EndsWith("no response by the dispatch deadline")));
  EXPECT_EQ(text(R"({"outcome": "connection_failed", "message": "reset"})"),
            "connection failed: reset");
}

TEST(FailureText, AResponseIsNotRepeated) {
  const responses::FailedAttempt refused{.http_status = 500,
                                         .response = responses::TargetResponse{.body = "bm8="}};
  const std::vector<responses::FailedAttempt> attempts = {
      refused, {.http_status = 500, .same_response = true}, refused, {.http_status = 503}};
  EXPECT_THAT(FailureLines(attempts, 9),
              ElementsAre(EndsWith("HTTP 500: no"), EndsWith("HTTP 500, as before"),
                          EndsWith("HTTP 500, as before"), EndsWith("HTTP 503")));
  EXPECT_THAT(FailureLines(attempts, 2), ElementsAre(EndsWith("500: no"), EndsWith("503")));
}

TEST(FailureText, AnErrorLosesItsCode) {
  EXPECT_EQ(ErrorDetail("FAILED_PRECONDITION(9): HTTP status code 422"), "");
  EXPECT_EQ(ErrorDetail("UNAVAILABLE(14): connection failed: reset"), "connection failed: reset");
  EXPECT_EQ(ErrorDetail("the server stopped"), "the server stopped");
}

}  // namespace
}  // namespace sluice::cli
