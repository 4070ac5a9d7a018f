// SPDX-License-Identifier: Apache-2.0
#include "sluice/gcp/rest_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <mutex>
#include <nlohmann/json.hpp>
#include <thread>
#include <vector>

#include "credentials_fixture.h"
#include "net/testing/http_endpoint.h"
#include "net/testing/test_issuer.h"
#include "net/testing/test_server.h"

namespace sluice::gcp::rest_client_test {
namespace {

using ::testing::HasSubstr;

/// Responds with the given statuses in turn, then always with the last, and keeps the tokens it
/// saw.
class Service final : public net::HttpHandler {
 public:
  explicit Service(std::vector<int> statuses) : statuses_(std::move(statuses)) {}

  void Handle(net::HttpRequest request, net::HttpResponder responder) override {
    const std::lock_guard lock(mutex_);
    const std::string* const token = request.FindHeader("Authorization");
    const std::size_t turn = std::min(tokens_.size(), statuses_.size() - 1);
    tokens_.push_back(token == nullptr ? "" : *token);
    responder.Send({.status = statuses_[turn], .body = request.method + request.body});
  }
  std::vector<std::string> tokens() {
    const std::lock_guard lock(mutex_);
    return tokens_;
  }

 private:
  const std::vector<int> statuses_;
  std::mutex mutex_;
  std::vector<std::string> tokens_;
};

/// A service with TLS, and a key of an account for it.
class RestClientTest : public ::testing::Test {
 protected:
  RestClientTest() {
    std::ofstream(root_file_) << issuer_.certificate_pem();
    std::ofstream(key_file_) << nlohmann::json({{"type", "service_account"},
                                                {"client_email", "a@example.com"},
                                                {"client_id", "1"},
                                                {"private_key_id", "k"},
                                                {"private_key", MakePrivateKey()}});
    server_.SpeakHttp1();
    const net::testing::TestIdentity identity = issuer_.Issue();
    server_.Encrypt(*net::TlsServerContext::Make(identity.certificate_pem, identity.key_pem));
  }
  ~RestClientTest() override {
    server_.Stop();
    std::filesystem::remove(root_file_);
    std::filesystem::remove(key_file_);
  }

  StatusOr<RestClient::Response> SendTo(Service* service) {
    server_.Start({}, service);
    const auto client =
        RestClient::Make({.origin = fmt::format("https://127.0.0.1:{}", server_.port()),
                          .credentials = {.kind = Credentials::Kind::kServiceAccountKey,
                                          .key_file = key_file_,
                                          .tls_root_file = root_file_}});
    if (!client.ok()) return client.status();
    return (*client)->Send({.method = "POST", .target = "/x", .content_type = "a/b", .body = "!"});
  }

  const net::testing::TestIssuer issuer_;
  const std::string root_file_ = ::testing::TempDir() + "/rest_client_root.pem";
  const std::string key_file_ = ::testing::TempDir() + "/rest_client_key.json";
  net::testing::TestServer server_;
};

TEST_F(RestClientTest, RefusedTokenIsRenewedOnce) {
  Service forgetful({401, 200});
  const auto response = SendTo(&forgetful);
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_EQ(response->status, 200);
  EXPECT_EQ(response->body, "POST!");
  EXPECT_FALSE(response->date.empty());
  EXPECT_THAT(forgetful.tokens(),
              ::testing::ElementsAre(HasSubstr("Bearer "), HasSubstr("Bearer ")));
}

TEST_F(RestClientTest, ServiceThatRefusesEachTokenIsAskedTwice) {
  Service closed({401});
  const auto response = SendTo(&closed);
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_EQ(response->status, 401);
  EXPECT_EQ(closed.tokens().size(), 2U);
}

TEST(RestClientWithoutTls, MoreCallersThanConnectionsWaitForTheirTurn) {
  Service service({200});
  net::testing::TestServer server;
  server.SpeakHttp1();
  server.Start({}, &service);
  const auto client = RestClient::Make(
      {.origin = fmt::format("http://127.0.0.1:{}", server.port()), .requests_max = 2});
  ASSERT_TRUE(client.ok()) << client.status();
  {
    std::vector<std::jthread> callers;
    for (int i = 0; i < 16; ++i) {
      callers.emplace_back([&] {
        const auto response = (*client)->Send({.method = "GET", .target = "/"});
        EXPECT_TRUE(response.ok()) << response.status();
      });
    }
  }
  EXPECT_EQ(service.tokens(), std::vector<std::string>(16));
}

TEST(RestClientWithoutTls, SilentServerMeetsTheDeadlineOrTheStallLimit) {
  const net::testing::HttpEndpoint endpoint([](const std::string&) { return ""; });
  const auto client =
      RestClient::Make({.origin = endpoint.Url(""), .deadline = absl::Milliseconds(10)});
  ASSERT_TRUE(client.ok()) << client.status();
  RestClient::Request request{.method = "GET", .target = "/", .extra_time = absl::Milliseconds(70)};
  EXPECT_THAT(Message((*client)->Send(request).status()), HasSubstr("within 80ms"));
  request.stall_max = absl::Milliseconds(50);
  EXPECT_THAT(Message((*client)->Send(request).status()), HasSubstr("within 50ms"));
}

TEST(RestClientWithoutTls, ServerThatIsGoneIsUnavailable) {
  const net::testing::HttpEndpoint endpoint([](const std::string&) { return "HTTP/1.1 200"; });
  const auto client = RestClient::Make({.origin = endpoint.Url("")});
  ASSERT_TRUE(client.ok()) << client.status();
  EXPECT_TRUE(absl::IsUnavailable((*client)->Send({.method = "GET", .target = "/"}).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(RestClient::Make({.origin = "storage"}).status()));
}

}  // namespace
}  // namespace sluice::gcp::rest_client_test
