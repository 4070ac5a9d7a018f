// SPDX-License-Identifier: Apache-2.0
#include "net/http1_session.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "net/connection.h"
#include "net/testing/http_fixture.h"
#include "net/testing/loopback.h"

// Requests and responses over real sockets. Limits and deadlines: http1_limits_test.cc.

namespace sluice::net::http1_session_test {
namespace {

using ::testing::HasSubstr;
using testing::HttpReply;
using ::testing::Not;
using testing::ParseReply;
using testing::ReceiveReply;
using testing::TestSocket;
using testing::Text;

using Http1SessionTest = testing::Http1Test;

TEST_F(Http1SessionTest, RequestArrivesCompleteAndUnchanged) {
  StartServer();
  TestSocket client(port());
  ASSERT_TRUE(
      client.Send("PATCH /v2/a%2Fb/c:run?x=%20y&z HTTP/1.1\r\nHost: h\r\nX-Two: 1\r\nx-two: 2\r\n"
                  "Content-Length: 4\r\n\r\nb"));
  ASSERT_TRUE(client.Send(std::string_view("\0dy", 3)));
  auto held = handler_.Next();
  ASSERT_TRUE(held);
  EXPECT_EQ(held->request.method, "PATCH");
  EXPECT_EQ(held->request.path, "/v2/a%2Fb/c:run");
  EXPECT_EQ(held->request.query, "x=%20y&z");
  EXPECT_EQ(held->request.body, std::string("b\0dy", 4));
  EXPECT_EQ(held->request.peer, client.LocalAddress());
  EXPECT_TRUE(held->request.is_loopback_listener);
  ASSERT_NE(held->request.FindHeader("X-TWO"), nullptr);
  EXPECT_EQ(*held->request.FindHeader("X-TWO"), "1");
  EXPECT_EQ(held->request.FindHeader("X-Three"), nullptr);

  HttpResponse response = Text("done");
  response.status = 404;
  response.headers = {{"X-Reason", "none"}};
  held->responder.Send(std::move(response));
  const HttpReply reply = ReceiveReply(client);
  EXPECT_EQ(reply.status, 404);
  EXPECT_EQ(reply.body, "done");
  EXPECT_THAT(reply.header, HasSubstr("HTTP/1.1 404 Not Found\r\n"));
  EXPECT_THAT(reply.header, HasSubstr("X-Reason: none\r\n"));
  EXPECT_THAT(reply.header, HasSubstr("Content-Type: text/plain\r\n"));
  EXPECT_THAT(reply.header, ::testing::ContainsRegex("Date: [A-Z][a-z]+, .* GMT\r\n"));
  EXPECT_THAT(reply.header, Not(HasSubstr("Connection:")));
}

TEST_F(Http1SessionTest, ChunkedBodyArrivesComplete) {
  StartServer();
  handler_.EchoBodies();
  EXPECT_EQ(Ask("POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"
                "3\r\nabc\r\n4\r\ndefg\r\n0\r\n\r\n")
                .body,
            "7 abcdefg");
}

TEST_F(Http1SessionTest, ConnectionServesManyRequestsInOrder) {
  StartServer();
  handler_.set_function([](const HttpRequest& request, HttpResponder responder) {
    responder.Send(Text(request.path + request.body + ";"));
  });
  TestSocket client(port());
  for (const char* body : {"x", "y"}) {
    ASSERT_TRUE(
        client.Send("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n\r\n" + std::string(body)));
    EXPECT_EQ(ReceiveReply(client).body, std::string("/") + body + ";");
  }
  // Pipelined: all requests are in the socket before the first response.
  std::string requests;
  for (int i = 0; i < 50; ++i) {
    requests += "GET /" + std::to_string(i) + " HTTP/1.1\r\nHost: h\r\n\r\n";
  }
  ASSERT_TRUE(client.Send(requests + "GET /last HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"
                                     "GET /hidden HTTP/1.1\r\nHost: h\r\n\r\n"));
  const std::string replies = client.ReceiveToEnd();
  std::size_t at = 0;
  for (int i = 0; i < 50; ++i) {
    at = replies.find("\r\n\r\n/" + std::to_string(i) + ";", at);
    ASSERT_NE(at, std::string::npos) << i;
  }
  EXPECT_THAT(replies, ::testing::EndsWith("/last;"));
}

TEST_F(Http1SessionTest, ResponsesMayComeFromAnyThread) {
  StartServer();
  TestSocket slow(port());
  ASSERT_TRUE(slow.Send("GET /slow HTTP/1.1\r\nHost: h\r\n\r\n"));
  auto held = handler_.Next();
  ASSERT_TRUE(held);
  TestSocket fast(port());
  ASSERT_TRUE(fast.Send("GET /fast HTTP/1.1\r\nHost: h\r\n\r\n"));
  auto second = handler_.Next();
  ASSERT_TRUE(second);
  std::thread([&second] { second->responder.Send(Text("fast")); }).join();
  EXPECT_EQ(ReceiveReply(fast).body, "fast");
  std::thread([&held] { held->responder.Send(Text("slow")); }).join();
  EXPECT_EQ(ReceiveReply(slow).body, "slow");
}

TEST_F(Http1SessionTest, MistakesOfTheHandlerGet500) {
  StartServer();
  handler_.set_function([](const HttpRequest& request, HttpResponder responder) {
    if (request.path == "/dropped") return;
    HttpResponse response = Text("");
    response.headers = {{"X-Split", "a\r\nX-Injected: b"}};
    responder.Send(std::move(response));
  });
  EXPECT_EQ(Ask("GET /dropped HTTP/1.1\r\nHost: h\r\n\r\n").status, 500);
  const HttpReply reply = Ask("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
  EXPECT_EQ(reply.status, 500);
  EXPECT_THAT(reply.header, Not(HasSubstr("X-Injected")));
}

TEST_F(Http1SessionTest, HeadAndStatus204HaveNoBody) {
  StartServer();
  handler_.set_function([](const HttpRequest& request, HttpResponder responder) {
    HttpResponse response = Text("body");
    if (request.path == "/204") response.status = 204;
    responder.Send(std::move(response));
  });
  TestSocket client(port());
  ASSERT_TRUE(
      client.Send("HEAD / HTTP/1.1\r\nHost: h\r\n\r\n"
                  "GET /204 HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"));
  const std::string replies = client.ReceiveToEnd();
  EXPECT_THAT(replies, HasSubstr("Content-Length: 4\r\n"));
  EXPECT_THAT(replies, HasSubstr("\r\n\r\nHTTP/1.1 204 No Content\r\n"));
  EXPECT_THAT(replies, ::testing::EndsWith("\r\n\r\n"));
}

TEST_F(Http1SessionTest, OldClientsAreServed) {
  StartServer();
  handler_.EchoBodies();
  TestSocket client(port());
  ASSERT_TRUE(client.Send("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"));
  EXPECT_THAT(ReceiveReply(client).header, HasSubstr("Connection: keep-alive\r\n"));
  ASSERT_TRUE(client.Send("GET / HTTP/1.0\r\n\r\n"));
  const HttpReply reply = ParseReply(client.ReceiveToEnd());
  EXPECT_EQ(reply.body, "0 ");
  EXPECT_THAT(reply.header, HasSubstr("Connection: close\r\n"));
}

TEST_F(Http1SessionTest, ExpectContinueGetsStatus100) {
  StartServer();
  handler_.EchoBodies();
  TestSocket client(port());
  ASSERT_TRUE(client.Send(
      "POST / HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n"));
  EXPECT_EQ(client.Receive(), "HTTP/1.1 100 Continue\r\n\r\n");
  ASSERT_TRUE(client.Send("ab"));
  EXPECT_EQ(ReceiveReply(client).body, "2 ab");
}

TEST_F(Http1SessionTest, MissingHostIsRefused) {
  StartServer();
  handler_.EchoBodies();
  const HttpReply reply = Ask("GET / HTTP/1.1\r\n\r\n");
  EXPECT_EQ(reply.status, 400);
  EXPECT_THAT(reply.body, HasSubstr("INVALID_ARGUMENT"));
}

// Request smuggling: proxies may disagree with this server about the end of the first request.
TEST_F(Http1SessionTest, AmbiguousRequestIsRefusedAndItsConnectionCloses) {
  StartServer();
  std::atomic<int> handled = 0;
  handler_.set_function([&handled](const HttpRequest&, HttpResponder responder) {
    ++handled;
    responder.Send(Text(""));
  });
  const std::string hidden = "GET /hidden HTTP/1.1\r\nHost: h\r\n\r\n";
  const std::string chunked = "2\r\n{}\r\n0\r\n\r\n";
  const std::vector<std::string> headers = {
      "Content-Length: 2\r\nContent-Length: 40\r\n\r\n{}",
      "Content-Length : 2\r\n\r\n{}",
      "Content-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n" + chunked,
      "Transfer-Encoding: chunked\r\nTransfer-Encoding: identity\r\n\r\n" + chunked,
      "Transfer-Encoding: gzip, chunked\r\n\r\n" + chunked,
      "Transfer-Encoding : chunked\r\n\r\n" + chunked,
      "Host: other\r\n\r\n",
  };
  for (const std::string& header : headers) {
    TestSocket client(port());
    ASSERT_TRUE(client.Send("POST / HTTP/1.1\r\nHost: h\r\n" + header + hidden));
    const HttpReply reply = ReceiveReply(client);
    EXPECT_TRUE(reply.status == 400 || reply.status == 501) << header << reply.status;
    EXPECT_THAT(reply.header, HasSubstr("Connection: close")) << header;
    EXPECT_TRUE(client.IsClosedByPeer()) << header;
  }
  EXPECT_EQ(handled, 0);
}

TEST_F(Http1SessionTest, ThousandsOfArgumentsArriveUnchanged) {
  StartServer();
  handler_.set_function([](const HttpRequest& request, HttpResponder responder) {
    responder.Send(Text(request.path + " " + std::to_string(request.query.size())));
  });
  std::string query;
  while (query.size() < 12'000) query += "a=1&";
  EXPECT_EQ(Ask("GET /p?" + query + " HTTP/1.1\r\nHost: h\r\n\r\n").body, "/p 12000");
}

TEST_F(Http1SessionTest, AbsoluteUrlIsSplitIntoPathAndAuthority) {
  StartServer();
  handler_.set_function([](const HttpRequest& request, HttpResponder responder) {
    responder.Send(Text(request.authority + " " + request.path + " " + request.query));
  });
  EXPECT_EQ(Ask("GET http://h:1/p?q HTTP/1.1\r\nHost: h\r\n\r\n").body, "h:1 /p q");
  EXPECT_EQ(Ask("GET http://h HTTP/1.1\r\nHost: h\r\n\r\n").body, "h / ");
  EXPECT_EQ(Ask("GET /p HTTP/1.1\r\nHost: h\r\n\r\n").body, " /p ");
}

TEST_F(Http1SessionTest, ClientThatHasEndedItsSideGetsItsResponse) {
  StartServer();
  TestSocket client(port());
  ASSERT_TRUE(client.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  auto held = handler_.Next();
  ASSERT_TRUE(held);
  client.FinishSending();
  // Another connection on the same thread: its response proves that the first EOF was seen.
  EXPECT_EQ(Ask("GET / HTTP/1.1\r\n\r\n").status, 400);
  held->responder.Send(Text("still here"));
  EXPECT_EQ(ParseReply(client.ReceiveToEnd()).body, "still here");
  EXPECT_TRUE(HasNoConnections());
}

TEST_F(Http1SessionTest, ResponseToADisconnectedClientReleasesItsMemory) {
  StartServer();
  TestSocket client(port());
  ASSERT_TRUE(client.Send("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 100000\r\n\r\n" +
                          std::string(100'000, 'b')));
  auto held = handler_.Next();
  ASSERT_TRUE(held);
  client.Reset();
  EXPECT_TRUE(HasNoConnections());
  EXPECT_GE(server_.server().memory_bytes(), 100'000U);  // the handler still has it
  held->responder.Send(Text("to nobody"));
  EXPECT_TRUE(testing::WaitUntil([this] { return server_.server().memory_bytes() == 0; }));
}

TEST_F(Http1SessionTest, ResponderMayOutliveTheServer) {
  auto server = std::make_unique<testing::TestServer>();
  server->SpeakHttp1();
  server->Start({}, &handler_);
  TestSocket client(static_cast<std::uint16_t>(server->port()));
  ASSERT_TRUE(client.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  auto held = handler_.Next();
  ASSERT_TRUE(held);
  server.reset();
  EXPECT_TRUE(client.IsClosedByPeer());
  held->responder.Send(Text("too late"));
}

TEST_F(Http1SessionTest, DrainEndsIdleConnectionsAndFinishesRequests) {
  StartServer();
  TestSocket idle(port());
  TestSocket busy(port());
  ASSERT_TRUE(busy.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  auto held = handler_.Next();
  ASSERT_TRUE(held);
  std::thread stopping([this] { server_.Stop(absl::Seconds(20)); });
  EXPECT_TRUE(idle.IsClosedByPeer());
  held->responder.Send(Text("done"));
  const HttpReply reply = ParseReply(busy.ReceiveToEnd());
  EXPECT_EQ(reply.body, "done");
  EXPECT_THAT(reply.header, HasSubstr("Connection: close\r\n"));
  stopping.join();
}

class OneConnection final : public Connection::Owner {
 public:
  explicit OneConnection(HttpContext* context) : context_(context) {}
  std::unique_ptr<Session> MakeSession(Connection* /*connection*/) override {
    return std::make_unique<Http1Session>(context_, &peer_);
  }
  void OnEnd(Connection* /*connection*/) override { context_->loop->Stop(); }
  void OnMemoryExceeded() override {}

 private:
  HttpContext* const context_;
  const PeerInfo peer_;
};

TEST(Http1SessionCancel, OpenRequestGets503) {
  const std::unique_ptr<EventLoop> loop = *EventLoop::Make();
  MemoryBudget budget(std::size_t{1} << 20);
  testing::TestHandler handler;
  HttpContext context(loop.get(), &budget, &handler, {});
  OneConnection owner(&context);
  const testing::Listening listening = testing::ListenOnLoopback();
  TestSocket client(static_cast<std::uint16_t>(listening.port));
  UniqueFd accepted;
  ASSERT_TRUE(testing::WaitUntil([&] {
    accepted = UniqueFd(::accept4(listening.socket.get(), nullptr, nullptr, SOCK_NONBLOCK));
    return static_cast<bool>(accepted);
  }));
  Connection connection(loop.get(), &budget, std::make_unique<SocketStream>(std::move(accepted)),
                        {}, &owner);
  ASSERT_TRUE(connection.Start());
  std::thread thread([&loop] { loop->Run(); });
  EXPECT_TRUE(client.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  auto held = handler.Next();
  EXPECT_TRUE(held);
  loop->Post([&connection] { connection.session()->Cancel(); });
  const HttpReply reply = ReceiveReply(client);
  EXPECT_EQ(reply.status, 503);
  EXPECT_THAT(reply.header, HasSubstr("Connection: close"));
  loop->Stop();
  thread.join();
}

}  // namespace
}  // namespace sluice::net::http1_session_test
