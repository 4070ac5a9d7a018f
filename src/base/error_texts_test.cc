// SPDX-License-Identifier: Apache-2.0
#include "base/error_texts.h"

#include <gtest/gtest.h>

namespace sluice {
namespace {

TEST(ErrorTexts, HaveTheWordingOfEarlierReleases) {
  EXPECT_EQ(AttemptMessage::Format("UNAVAILABLE", 14, AttemptMessage::HttpStatusCause(503), ""),
            "UNAVAILABLE(14): HTTP status code 503");
  EXPECT_EQ(Message(UnknownSecret("a", "q")),
            "Sluice-Sign: dispatch.signing_secrets has no secret \"a\" for q");
  EXPECT_EQ(Message(UnknownRoute("GET", "/a")), "GET /a: there is nothing at this path");
  EXPECT_EQ(Message(UnknownMember("a", "")), "a: unknown member");
}

TEST(ErrorTexts, EveryHttpStatusIsReadBack) {
  for (int status = 100; status < 1000; ++status) {
    for (const std::string_view error : {"", "cut (18): short"}) {
      const std::string cause = AttemptMessage::HttpStatusCause(status);
      const std::string text = AttemptMessage::Format("UNKNOWN", 2, cause, error);
      const AttemptMessage parsed = AttemptMessage::Parse(text);
      EXPECT_EQ(parsed.http_status, status);
      EXPECT_EQ(parsed.is_status_only, error.empty());
      EXPECT_EQ(parsed.detail, error.empty() ? cause : fmt::format("{}: {}", cause, error));
    }
  }
}

TEST(ErrorTexts, TheWordsOfAnErrorDoNotPassForAResponse) {
  const std::string text =
      AttemptMessage::Format("UNAVAILABLE", 14, "connection failed", "X(1): HTTP status code 500");
  const AttemptMessage parsed = AttemptMessage::Parse(text);
  EXPECT_EQ(parsed.http_status, std::nullopt);
  EXPECT_EQ(parsed.detail, "connection failed: X(1): HTTP status code 500");
  EXPECT_EQ(AttemptMessage::Parse(parsed.detail).detail, parsed.detail);
}

TEST(ErrorTexts, RefusalsAreReadBack) {
  EXPECT_EQ(UnknownSecretIn(Message(UnknownSecret("shop", "q"))), "shop");
  EXPECT_EQ(UnknownSecretIn("the queue is paused"), std::nullopt);
  EXPECT_TRUE(IsUnknownRouteOrMember(Message(UnknownRoute("GET", "/a")), "/a"));
  EXPECT_FALSE(IsUnknownRouteOrMember(Message(UnknownRoute("GET", "/a")), "/b"));
  EXPECT_TRUE(IsUnknownRouteOrMember(Message(UnknownMember("x", "; did you mean y?")), "/a"));
}

}  // namespace
}  // namespace sluice
