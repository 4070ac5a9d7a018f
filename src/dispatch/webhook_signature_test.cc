// SPDX-License-Identifier: Apache-2.0
#include "dispatch/webhook_signature.h"

#include <memory>

#include "gtest/gtest.h"

namespace sluice::dispatch::webhook_signature_test {
namespace {

// The bytes 0 to 31.
const std::string kSecret = "whsec_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

TEST(WebhookSignature, MatchesTheVectorOfTheManual) {
  SigningSecrets secrets;
  secrets.Replace(*ParseSecretTable("hooks * " + kSecret));
  HeaderLines headers;
  ASSERT_TRUE(headers.Add("sluice-sign", "hooks/customer-42").ok());
  ASSERT_TRUE(headers.Add("Webhook-Id", "msg_1").ok());
  HttpRequestParts request{.headers = headers, .body = R"({"n":1})"};
  core::StartAttempt attempt;
  attempt.task.body = std::make_shared<core::TaskBody>();
  ASSERT_TRUE(SignRequest(attempt, &secrets, absl::FromUnixSeconds(1'800'000'000), &request).ok());
  EXPECT_EQ(headers.Find("webhook-signature"), "v1,P77Pn0/Fh5TAcdpSiTg6NE7FXAx65Xr3F93ioX5IGUQ=");
  EXPECT_EQ(headers.count(), 3u);
}

TEST(SecretTable, AcceptsFilesAsEditorsSaveThem) {
  for (const std::string& file :
       {"hooks * " + kSecret + "\r\n", "# note\r\n\r\n hooks\t*  " + kSecret + " # new\r\n"}) {
    const StatusOr<SecretTable> table = ParseSecretTable(file);
    ASSERT_TRUE(table.ok()) << table.status();
    EXPECT_EQ(SecretText(table->signing.at("hooks").secrets.at(0)), kSecret);
  }
}

TEST(SecretTable, ErrorsNameTheLineButNotItsContent) {
  for (const char* line : {"{0}", "b {0}", "b {0} {0}", "{0} * {0}", "b * '{0}'", "a * {0}",
                           "b * {0} {0} {0}", "b * whsec_AAEC"}) {
    const std::string message =
        ParseSecretTable("a * " + kSecret + "\n" + fmt::format(fmt::runtime(line), kSecret))
            .status()
            .ToString();
    EXPECT_NE(message.find("line 2: "), std::string::npos) << line;
    EXPECT_EQ(message.find("AAEC"), std::string::npos) << line;
  }
}

}  // namespace
}  // namespace sluice::dispatch::webhook_signature_test
