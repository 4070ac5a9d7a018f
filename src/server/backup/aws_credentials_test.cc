// SPDX-License-Identifier: Apache-2.0
// No request leaves these tests: `sent_` takes the place of the network.
#include "server/backup/aws_credentials.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <vector>

#include "env/sim/file_system.h"

namespace sluice::server::aws_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr char kKeysJson[] =
    R"({"AccessKeyId": "id", "SecretAccessKey": "secret", "Token": "token"})";

class AwsCredentialsTest : public ::testing::Test {
 protected:
  /// Returns the keys, or the error.
  std::string Find(std::map<std::string, std::string> variables,
                   std::vector<std::string> responses = {}) {
    sent_.clear();
    AwsCredentials credentials(
        [&](const char* name) { return variables[name]; }, files_,
        [&](const FetchRequest& request) -> StatusOr<FetchResponse> {
          sent_.push_back(fmt::format("{} {}{}", request.url,
                                      request.headers.empty() ? "" : request.headers[0],
                                      request.body.value_or("")));
          if (sent_.size() > responses.size()) return Unavailable("no response");
          return FetchResponse{200, responses[sent_.size() - 1]};
        });
    const StatusOr<AwsKeys> keys = credentials.Get();
    if (!keys.ok()) return std::string(Message(keys.status()));
    EXPECT_TRUE(credentials.Get().ok()) << "the keys are cached";
    return fmt::format("{} {} {}", keys->id, keys->secret, keys->session_token);
  }

  void Write(const std::string& path, std::string_view text) {
    ASSERT_TRUE(env::WriteFileAtomically(files_, path, text).ok());
  }

  env::SimFileSystem files_{1};
  std::vector<std::string> sent_;
};

TEST_F(AwsCredentialsTest, VariablesComeBeforeTheFile) {
  Write("file",
        "\xEF\xBB\xBF[default]\r\naws_access_key_id = "
        "a\r\naws_secret_access_key=b\r\n[other]\naws_access_key_id=c\n");
  EXPECT_EQ(Find({{"AWS_SHARED_CREDENTIALS_FILE", "file"}}), "a b ");
  EXPECT_THAT(Find({{"AWS_SHARED_CREDENTIALS_FILE", "file"}, {"AWS_PROFILE", "other"}}),
              HasSubstr("lacks"));
  EXPECT_EQ(Find({{"AWS_SHARED_CREDENTIALS_FILE", "file"},
                  {"AWS_ACCESS_KEY_ID", "x"},
                  {"AWS_SECRET_ACCESS_KEY", "y\r"}}),
            "x y ");
  EXPECT_THAT(Find({{"AWS_ACCESS_KEY_ID", "x"}}), HasSubstr("AWS_SECRET_ACCESS_KEY"));
  EXPECT_THAT(Find({{"AWS_EC2_METADATA_DISABLED", "True"}}), HasSubstr("no credentials"));
  EXPECT_THAT(sent_, ElementsAre());
}

TEST_F(AwsCredentialsTest, TheFileMayBeUtf16IfItHasAMark) {
  std::string wide;
  for (const char c : std::string("[default]\naws_access_key_id=a\naws_secret_access_key=b")) {
    wide += {c, '\0'};
  }
  Write("file", "\xff\xfe" + wide);
  EXPECT_EQ(Find({{"AWS_SHARED_CREDENTIALS_FILE", "file"}}), "a b ");
  Write("file", wide);
  EXPECT_THAT(Find({{"AWS_SHARED_CREDENTIALS_FILE", "file"}}), HasSubstr("byte-order mark"));
}

TEST_F(AwsCredentialsTest, AWebIdentityIsExchangedAtSts) {
  Write("jwt",
        "\xef\xbb\xbf"
        "a.b+c\r\n");
  EXPECT_EQ(Find({{"AWS_WEB_IDENTITY_TOKEN_FILE", "jwt"},
                  {"AWS_ROLE_ARN", "arn:r/s"},
                  {"AWS_REGION", "eu-west-1"}},
                 {"<R><SessionToken>t</SessionToken><SecretAccessKey>s</"
                  "SecretAccessKey><AccessKeyId>i</AccessKeyId></R>"}),
            "i s t");
  EXPECT_THAT(sent_, ElementsAre("https://sts.eu-west-1.amazonaws.com/ "
                                 "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%"
                                 "3Ar%2Fs&RoleSessionName=sluice&WebIdentityToken=a.b%2Bc"));
}

TEST_F(AwsCredentialsTest, AContainerAsksOnlyItsAgent) {
  EXPECT_EQ(Find({{"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/c"}}, {kKeysJson}),
            "id secret token");
  EXPECT_THAT(sent_, ElementsAre("http://169.254.170.2/v2/c "));
  Write("pod", "abc");
  EXPECT_EQ(Find({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://169.254.170.23/v1"},
                  {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "pod"}},
                 {kKeysJson}),
            "id secret token");
  EXPECT_THAT(sent_, ElementsAre("http://169.254.170.23/v1 Authorization: abc"));
  EXPECT_THAT(Find({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://other.test/"}}),
              HasSubstr("HTTPS"));
  EXPECT_THAT(sent_, ElementsAre());
}

TEST_F(AwsCredentialsTest, AnInstanceBeginsASession) {
  EXPECT_EQ(Find({{"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://mock/"}}, {"s", "role", kKeysJson}),
            "id secret token");
  EXPECT_EQ(
      sent_.back(),
      "http://mock/latest/meta-data/iam/security-credentials/role X-aws-ec2-metadata-token: s");
  EXPECT_THAT(Find({}), HasSubstr("no credentials"));
}

TEST_F(AwsCredentialsTest, ASourceThatIsBusyOrBrieflyAwayIsWorthARetry) {
  Write("jwt", "token");
  std::map<std::string, std::string> variables;
  StatusOr<FetchResponse> response = Unavailable("no response");
  AwsCredentials credentials([&](const char* name) { return variables[name]; }, files_,
                             [&](const FetchRequest&) { return response; });
  const auto is_transient = [&](StatusOr<FetchResponse> next) {
    response = std::move(next);
    credentials.Forget();
    return absl::IsUnavailable(credentials.Get().status());
  };
  EXPECT_FALSE(is_transient(Unavailable("no response"))) << "this may not be an instance of EC2";
  EXPECT_TRUE(is_transient(FetchResponse{429, ""}));
  EXPECT_FALSE(is_transient(FetchResponse{200, kKeysJson}));
  EXPECT_TRUE(is_transient(Unavailable("no response")));
  variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = "jwt";
  EXPECT_TRUE(is_transient(FetchResponse{400, "<Code>Throttling</Code>"}));
  EXPECT_FALSE(is_transient(FetchResponse{400, "<Code>InvalidIdentityToken</Code>"}));
}

TEST_F(AwsCredentialsTest, KeysOutliveAFailedRenewalUntilTheyAreRefused) {
  std::map<std::string, std::string> variables = {
      {"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1/keys"}};
  int calls = 0;
  AwsCredentials credentials(
      [&](const char* name) { return variables[name]; }, files_,
      [&](const FetchRequest&) { return FetchResponse{++calls == 1 ? 200 : 403, kKeysJson}; });
  const env::MonotonicTime later = env::MonotonicTime() + std::chrono::minutes(6);
  ASSERT_TRUE(credentials.Get(env::MonotonicTime()).ok());
  for (int n = 0; n < 2; ++n) EXPECT_EQ(credentials.Get(later).value_or(AwsKeys()).id, "id");
  EXPECT_EQ(calls, 2);
  credentials.Forget();
  EXPECT_FALSE(credentials.Get(later).ok());
}

}  // namespace
}  // namespace sluice::server::aws_test
