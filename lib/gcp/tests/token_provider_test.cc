// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/evp.h>

#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "base/rs256.h"
#include "credentials_fixture.h"

namespace sluice::gcp::token_provider_test {
namespace {

using net::testing::MakeHttpResponse;
using nlohmann::json;
using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

using TokenProviderTest = CredentialsFixture;

std::string Decoded(const std::string& base64url) {
  std::string bytes;
  EXPECT_TRUE(absl::WebSafeBase64Unescape(base64url, &bytes));
  return bytes;
}

json ServiceAccountKey(const std::string& private_key) {
  return {{"type", "service_account"},
          {"client_email", "a@p.iam.gserviceaccount.com"},
          {"private_key_id", "key-1"},
          {"private_key", private_key}};
}

json User(const std::string& token_url) {
  return {{"type", "authorized_user"},    {"client_id", "client"},
          {"client_secret", "s3cret&"},   {"refresh_token", "1//refresh"},
          {"quota_project_id", "billed"}, {"token_uri", token_url}};
}

json WorkforceUser(const std::string& token_url) {
  return {{"type", "external_account_authorized_user"},
          {"audience", "//iam.googleapis.com/locations/global/workforcePools/w/providers/p"},
          {"client_id", "id"},
          {"client_secret", "secret"},
          {"refresh_token", "first"},
          {"quota_project_id", "billed"},
          {"universe_domain", "googleapis.com"},
          {"token_url", token_url}};
}

json Impersonating(const json& source, const std::string& url) {
  return {{"type", "impersonated_service_account"},
          {"service_account_impersonation_url", url},
          {"source_credentials", source}};
}

json ExternalAccount(const std::string& token_url, const json& source) {
  return {{"type", "external_account"},
          {"audience", "//iam.googleapis.com/pools/p"},
          {"subject_token_type", "urn:ietf:params:oauth:token-type:jwt"},
          {"token_url", token_url},
          {"credential_source", source}};
}

std::string Impersonated(const std::string& token) {
  const json response = {{"accessToken", token}, {"expireTime", "2027-01-15T09:00:00Z"}};
  return MakeHttpResponse(200, response.dump());
}

TEST_F(TokenProviderTest, AServiceAccountSignsATokenForAllServices) {
  const std::string pem = MakePrivateKey();
  const auto header = AuthorizationFromFile(ServiceAccountKey(pem));
  ASSERT_TRUE(header.ok()) << header.status();
  ASSERT_THAT(*header, StartsWith("Bearer "));
  const std::vector<std::string> parts = absl::StrSplit(header->substr(7), '.');
  ASSERT_EQ(parts.size(), 3U);
  EXPECT_EQ(json::parse(Decoded(parts[0])),
            json({{"alg", "RS256"}, {"typ", "JWT"}, {"kid", "key-1"}}));
  EXPECT_EQ(json::parse(Decoded(parts[1])),
            json({{"iss", "a@p.iam.gserviceaccount.com"},
                  {"sub", "a@p.iam.gserviceaccount.com"},
                  {"scope", "https://www.googleapis.com/auth/cloud-platform"},
                  {"iat", 1'800'000'000},
                  {"exp", 1'800'003'600}}));
  const auto key = *ReadRsaKey(pem);
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                        EVP_MD_CTX_free);
  const std::string text = parts[0] + "." + parts[1];
  const std::string signature = Decoded(parts[2]);
  ASSERT_EQ(EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr, key.get()), 1);
  EXPECT_EQ(EVP_DigestVerify(
                context.get(), reinterpret_cast<const unsigned char*>(signature.data()),
                signature.size(), reinterpret_cast<const unsigned char*>(text.data()), text.size()),
            1);
  EXPECT_TRUE(endpoint_.requests().empty());
}

TEST_F(TokenProviderTest, TheMetadataServerIsAskedWithItsHeader) {
  RespondWith({Token("of-machine")});
  environment_.metadata_host = fmt::format("127.0.0.1:{}", endpoint_.port());
  const auto credentials = Make({.kind = Credentials::Kind::kMetadataServer});
  ASSERT_TRUE(credentials.ok()) << credentials.status();
  EXPECT_EQ(*Authorization(**credentials), "Bearer of-machine");
  ASSERT_EQ(endpoint_.requests().size(), 1U);
  EXPECT_THAT(
      endpoint_.requests()[0],
      AllOf(StartsWith("GET /computeMetadata/v1/instance/service-accounts/default/token HTTP/1.1"),
            HasSubstr("\r\nMetadata-Flavor: Google\r\n")));
}

TEST_F(TokenProviderTest, AUserSendsTheRefreshTokenAndNamesTheBilledProject) {
  RespondWith({Token("of-user")});
  const auto credentials = MakeFromFile(User(endpoint_.Url("/token")).dump());
  ASSERT_TRUE(credentials.ok()) << credentials.status();
  EXPECT_EQ(*Authorization(**credentials), "Bearer of-user");
  EXPECT_EQ((*credentials)->quota_project(), "billed");
  EXPECT_THAT(endpoint_.requests()[0],
              AllOf(StartsWith("POST /token "),
                    HasSubstr("\r\nContent-Type: application/x-www-form-urlencoded\r\n"),
                    HasSubstr("\r\n\r\ngrant_type=refresh_token&client_id=client&"
                              "client_secret=s3cret%26&refresh_token=1%2F%2Frefresh")));
}

TEST_F(TokenProviderTest, AWorkforceUserAuthenticatesItsClientAndFollowsRotation) {
  RespondWith(
      {MakeHttpResponse(200, R"({"access_token":"a","expires_in":3600,"refresh_token":"second"})"),
       Token("b")});
  const auto credentials = MakeFromFile(WorkforceUser(endpoint_.Url("/v1/oauthtoken")).dump());
  ASSERT_TRUE(credentials.ok()) << credentials.status();
  EXPECT_EQ((*credentials)->quota_project(), "billed");
  EXPECT_EQ(*Authorization(**credentials), "Bearer a");
  clock_.Advance(absl::Hours(2));
  EXPECT_EQ(*Authorization(**credentials), "Bearer b");
  const std::vector<std::string> requests = endpoint_.requests();
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_THAT(requests[0], AllOf(StartsWith("POST /v1/oauthtoken "),
                                 HasSubstr("\r\nAuthorization: Basic aWQ6c2VjcmV0\r\n"),
                                 EndsWith("\r\n\r\ngrant_type=refresh_token&refresh_token=first")));
  EXPECT_THAT(requests[1], EndsWith("&refresh_token=second"));
  EXPECT_THAT(Message(MakeFromFile(WorkforceUser("http://sts.example/").dump()).status()),
              HasSubstr("the field token_url must be an https URL"));
}

TEST_F(TokenProviderTest, AWorkforceUserImpersonatesAnAccount) {
  RespondWith({Token("of-user"), Impersonated("account")});
  EXPECT_EQ(AuthorizationFromFile(
                Impersonating(WorkforceUser(endpoint_.Url("/sts")), endpoint_.Url("/iam"))),
            StatusOr<std::string>("Bearer account"));
  ASSERT_EQ(endpoint_.requests().size(), 2U);
  EXPECT_THAT(endpoint_.requests()[1], HasSubstr("\r\nAuthorization: Bearer of-user\r\n"));
}

TEST_F(TokenProviderTest, TokensOfAnotherUniverseAreNotSentToThePublicCloud) {
  json key = ServiceAccountKey(MakePrivateKey());
  key["universe_domain"] = "sovereign.example";
  for (const json& file : {key, Impersonating(key, endpoint_.Url("/iam"))}) {
    EXPECT_EQ(AuthorizationFromFile(file).status(),
              absl::UnauthenticatedError("the credentials have the universe_domain "
                                         "sovereign.example and are not valid for "
                                         "pubsub.googleapis.com"));
  }
  EXPECT_TRUE(endpoint_.requests().empty());

  std::promise<Status> own;
  const auto credentials = *MakeFromFile(key.dump());
  credentials->Get("https://pubsub.sovereign.example/google.pubsub.v1.Publisher",
                   [&](const StatusOr<std::string>& header) { own.set_value(header.status()); });
  EXPECT_EQ(own.get_future().get(), absl::OkStatus());
}

TEST_F(TokenProviderTest, AWorkloadExchangesTheTokenInAFile) {
  RespondWith({Token("federated")});
  Save("/run/token", "\xef\xbb\xbfsubject\r\n");
  EXPECT_EQ(
      *AuthorizationFromFile(ExternalAccount(endpoint_.Url("/v1/token"), {{"file", "/run/token"}})),
      "Bearer federated");
  EXPECT_THAT(
      endpoint_.requests()[0],
      HasSubstr("grant_type=urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Atoken-exchange&"
                "requested_token_type=urn%3Aietf%3Aparams%3Aoauth%3Atoken-type%3Aaccess_token&"
                "audience=%2F%2Fiam.googleapis.com%2Fpools%2Fp&"
                "scope=https%3A%2F%2Fwww.googleapis.com%2Fauth%2Fcloud-platform&"
                "subject_token_type=urn%3Aietf%3Aparams%3Aoauth%3Atoken-type%3Ajwt&"
                "subject_token=subject"));
}

TEST_F(TokenProviderTest, AWorkloadReadsItsTokenFromAUrlAndImpersonatesAnAccount) {
  RespondWith({MakeHttpResponse(200, R"({"id_token": "subject"})"), Token("federated"),
               Impersonated("account")});
  json account =
      ExternalAccount(endpoint_.Url("/sts"),
                      {{"url", endpoint_.Url("/identity?v=1")},
                       {"headers", {{"Metadata", "True"}}},
                       {"format", {{"type", "json"}, {"subject_token_field_name", "id_token"}}}});
  account["service_account_impersonation_url"] = endpoint_.Url("/a:generateAccessToken");
  account["service_account_impersonation"] = {{"token_lifetime_seconds", 1200}};
  EXPECT_EQ(*AuthorizationFromFile(account), "Bearer account");
  const std::vector<std::string> requests = endpoint_.requests();
  ASSERT_EQ(requests.size(), 3U);
  EXPECT_THAT(requests[0],
              AllOf(StartsWith("GET /identity?v=1 "), HasSubstr("\r\nMetadata: True\r\n")));
  EXPECT_THAT(requests[1], HasSubstr("&subject_token=subject"));
  EXPECT_THAT(requests[2], AllOf(StartsWith("POST /a:generateAccessToken "),
                                 HasSubstr("\r\nAuthorization: Bearer federated\r\n"),
                                 HasSubstr(R"("lifetime":"1200s")")));
}

TEST_F(TokenProviderTest, AWorkforcePoolNamesItsClientOrItsProject) {
  RespondWith({Token("federated")});
  Save("/run/token", "subject");
  json account = ExternalAccount(endpoint_.Url("/sts"), {{"file", "/run/token"}});
  account["workforce_pool_user_project"] = "project";
  EXPECT_TRUE(AuthorizationFromFile(account).ok());
  account["client_id"] = "id";
  account["client_secret"] = "secret";
  EXPECT_TRUE(AuthorizationFromFile(account).ok());
  const std::vector<std::string> requests = endpoint_.requests();
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_THAT(requests[0], HasSubstr("&options=%7B%22userProject%22%3A%22project%22%7D"));
  EXPECT_THAT(requests[1], AllOf(HasSubstr("\r\nAuthorization: Basic aWQ6c2VjcmV0\r\n"),
                                 Not(HasSubstr("userProject"))));
}

TEST_F(TokenProviderTest, AnImpersonatedAccountUsesTheTokenOfItsSource) {
  RespondWith({Token("of-user"), Impersonated("account")});
  EXPECT_EQ(*AuthorizationFromFile(
                {{"type", "impersonated_service_account"},
                 {"service_account_impersonation_url", endpoint_.Url("/a:generateAccessToken")},
                 {"delegates", {"projects/-/serviceAccounts/b"}},
                 {"source_credentials", User(endpoint_.Url("/token"))}}),
            "Bearer account");
  ASSERT_EQ(endpoint_.requests().size(), 2U);
  EXPECT_THAT(endpoint_.requests()[1],
              AllOf(HasSubstr("\r\nAuthorization: Bearer of-user\r\n"),
                    HasSubstr(R"({"delegates":["projects/-/serviceAccounts/b"],"lifetime":"3600s",)"
                              R"("scope":["https://www.googleapis.com/auth/cloud-platform"]})")));
}

TEST_F(TokenProviderTest, ErrorsOfTheEndpointArriveWithoutSecrets) {
  RespondWith({MakeHttpResponse(
      400, R"({"error": "invalid_grant", "error_description": "1//refresh was revoked"})")});
  const auto header = AuthorizationFromFile(User(endpoint_.Url("/token")));
  EXPECT_TRUE(absl::IsUnavailable(header.status()));
  EXPECT_EQ(Message(header.status()), fmt::format("127.0.0.1:{} responded with status 400 "
                                                  "(invalid_grant: *** was revoked)",
                                                  endpoint_.port()));
}

TEST_F(TokenProviderTest, ResponsesWithoutAUsableTokenAreErrors) {
  for (const char* const body :
       {"", "[]", "{}", R"({"access_token": "a"})", R"({"access_token": "a", "expires_in": "x"})",
        R"({"access_token": "", "expires_in": 60})", R"({"access_token": "a", "expires_in": 0})",
        R"({"access_token": "a\r\nx: y", "expires_in": 60})"}) {
    RespondWith({MakeHttpResponse(200, body)});
    const auto header = AuthorizationFromFile(User(endpoint_.Url("/token")));
    EXPECT_TRUE(absl::IsUnavailable(header.status())) << body;
  }
}

}  // namespace
}  // namespace sluice::gcp::token_provider_test
