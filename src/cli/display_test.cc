// SPDX-License-Identifier: Apache-2.0
#include "cli/display.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "absl/strings/escaping.h"

namespace sluice::cli::display_test {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using Json = nlohmann::json;

TEST(Display, RatesAreRounded) {
  EXPECT_EQ(RateText(2.98828, 10), "3.0 of 10");
  EXPECT_EQ(RateText(0, 0.5), "0 of 0.5");
  EXPECT_EQ(RateText(1e6, 1e6), "1000000");
  EXPECT_EQ(RateText(1.0 / 60), "0.02");
}

TEST(Display, OnlyBinaryDataStaysInBase64) {
  for (const std::string text : {"", "{\"a\": 1}\r\n", "\x1b[1mx", "M\xfcller", "日本語"}) {
    EXPECT_EQ(DataText(absl::Base64Escape(text)), text);
  }
  EXPECT_EQ(DataText("/wA="), "binary data, 2 bytes (base64) /wA=");
  EXPECT_EQ(DataPreview(absl::Base64Escape("\x08\x01")), "binary data, 2 bytes");
  EXPECT_EQ(DataPreview(absl::Base64Escape("\xff\xd8\xff")), "binary data, 3 bytes");
  const std::string start(59, 'a');
  EXPECT_EQ(DataPreview(absl::Base64Escape(start + "ä")), start + "...");
}

TEST(Display, FailuresHaveTheirResponses) {
  const auto text = [](const char* json) { return FailureText(Json::parse(json)); };
  EXPECT_EQ(text(R"({"http_status": 422, "response": {"body": "bm8K", "truncated": true}})"),
            "HTTP 422: no (truncated)");
  EXPECT_EQ(text(R"({"http_status": 302, "response": {"body": "", "location": "/login"}})"),
            "HTTP 302, a redirect to /login");
  EXPECT_EQ(text(R"({"http_status": 500, "response": {"body": "AA==", "content_type": "a/b"}})"),
            "HTTP 500: binary data, 1 byte of a/b");
  EXPECT_EQ(text(R"({"http_status": 500, "response": {"withheld": "X", "explanation": "why"}})"),
            "HTTP 500 (why)");
  EXPECT_EQ(text(R"({"code": 4})"), "no response by the dispatch deadline");
  EXPECT_EQ(text(R"({"outcome": "connection_failed", "message": "reset"})"),
            "connection failed: reset");
}

TEST(Display, AResponseIsNotRepeated) {
  const Json attempts = Json::parse(R"([
      {"http_status": 500, "response": {"body": "bm8="}},
      {"http_status": 500, "same_response": true},
      {"http_status": 500, "response": {"body": "bm8="}},
      {"http_status": 503}])");
  EXPECT_THAT(FailureLines(attempts, 9),
              ElementsAre(EndsWith("HTTP 500: no"), EndsWith("HTTP 500, as before"),
                          EndsWith("HTTP 500, as before"), EndsWith("HTTP 503")));
  EXPECT_THAT(FailureLines(attempts, 2), ElementsAre(EndsWith("500: no"), EndsWith("503")));
}

TEST(Display, AnErrorLosesItsCode) {
  EXPECT_EQ(ErrorDetail("FAILED_PRECONDITION(9): HTTP status code 422"), "");
  EXPECT_EQ(ErrorDetail("UNAVAILABLE(14): connection failed: reset"), "connection failed: reset");
  EXPECT_EQ(ErrorDetail("the server stopped"), "the server stopped");
}

}  // namespace
}  // namespace sluice::cli::display_test
