// SPDX-License-Identifier: Apache-2.0
#include "credentials/id_token.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "base/rs256.h"
#include "credentials_fixture.h"

namespace sluice::gcp::id_token_test {
namespace {

using net::testing::MakeHttpResponse;
using nlohmann::json;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class IdTokenTest : public CredentialsFixture {
 protected:
  static constexpr const char* kAudience = "https://worker.example";

  /// A token that is valid for so many seconds more.
  [[nodiscard]] std::string IdToken(int seconds = 3600) const {
    const json claims = {{"aud", kAudience}, {"exp", absl::ToUnixSeconds(clock_.Now()) + seconds}};
    return "e30." + Base64Url(claims.dump()) + ".c2ln";
  }
  /// A JSON object with such a token.
  [[nodiscard]] std::string Object(const char* field) const {
    json object;
    object[field] = IdToken();
    return object.dump();
  }
  /// The header `authorization` of a call with the credentials in this file.
  StatusOr<std::string> AuthorizationOf(const json& file) {
    environment_.application_credentials = "/home/credentials.json";
    Save(environment_.application_credentials, file.dump());
    SLUICE_ASSIGN_OR_RETURN(
        const auto credentials,
        Make({.kind = Credentials::Kind::kApplicationDefault, .id_token_audience = kAudience}));
    return Authorization(*credentials);
  }
  [[nodiscard]] json Key() const {
    return {{"type", "service_account"},
            {"client_email", "caller@example.com"},
            {"private_key_id", "1"},
            {"private_key", MakePrivateKey()},
            {"token_uri", endpoint_.Url("/token")}};
  }
};

TEST_F(IdTokenTest, MetadataServerGivesATokenForTheAudience) {
  environment_.metadata_host = fmt::format("127.0.0.1:{}", endpoint_.port());
  RespondWith({MakeHttpResponse(200, IdToken())});
  const auto credentials =
      Make({.kind = Credentials::Kind::kMetadataServer, .id_token_audience = kAudience});
  ASSERT_TRUE(credentials.ok()) << credentials.status();
  EXPECT_EQ(*Authorization(**credentials), "Bearer " + IdToken());
  EXPECT_THAT(endpoint_.requests().front(),
              AllOf(StartsWith("GET /computeMetadata/v1/instance/service-accounts/default/identity"
                               "?format=full&audience=https%3A%2F%2Fworker.example "),
                    HasSubstr("Metadata-Flavor: Google")));
}

TEST_F(IdTokenTest, KeyOfAServiceAccountIsExchangedForAToken) {
  RespondWith({MakeHttpResponse(200, Object("id_token"))});
  const StatusOr<std::string> header = AuthorizationOf(Key());
  ASSERT_TRUE(header.ok()) << header.status();
  EXPECT_EQ(*header, "Bearer " + IdToken());
  const std::string request = endpoint_.requests().front();
  EXPECT_THAT(request,
              HasSubstr("grant_type=urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Ajwt-bearer"));
  const std::size_t claims = request.find('.', request.find("assertion="));
  std::string text;
  ASSERT_TRUE(absl::WebSafeBase64Unescape(
      request.substr(claims + 1, request.find('.', claims + 1) - claims - 1), &text));
  EXPECT_EQ(json::parse(text)["target_audience"], kAudience);
  EXPECT_EQ(json::parse(text)["aud"], endpoint_.Url("/token"));
  EXPECT_FALSE(json::parse(text).contains("scope"));
}

TEST_F(IdTokenTest, ImpersonatedAccountHasATokenOfItsOwn) {
  const std::string account = endpoint_.Url("/v1/projects/-/serviceAccounts/b@example.com");
  RespondWith({MakeHttpResponse(200, Object("token"))});
  const StatusOr<std::string> header =
      AuthorizationOf({{"type", "impersonated_service_account"},
                       {"service_account_impersonation_url", account + ":generateAccessToken"},
                       {"source_credentials", Key()}});
  ASSERT_TRUE(header.ok()) << header.status();
  EXPECT_EQ(*header, "Bearer " + IdToken());
  EXPECT_THAT(
      endpoint_.requests().front(),
      AllOf(StartsWith("POST /v1/projects/-/serviceAccounts/b@example.com:generateIdToken "),
            HasSubstr(R"("audience":"https://worker.example")")));
}

TEST_F(IdTokenTest, UsersHaveNone) {
  const StatusOr<std::string> header = AuthorizationOf({{"type", "authorized_user"},
                                                        {"client_id", "i"},
                                                        {"client_secret", "s"},
                                                        {"refresh_token", "r"}});
  EXPECT_TRUE(absl::IsFailedPrecondition(header.status())) << header.status();
}

TEST_F(IdTokenTest, OnlyValidTokensAreUsed) {
  const Time now = clock_.Now();
  EXPECT_EQ(ReadIdToken(IdToken(60), now)->lifetime, absl::Seconds(60));
  for (const std::string& token :
       {IdToken(0), std::string("a.b.c"), std::string("<html>"), std::string(), IdToken() + "\n"}) {
    EXPECT_TRUE(absl::IsUnavailable(ReadIdToken(token, now).status())) << token;
  }
}

}  // namespace
}  // namespace sluice::gcp::id_token_test
