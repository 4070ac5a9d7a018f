// SPDX-License-Identifier: Apache-2.0
#include "net/http2_request.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <optional>
#include <string>
#include <utility>

#include "net/testing/http_handler.h"
#include "net/testing/raw_client.h"
#include "net/testing/test_server.h"

namespace sluice::net::http2_request_test {
namespace {

using ::testing::HasSubstr;
using testing::RawClient;
using testing::RawResponse;
using testing::Text;
using testing::WaitUntil;

constexpr std::uint8_t kIsAll = NGHTTP2_FLAG_END_HEADERS | NGHTTP2_FLAG_END_STREAM;
constexpr Duration kShortly = absl::Milliseconds(100);

class Http2RequestTest : public ::testing::Test {
 protected:
  void StartServer(const HttpOptions& http = {}) { server_.Start({.http = http}, &handler_); }

  static void Open(RawClient& client, std::int32_t stream, const std::string& method,
                   const std::string& path, RawClient::Fields fields = {},
                   std::uint8_t flags = NGHTTP2_FLAG_END_HEADERS) {
    fields.emplace_back(":method", method);
    fields.emplace_back("content-type", "application/json");
    client.Open(stream, path, fields, flags);
  }

  testing::TestHandler handler_;
  testing::TestServer server_;  // stops before the handler is destroyed
};

TEST_F(Http2RequestTest, RequestArrivesCompleteAndUnchanged) {
  StartServer();
  RawClient client(server_.port());
  client.Begin();
  Open(client, 1, "PATCH", "/v2/a%2Fb?x=%20y&z", {{"x-two", "1"}});
  client.Data(1, std::string("b\0d", 3), false);
  client.Data(1, "y", true);
  auto held = handler_.Next();
  ASSERT_TRUE(held);
  EXPECT_EQ(held->request.method, "PATCH");
  EXPECT_EQ(held->request.path, "/v2/a%2Fb");
  EXPECT_EQ(held->request.query, "x=%20y&z");
  EXPECT_EQ(held->request.authority, "");
  EXPECT_EQ(held->request.body, std::string("b\0dy", 4));
  ASSERT_NE(held->request.FindHeader("Host"), nullptr);
  EXPECT_EQ(*held->request.FindHeader("Host"), "test");
  EXPECT_EQ(*held->request.FindHeader("X-Two"), "1");

  HttpResponse sent = Text("done");
  sent.status = 404;
  sent.headers = {{"X-Reason", "none"}};
  held->responder.Send(std::move(sent));
  const RawResponse response = client.ReadResponse(1);
  EXPECT_TRUE(response.is_ended);
  EXPECT_EQ(response.fields.at(":status"), "404");
  EXPECT_EQ(response.fields.at("x-reason"), "none");
  EXPECT_EQ(response.fields.at("content-type"), "text/plain");
  EXPECT_EQ(response.fields.at("content-length"), "4");
  EXPECT_THAT(response.fields.at("date"), HasSubstr("GMT"));
  EXPECT_EQ(response.data, "done");
}

TEST_F(Http2RequestTest, RequestsAndCallsShareAConnection) {
  StartServer();
  RawClient client(server_.port());
  client.Begin();
  Open(client, 1, "GET", "/slow", {}, kIsAll);
  auto held = handler_.Next();
  ASSERT_TRUE(held);
  client.Open(3, "/test/Echo");
  client.Data(3, std::string("\0\0\0\0\x02hi", 7), true);
  EXPECT_EQ(client.ReadResponse(3).fields.at("grpc-status"), "0");
  held->responder.Send(Text("slow"));
  EXPECT_EQ(client.ReadResponse(1).data, "slow");
}

TEST_F(Http2RequestTest, HeadGetsNoBody) {
  StartServer();
  handler_.set_function(
      [](const HttpRequest&, HttpResponder responder) { responder.Send(Text("body")); });
  RawClient client(server_.port());
  client.Begin();
  Open(client, 1, "HEAD", "/", {}, kIsAll);
  const RawResponse response = client.ReadResponse(1);
  EXPECT_TRUE(response.is_ended);
  EXPECT_EQ(response.fields.at("content-length"), "4");
  EXPECT_EQ(response.data, "");
}

TEST_F(Http2RequestTest, MistakesOfTheHandlerGet500) {
  StartServer();
  handler_.set_function([](const HttpRequest& request, HttpResponder responder) {
    if (request.path == "/dropped") return;
    HttpResponse response = Text("");
    response.headers.assign(100, {"X-Many", "1"});
    responder.Send(std::move(response));
  });
  RawClient client(server_.port());
  client.Begin();
  Open(client, 1, "GET", "/dropped", {}, kIsAll);
  EXPECT_EQ(client.ReadResponse(1).fields.at(":status"), "500");
  Open(client, 3, "GET", "/", {}, kIsAll);
  EXPECT_EQ(client.ReadResponse(3).fields.at(":status"), "500");
}

TEST_F(Http2RequestTest, BodyAtTheLimitIsAcceptedAndALargerOneGets413) {
  StartServer({.body_bytes_max = 1000});
  handler_.EchoBodies();
  RawClient client(server_.port());
  client.Begin();
  Open(client, 1, "POST", "/");
  client.Data(1, std::string(1000, 'b'), true);
  EXPECT_EQ(client.ReadResponse(1).data, "1000 bbbbbbbbbb");
  Open(client, 3, "POST", "/");
  client.Data(3, std::string(1001, 'b'), false);
  const RawResponse refused = client.ReadResponse(3);
  EXPECT_EQ(refused.fields.at(":status"), "413");
  EXPECT_THAT(refused.data, HasSubstr("1000"));
  Open(client, 5, "POST", "/", {{"content-length", "1001"}});
  EXPECT_EQ(client.ReadResponse(5).fields.at(":status"), "413");
}

TEST_F(Http2RequestTest, AmbiguousHeaderIsRefused) {
  StartServer();
  handler_.EchoBodies();
  RawClient client(server_.port());
  client.Begin();
  Open(client, 1, "GET", "/", {{"host", "other"}}, kIsAll);
  EXPECT_EQ(client.ReadResponse(1).fields.at(":status"), "400");
  Open(client, 3, "GET", "/", {{"host", "test"}}, kIsAll);
  EXPECT_EQ(client.ReadResponse(3).fields.at(":status"), "200");
}

TEST_F(Http2RequestTest, LargeBodiesPassBothWays) {
  StartServer();
  handler_.set_function([](HttpRequest request, HttpResponder responder) {
    responder.Send(Text(std::move(request.body)));
  });
  // Twice the window of a stream. The client's own window takes 64 KiB at once.
  const std::string body(std::size_t{2} << 20, 'b');
  RawClient client(server_.port());
  client.Begin();
  Open(client, 1, "POST", "/");
  client.Data(1, body, true);
  const std::string more("\x00\x40\x00\x00", 4);
  client.WriteFrame(NGHTTP2_WINDOW_UPDATE, 0, 0, more);
  client.WriteFrame(NGHTTP2_WINDOW_UPDATE, 0, 1, more);
  EXPECT_EQ(client.ReadResponse(1).data.size(), body.size());
}

TEST_F(Http2RequestTest, SlowBodiesAndReadersAreReset) {
  StartServer({.body_deadline = kShortly, .response_deadline = kShortly});
  handler_.set_function([](const HttpRequest&, HttpResponder responder) {
    responder.Send(Text(std::string(100'000, 'a')));  // more than the client's window
  });
  RawClient client(server_.port());
  client.Begin();
  Open(client, 1, "POST", "/");
  EXPECT_EQ(client.ReadResponse(1).reset, NGHTTP2_CANCEL);
  Open(client, 3, "GET", "/", {}, kIsAll);
  EXPECT_EQ(client.ReadResponse(3).reset, NGHTTP2_CANCEL);
}

TEST_F(Http2RequestTest, RequestOfAResetStreamIsCountedUntilItsResponse) {
  StartServer();
  RawClient client(server_.port());
  client.Begin();
  Open(client, 1, "POST", "/");
  client.Data(1, std::string(60'000, 'b'), true);
  auto held = handler_.Next();
  ASSERT_TRUE(held);
  client.WriteFrame(NGHTTP2_RST_STREAM, 0, 1, std::string("\0\0\0\x08", 4));
  client.WriteFrame(NGHTTP2_PING, 0, 0, std::string(8, 'p'));
  ASSERT_TRUE(client.ReadUntil(NGHTTP2_PING));
  EXPECT_GE(server_.server().memory_bytes(), 60'000U);
  held->responder.Send(Text("to nobody"));
  EXPECT_TRUE(WaitUntil([this] { return server_.server().memory_bytes() < 60'000; }));
}

class PageRefuser final : public HttpHandler {
 public:
  void Handle(HttpRequest /*request*/, HttpResponder responder) override {
    responder.Send(Text("handled"));
  }
  std::optional<HttpResponse> CheckOrigin(const HttpRequest& header) override {
    if (*header.FindHeader("Origin") == "https://good") return std::nullopt;
    return ErrorResponse(403, "not for " + *header.FindHeader("Host"));
  }
};

TEST_F(Http2RequestTest, CallsFromWebPagesNeedTheHandlersConsent) {
  PageRefuser handler;
  testing::TestServer server;
  server.Start({}, &handler);
  RawClient client(server.port());
  client.Begin();
  const std::string message("\0\0\0\0\x02hi", 7);
  client.Open(1, "/test/Echo", {{"origin", "https://bad"}});
  client.Data(1, message, true);
  const RawResponse refused = client.ReadResponse(1);
  EXPECT_EQ(refused.fields.at(":status"), "403");
  EXPECT_THAT(refused.data, HasSubstr("not for test"));
  client.Open(3, "/test/Echo", {{"origin", "https://good"}});
  client.Data(3, message, true);
  EXPECT_EQ(client.ReadResponse(3).fields.at("grpc-status"), "0");
  client.Open(5, "/test/Echo");  // no page
  client.Data(5, message, true);
  EXPECT_EQ(client.ReadResponse(5).fields.at("grpc-status"), "0");
}

}  // namespace
}  // namespace sluice::net::http2_request_test
