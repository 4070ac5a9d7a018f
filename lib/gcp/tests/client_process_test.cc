// SPDX-License-Identifier: Apache-2.0

// Each kind of credentials from the file or variable to the service that gets the token, and the
// static client where nothing is installed.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/testing/rounds.h"
#include "client_process.h"
#include "credentials_fixture.h"
#include "net/testing/raw_server.h"

namespace sluice::gcp::client_process_test {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;

constexpr const char* kSignedToken = "Bearer [A-Za-z0-9_-]+[.][A-Za-z0-9_-]+[.][A-Za-z0-9_-]+";

json Key() {
  return {{"type", "service_account"},
          {"client_email", "a@p.iam.gserviceaccount.com"},
          {"private_key_id", "k"},
          {"private_key", MakePrivateKey()}};
}

class TokenArrivalTest : public ClientProcessTest {
 protected:
  TokenArrivalTest() { StartService(); }

  /// What arrives with a call by the application default credentials in this file.
  Call CallWith(const json& file) {
    variables_["GOOGLE_APPLICATION_CREDENTIALS"] = Save("credentials.json", file.dump());
    return CallBy("application-default");
  }
  Call CallBy(const std::string& credentials) {
    const std::size_t before = calls().size();
    const Outcome outcome = Run({Target(), credentials});
    EXPECT_EQ(outcome.output, "OK\n");
    return calls().size() == before + 1 ? calls().back() : Call{};
  }

  json User() {
    return {{"type", "authorized_user"},    {"client_id", "client"},
            {"client_secret", "secret"},    {"refresh_token", "refresh"},
            {"quota_project_id", "billed"}, {"token_uri", tokens_.Url("/oauth")}};
  }
  json Workload(const json& source) {
    return {{"type", "external_account"},
            {"audience", "//pools/p"},
            {"subject_token_type", "urn:ietf:params:oauth:token-type:jwt"},
            {"token_url", tokens_.Url("/sts")},
            {"credential_source", source}};
  }
};

TEST_F(TokenArrivalTest, OfAServiceAccountKey) {
  EXPECT_THAT(CallWith(Key()).authorization, MatchesRegex(kSignedToken));
  EXPECT_THAT(CallBy(Save("key.json", Key().dump())).authorization, MatchesRegex(kSignedToken));
  EXPECT_TRUE(tokens_.requests().empty());
}

TEST_F(TokenArrivalTest, OfTheMetadataServer) {
  EXPECT_EQ(CallBy("metadata-server").authorization, "Bearer of-machine");
  EXPECT_EQ(CallBy("application-default").authorization, "Bearer of-machine");
}

TEST_F(TokenArrivalTest, OfAUserWithTheBilledProject) {
  const Call call = CallWith(User());
  EXPECT_EQ(call.authorization, "Bearer of-user");
  EXPECT_EQ(call.quota_project, "billed");
}

TEST_F(TokenArrivalTest, OfAWorkloadWithAFileOrUrl) {
  EXPECT_EQ(CallWith(Workload({{"file", Save("token", "of-file")}})).authorization,
            "Bearer for-of-file");
  EXPECT_EQ(CallWith(Workload({{"url", tokens_.Url("/identity")}})).authorization,
            "Bearer for-subject");
}

TEST_F(TokenArrivalTest, OfAWorkloadWithAProgram) {
  const std::string script =
      Save("program.sh", R"(echo '{"version": 1, "success": true, "id_token": "printed",)"
                         R"( "token_type": "urn:ietf:params:oauth:token-type:jwt"}')");
  variables_["GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES"] = "1";
  EXPECT_EQ(CallWith(Workload({{"executable", {{"command", "/bin/sh " + script}}}})).authorization,
            "Bearer for-printed");
}

TEST_F(TokenArrivalTest, OfAWorkloadOnAws) {
  variables_["AWS_REGION"] = "eu-west-1";
  variables_["AWS_ACCESS_KEY_ID"] = "id";
  variables_["AWS_SECRET_ACCESS_KEY"] = "key";
  const Call call = CallWith(Workload(
      {{"environment_id", "aws1"},
       {"regional_cred_verification_url", "https://sts.{region}.amazonaws.com?Action=x"}}));
  EXPECT_EQ(call.authorization, "Bearer for-%257B%2") << "a JSON object, encoded twice";
}

TEST_F(TokenArrivalTest, OfAnImpersonatedAccount) {
  EXPECT_EQ(
      CallWith({{"type", "impersonated_service_account"},
                {"service_account_impersonation_url", tokens_.Url("/account:generateAccessToken")},
                {"source_credentials", User()}})
          .authorization,
      "Bearer account-by-of-user");
}

// --- A root folder with nothing but names and certificates ---

class StaticClientTest : public ClientProcessTest {
 protected:
  StaticClientTest() {
    StartService("DNS:cloudtasks.test");
    Save("root/etc/hosts", "127.0.0.1 cloudtasks.test\n");
    Save("root/etc/resolv.conf", "nameserver 127.0.0.1\n");
    Save("root/etc/ssl/certs/ca-certificates.crt", issuer_.certificate_pem());
    variables_.erase("SSL_CERT_FILE");
  }
  void SetUp() override {
    ClientProcessTest::SetUp();
    if (kIsSanitized) GTEST_SKIP() << "the sanitizers have no static runtime";
  }
  Outcome RunInRoot(const std::string& credentials) {
    return RunIn(folder() + "/root", {Target("cloudtasks.test"), credentials});
  }
};

TEST_F(StaticClientTest, FindsAServiceByNameAndCallsItOverTls) {
  const Outcome outcome = RunInRoot("none");
  if (IsSkipped()) return;
  EXPECT_EQ(outcome.output, "OK\n");
  EXPECT_EQ(calls().size(), 1U);
}

TEST_F(StaticClientTest, SignsWithAKey) {
  Save("root/key.json", Key().dump());
  const Outcome outcome = RunInRoot("/key.json");
  if (IsSkipped()) return;
  EXPECT_EQ(outcome.output, "OK\n");
  ASSERT_EQ(calls().size(), 1U);
  EXPECT_THAT(calls()[0].authorization, MatchesRegex(kSignedToken));
}

TEST_F(StaticClientTest, AProxyThatRefusesIsNamed) {
  net::testing::RawServer proxy([](net::testing::RawConnection& connection) {
    connection.ReadSome();
    connection.Write("HTTP/1.1 403 Forbidden by policy\r\n\r\n");
    connection.ReadSome();
  });
  variables_["https_proxy"] = fmt::format("http://127.0.0.1:{}", proxy.port());
  const Outcome outcome = RunInRoot("none");
  if (IsSkipped()) return;
  EXPECT_EQ(outcome.output,
            fmt::format("UNAVAILABLE: the proxy 127.0.0.1:{} refuses to connect to {}: 403 "
                        "Forbidden by policy\n",
                        proxy.port(), Target("cloudtasks.test")));
}

}  // namespace
}  // namespace sluice::gcp::client_process_test
