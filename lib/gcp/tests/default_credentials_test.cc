// SPDX-License-Identifier: Apache-2.0
#include "credentials/default_credentials.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "credentials_fixture.h"

namespace sluice::gcp::default_credentials_test {
namespace {

using nlohmann::json;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

const Credentials kDefault{.kind = Credentials::Kind::kApplicationDefault};

class DefaultCredentialsTest : public CredentialsFixture {
 protected:
  /// A login that gets its token from the endpoint at `path`.
  std::string Login(const std::string& path) {
    return json{{"type", "authorized_user"},     {"client_id", "client"},
                {"client_secret", "secret"},     {"refresh_token", "refresh"},
                {"quota_project_id", "of-file"}, {"token_uri", endpoint_.Url(path)}}
        .dump(2);
  }

  CredentialsEnvironment Read(const std::map<std::string, std::string>& variables) {
    return CredentialsEnvironment::Read(
        [&](const char* name) {
          const auto found = variables.find(name);
          return found == variables.end() ? std::string() : found->second;
        },
        files_);
  }

  /// The message for a damaged file.
  std::string Refusal(const std::string& content) {
    const auto credentials = MakeFromFile(content);
    EXPECT_TRUE(absl::IsInvalidArgument(credentials.status())) << content;
    return std::string(Message(credentials.status()));
  }
};

TEST_F(DefaultCredentialsTest, AreSearchedInTheDocumentedOrder) {
  RespondWith({Token("t")});
  Save("/named.json", Login("/named"));
  Save("/home/.config/gcloud/application_default_credentials.json", Login("/gcloud"));
  const std::string host = fmt::format("127.0.0.1:{}", endpoint_.port());
  const auto path_of = [&](const std::map<std::string, std::string>& variables) {
    environment_ = Read(variables);
    EXPECT_EQ(*Authorization(**Make(kDefault)), "Bearer t");
    const std::string request = endpoint_.requests().back();
    return request.substr(request.find('/'), request.find(" HTTP") - request.find('/'));
  };
  EXPECT_EQ(path_of({{"GOOGLE_APPLICATION_CREDENTIALS", "/named.json"},
                     {"HOME", "/home"},
                     {"GCE_METADATA_HOST", host}}),
            "/named");
  EXPECT_EQ(path_of({{"HOME", "/home"}, {"GCE_METADATA_HOST", host}}), "/gcloud");
  EXPECT_THAT(path_of({{"HOME", "/home"}, {"CLOUDSDK_CONFIG", "/x"}, {"GCE_METADATA_HOST", host}}),
              HasSubstr("/computeMetadata/"));
  environment_ = Read({});
  EXPECT_TRUE(absl::IsFailedPrecondition(Make(kDefault).status()));
  EXPECT_THAT(Message(Make(kDefault).status()), HasSubstr("set GCE_METADATA_HOST="));
}

TEST_F(DefaultCredentialsTest, AMetadataServerIsExpectedOnlyInGooglesCloud) {
  EXPECT_EQ(Read({}).metadata_host, "");
  for (const char* name :
       {"K_SERVICE", "CLOUD_RUN_JOB", "CLOUD_RUN_WORKER_POOL", "FUNCTION_NAME", "GAE_ENV"}) {
    EXPECT_EQ(Read({{name, "s"}}).metadata_host, kMetadataHost) << name;
  }
  EXPECT_EQ(Read({{"GCE_METADATA_ROOT", "h:2"}}).metadata_host, "h:2");
  Save("/sys/class/dmi/id/product_name", "Standard PC (Q35 + ICH9, 2009)\n");
  EXPECT_EQ(Read({}).metadata_host, "");
  Save("/sys/class/dmi/id/product_name", "Google Compute Engine\n");
  EXPECT_EQ(Read({}).metadata_host, kMetadataHost);
  EXPECT_EQ(Read({{"GCE_METADATA_HOST", "h:1"}}).metadata_host, "h:1");
}

TEST_F(DefaultCredentialsTest, TheVariableForTheBilledProjectComesBeforeTheFile) {
  EXPECT_EQ((*MakeFromFile(Login("/")))->quota_project(), "of-file");
  environment_.quota_project = "of-variable";
  EXPECT_EQ((*MakeFromFile(Login("/")))->quota_project(), "of-variable");
}

TEST_F(DefaultCredentialsTest, FilesWorkAsEditorsSaveThem) {
  std::string windows = "\xef\xbb\xbf";
  std::string utf16 = "\xff\xfe";
  for (const char c : Login("/token")) {
    windows.append(c == '\n' ? "\r\n" : std::string(1, c));
    utf16.append({c, '\0'});
  }
  EXPECT_TRUE(MakeFromFile(windows).ok());
  EXPECT_TRUE(MakeFromFile(utf16).ok());
}

TEST_F(DefaultCredentialsTest, DamagedFilesAreRefusedWithPathAndCauseButNoContent) {
  EXPECT_EQ(Refusal("{\n\"private_key\": \"hidden\n"),
            "the credentials file /home/credentials.json: invalid JSON at line 2");
  EXPECT_THAT(Refusal("[]"), HasSubstr("not a JSON object"));
  EXPECT_THAT(Refusal("{}"), HasSubstr("the field type is missing"));
  EXPECT_THAT(Refusal(R"({"type": "gdch_service_account"})"),
              HasSubstr("credentials of the type gdch_service_account are not supported"));
  EXPECT_THAT(Refusal(R"({"type": "authorized_user", "client_id": "c", "client_secret": 1})"),
              HasSubstr("the field client_secret is not a string"));
  EXPECT_THAT(Refusal(R"({"type": "service_account", "client_email": "e", "private_key_id": "i",
                          "private_key": "hidden"})"),
              AllOf(HasSubstr("the field private_key: no private key"), Not(HasSubstr("hidden"))));

  environment_.application_credentials = "/missing.json";
  const auto missing = Make(kDefault);
  EXPECT_TRUE(absl::IsInvalidArgument(missing.status()));
  EXPECT_THAT(Message(missing.status()), HasSubstr("/missing.json"));
}

TEST_F(DefaultCredentialsTest, WorkloadsWithOtherSourcesAreRefusedByTheirKind) {
  json account = {{"type", "external_account"},
                  {"audience", "a"},
                  {"subject_token_type", "t"},
                  {"token_url", "https://sts.example/v1/token"}};
  account["credential_source"] = {{"certificate", "x"}, {"url", "http://host/"}};
  EXPECT_THAT(Refusal(account.dump()), HasSubstr("a source with certificate is not supported"));
  account["credential_source"] = {{"file", "/f"}, {"format", {{"type", "xml"}}}};
  EXPECT_THAT(Refusal(account.dump()), HasSubstr("neither text nor json"));
  account["credential_source"] = {{"file", "/f"}};
  account["service_account_impersonation"] = {{"token_lifetime_seconds", 599}};
  EXPECT_THAT(Refusal(account.dump()), HasSubstr("from 600 to 43200"));
  account.erase("service_account_impersonation");
  EXPECT_TRUE(MakeFromFile(account.dump()).ok());
}

TEST_F(DefaultCredentialsTest, SecretsAreOnlySentOverTlsOrWithinTheMachine) {
  json login = json::parse(Login("/token"));
  login["token_uri"] = "http://oauth.example/token";
  EXPECT_THAT(Refusal(login.dump()), HasSubstr("the field token_uri must be an https URL"));
  const auto credentials = *MakeFromFile(Login("/token"));
  credentials->Get("http://host/service", [](const StatusOr<std::string>& header) {
    EXPECT_TRUE(absl::IsFailedPrecondition(header.status()));
  });
  EXPECT_TRUE(endpoint_.requests().empty());
}

TEST_F(DefaultCredentialsTest, AKeyFileHasOneMessageForAllErrors) {
  Save("/key.json", Login("/token"));
  for (const char* const path : {"/key.json", "/missing.json"}) {
    const auto credentials =
        Make({.kind = Credentials::Kind::kServiceAccountKey, .key_file = path});
    EXPECT_EQ(Message(credentials.status()), kKeyFileMessage);
  }
  EXPECT_EQ(*Make({.kind = Credentials::Kind::kTls}), nullptr);
}

}  // namespace
}  // namespace sluice::gcp::default_credentials_test
