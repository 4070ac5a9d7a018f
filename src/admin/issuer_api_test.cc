// SPDX-License-Identifier: Apache-2.0
#include "admin/issuer_api.h"

#include <gtest/gtest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "sluice/env/system.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;

class KeptResponse final : public net::HttpResponder::Target {
 public:
  void Respond(net::HttpResponse sent) override { response = std::move(sent); }
  net::HttpResponse response;
};

class IssuerApiTest : public ::testing::Test {
 protected:
  IssuerApiTest() { issuer_.SetIssuer("http://localhost:8085"); }

  net::HttpResponse Call(std::string method, std::string path) {
    auto kept = std::make_shared<KeptResponse>();
    net::HttpRequest request;
    request.method = std::move(method);
    request.path = std::move(path);
    api_.Handle(std::move(request), net::HttpResponder(kept));
    return kept->response;
  }

  env::SystemClock clock_;
  env::InlineExecutor worker_;
  dispatch::TokenIssuer issuer_{{.keys = dispatch::KeyRing::Open({}).value(), .clock = &clock_}};
  IssuerApi api_{&issuer_, &worker_};
};

TEST_F(IssuerApiTest, OwnsOnlyItsPaths) {
  EXPECT_TRUE(IssuerApi::Owns("/.well-known/openid-configuration"));
  EXPECT_TRUE(IssuerApi::Owns("/jwks"));
  EXPECT_TRUE(IssuerApi::Owns("/certs"));
  EXPECT_FALSE(IssuerApi::Owns("/jwks/"));
  EXPECT_FALSE(IssuerApi::Owns("/"));
}

TEST_F(IssuerApiTest, KeysInMemoryMayBeCachedOnlyForASecond) {
  const auto discovery = Call("GET", "/.well-known/openid-configuration");
  EXPECT_EQ(discovery.status, 200);
  EXPECT_EQ(Json::parse(discovery.body)["issuer"], "http://localhost:8085");
  const auto keys = Call("GET", "/jwks");
  EXPECT_EQ(Json::parse(keys.body)["keys"].size(), 1u);
  const auto certificates = Call("GET", "/certs");
  const std::string id = Json::parse(keys.body)["keys"][0]["kid"];
  EXPECT_TRUE(Json::parse(certificates.body).contains(id));
  for (const auto& response : {discovery, keys, certificates}) {
    ASSERT_EQ(response.headers.size(), 1u);
    EXPECT_TRUE(response.content_type.starts_with("application/json"));
  }
  EXPECT_EQ(discovery.headers[0].value, "public, max-age=3600");
  EXPECT_EQ(keys.headers[0].value, "public, max-age=1");
  EXPECT_EQ(certificates.headers[0].value, "public, max-age=1");
}

TEST_F(IssuerApiTest, OtherMethodsAreRefused) {
  const auto response = Call("POST", "/jwks");
  EXPECT_EQ(response.status, 405);
  EXPECT_EQ(response.headers.at(0).value, "GET");
}

}  // namespace
}  // namespace sluice::admin
