// SPDX-License-Identifier: Apache-2.0

// Where workloads outside Google's cloud get the token that identifies them: programs, and AWS.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <vector>

#include "base/text.h"
#include "credentials_fixture.h"

namespace sluice::gcp::subject_token_test {
namespace {

using net::testing::MakeHttpResponse;
using nlohmann::json;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr const char* kAllowed = "GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES";
constexpr const char* kKeptResponse =
    R"({"version": 1, "success": true, "token_type": "urn:ietf:params:oauth:token-type:jwt",)"
    R"( "id_token": "kept", "expiration_time": 1800000060})";

class SubjectTokenTest : public CredentialsFixture {
 protected:
  json Account(const json& source) {
    return {{"type", "external_account"},
            {"audience", "//pools/p"},
            {"subject_token_type", "urn:ietf:params:oauth:token-type:jwt"},
            {"token_url", endpoint_.Url("/sts")},
            {"credential_source", source}};
  }
  /// A program that prints these lines, with the variables of the shell.
  json Printing(const std::string& lines) {
    const std::string path = ::testing::TempDir() + "/sluice-subject-token.sh";
    std::ofstream(path) << "cat <<END\n" << lines << "\nEND\n";
    return Account({{"executable", {{"command", "/bin/sh  " + path}}}});
  }
  std::string Refusal(const json& account) {
    return std::string(Message(MakeFromFile(account.dump()).status()));
  }
  std::string Failure(const json& account) {
    return std::string(Message(AuthorizationFromFile(account).status()));
  }
  /// The subject token of the last request.
  std::string SubjectToken() {
    const std::string request = endpoint_.requests().back();
    const std::string name = "&subject_token=";
    return *DecodePercent(request.substr(request.find(name) + name.size()));
  }
  json OnAws() {
    return Account(
        {{"environment_id", "aws1"},
         {"regional_cred_verification_url",
          "https://sts.{region}.amazonaws.com?Action=GetCallerIdentity&Version=2011-06-15"},
         {"imdsv2_session_token_url", endpoint_.Url("/api/token")},
         {"region_url", endpoint_.Url("/zone")},
         {"url", endpoint_.Url("/keys")}});
  }
};

TEST_F(SubjectTokenTest, AProgramPrintsIt) {
  variables_[kAllowed] = "1";
  RespondWith({Token("federated")});
  json account = Printing(
      R"({"version": 1, "success": true, "token_type": "urn:ietf:params:oauth:token-type:id_token",)"
      R"( "id_token": "$GOOGLE_EXTERNAL_ACCOUNT_AUDIENCE $GOOGLE_EXTERNAL_ACCOUNT_TOKEN_TYPE"})");
  EXPECT_EQ(*AuthorizationFromFile(account), "Bearer federated");
  EXPECT_EQ(SubjectToken(), "//pools/p urn:ietf:params:oauth:token-type:jwt");
  account = Printing(
      R"({"version": 1, "success": true, "token_type": "urn:ietf:params:oauth:token-type:saml2",)"
      R"( "saml_response": "$GOOGLE_EXTERNAL_ACCOUNT_IMPERSONATED_EMAIL"})");
  account["service_account_impersonation_url"] =
      endpoint_.Url("/v1/projects/-/serviceAccounts/a@b:generateAccessToken");
  EXPECT_FALSE(AuthorizationFromFile(account).ok()) << "this endpoint impersonates nobody";
  const std::string exchange = endpoint_.requests()[1];
  EXPECT_THAT(exchange, HasSubstr("&subject_token=a%40b"));
}

TEST_F(SubjectTokenTest, ProgramsRunOnlyWhereTheyAreAllowed) {
  const json account = Printing("");
  EXPECT_THAT(Refusal(account), HasSubstr("needs the variable " + std::string(kAllowed) + "=1"));
  variables_[kAllowed] = "1";
  EXPECT_THAT(Refusal(Account({{"executable", {{"command", "sh"}}}})), HasSubstr("absolute path"));
  EXPECT_THAT(Refusal(Account({{"executable", {{"command", "/p"}, {"timeout_millis", 4999}}}})),
              HasSubstr("from 5000 to 120000"));
}

TEST_F(SubjectTokenTest, ResponsesOfProgramsAreChecked) {
  variables_[kAllowed] = "1";
  EXPECT_THAT(Failure(Printing("secret")),
              AllOf(HasSubstr("not a JSON object"), Not(HasSubstr("secret"))));
  EXPECT_THAT(Failure(Printing(R"({"version": 2, "success": true})")), HasSubstr("field version"));
  EXPECT_THAT(Failure(Printing(
                  R"({"version": 1, "success": false, "code": "401", "message": "no \\u001b"})")),
              HasSubstr("/bin/sh reports an error: 401: no \\x1b"));
  EXPECT_THAT(
      Failure(Printing(R"({"version": 1, "success": true, "id_token": "t", "expiration_time": 7,)"
                       R"("token_type": "urn:ietf:params:oauth:token-type:jwt"})")),
      HasSubstr("has expired by this machine's clock"));
  EXPECT_TRUE(endpoint_.requests().empty());
}

TEST_F(SubjectTokenTest, AKeptResponseIsUsedUntilItExpires) {
  variables_[kAllowed] = "1";
  RespondWith({Token("federated")});
  json account = Printing("{}");
  account["credential_source"]["executable"]["output_file"] = "/run/response";
  Save("/run/response", kKeptResponse);
  EXPECT_TRUE(AuthorizationFromFile(account).ok());
  EXPECT_EQ(SubjectToken(), "kept");
  clock_.Advance(absl::Seconds(61));
  EXPECT_THAT(Failure(account), HasSubstr("the response of /bin/sh"));
  Save("/run/response", "broken");
  EXPECT_THAT(Failure(account),
              HasSubstr("the response in /run/response: it is not a JSON object"));
}

TEST_F(SubjectTokenTest, AnInstanceOfAwsSignsARequest) {
  RespondWith(
      {MakeHttpResponse(200, "session"), MakeHttpResponse(200, "us-east-2b\n"),
       MakeHttpResponse(200, "role x"),
       MakeHttpResponse(200, R"({"AccessKeyId": "id", "SecretAccessKey": "key", "Token": "t"})"),
       Token("federated")});
  EXPECT_EQ(*AuthorizationFromFile(OnAws()), "Bearer federated");
  const std::vector<std::string> requests = endpoint_.requests();
  ASSERT_EQ(requests.size(), 5U);
  EXPECT_THAT(requests[0], AllOf(StartsWith("PUT /api/token "),
                                 HasSubstr("\r\nX-aws-ec2-metadata-token-ttl-seconds: 300\r\n")));
  constexpr const char* kSession = "\r\nX-aws-ec2-metadata-token: session\r\n";
  EXPECT_THAT(requests[1], AllOf(StartsWith("GET /zone "), HasSubstr(kSession)));
  EXPECT_THAT(requests[2], AllOf(StartsWith("GET /keys "), HasSubstr(kSession)));
  EXPECT_THAT(requests[3], AllOf(StartsWith("GET /keys/role%20x "), HasSubstr(kSession)));
  const json token = json::parse(*DecodePercent(SubjectToken()));
  EXPECT_EQ(token["method"], "POST");
  EXPECT_EQ(token["url"],
            "https://sts.us-east-2.amazonaws.com?Action=GetCallerIdentity&Version=2011-06-15");
  EXPECT_THAT(token["headers"].dump(),
              AllOf(HasSubstr(R"({"key":"x-goog-cloud-target-resource","value":"//pools/p"})"),
                    HasSubstr(R"({"key":"x-amz-security-token","value":"t"})"),
                    HasSubstr("Credential=id/20270115/us-east-2/sts/aws4_request")));
}

TEST_F(SubjectTokenTest, TheVariablesOfAwsComeBeforeItsMetadataServer) {
  RespondWith({Token("federated")});
  variables_ = {{"AWS_DEFAULT_REGION", "eu-west-1"},
                {"AWS_ACCESS_KEY_ID", "of-variable"},
                {"AWS_SECRET_ACCESS_KEY", "key"}};
  EXPECT_TRUE(AuthorizationFromFile(OnAws()).ok());
  EXPECT_EQ(endpoint_.requests().size(), 1U);
  EXPECT_THAT(*DecodePercent(SubjectToken()), HasSubstr("Credential=of-variable/"));
}

TEST_F(SubjectTokenTest, ResponsesOfTheMetadataServerOfAwsAreChecked) {
  RespondWith({MakeHttpResponse(403, "")});
  EXPECT_THAT(Failure(OnAws()), HasSubstr("metadata server that responded with status 403"));
  RespondWith({MakeHttpResponse(200, "s"), MakeHttpResponse(200, "evil.example/x")});
  EXPECT_THAT(Failure(OnAws()), HasSubstr("returned no zone"));
  RespondWith(
      {MakeHttpResponse(200, "s"), MakeHttpResponse(200, "us-east-1a"), MakeHttpResponse(200, "")});
  EXPECT_THAT(Failure(OnAws()), HasSubstr("instance without a role"));
  RespondWith({MakeHttpResponse(200, "s"), MakeHttpResponse(200, "us-east-1a"),
               MakeHttpResponse(200, "{}")});
  EXPECT_THAT(Failure(OnAws()), HasSubstr("incomplete keys"));
}

TEST_F(SubjectTokenTest, KeysOfAwsAreOnlyAskedForWhereAwsHasThem) {
  json account = OnAws();
  account["credential_source"]["url"] = "http://keys.example/";
  EXPECT_THAT(Refusal(account),
              HasSubstr("the field url names keys.example, which is not an AWS metadata server"));
  account["credential_source"]["environment_id"] = "aws2";
  EXPECT_THAT(Refusal(account), HasSubstr("the environment_id aws2 is not supported, only aws1"));
}

}  // namespace
}  // namespace sluice::gcp::subject_token_test
