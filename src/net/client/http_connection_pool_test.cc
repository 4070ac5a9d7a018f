// SPDX-License-Identifier: Apache-2.0
//
// Connections that an HTTP client keeps for later requests.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "net/client/http_client.h"
#include "net/testing/http_endpoint.h"
#include "net/testing/loopback_connector.h"
#include "net/testing/test_server.h"

namespace sluice::net {
namespace {

using testing::HttpEndpoint;

class EchoHandler final : public HttpHandler {
 public:
  void Handle(HttpRequest request, HttpResponder responder) override {
    responder.Send({.status = request.path.ends_with("down") ? 503 : 200, .body = request.path});
  }
};

class CountingConnector final : public HttpConnector {
 public:
  void Connect(const HttpUrl& url, env::MonotonicTime deadline, Done done) override {
    ++count_;
    below_.Connect(url, deadline, std::move(done));
  }
  [[nodiscard]] int count() const { return count_; }

 private:
  testing::LoopbackConnector below_;
  int count_ = 0;
};

class HttpConnectionPoolTest : public ::testing::Test {
 protected:
  HttpConnectionPoolTest() {
    for (testing::TestServer* const server : {&one_, &other_}) {
      server->SpeakHttp1();
      server->Start({}, &handler_);
    }
  }
  static std::string UrlOf(const testing::TestServer& server) {
    return fmt::format("http://127.0.0.1:{}/path", server.port());
  }

  /// Sends one request after the other, each when the last has its response, and returns the
  /// bodies.
  std::vector<std::string> Send(const std::vector<std::string>& urls,
                                const HttpClientOptions& options = {.idle_connections_max = 2}) {
    const std::unique_ptr<EventLoop> loop = *EventLoop::Make();
    HttpClient client(loop.get(), &budget_, &connector_, options);
    std::vector<std::string> bodies;
    std::function<void()> next = [&] {
      if (bodies.size() == urls.size()) return loop->Stop();
      client.Send({.url = urls[bodies.size()]}, [&](const auto& response) {
        bodies.push_back(response.ok() ? response->body : std::string(Message(response.status())));
        next();
      });
    };
    loop->Post([&] { next(); });
    loop->Run();
    return bodies;
  }

  EchoHandler handler_;
  testing::TestServer one_;
  testing::TestServer other_;
  MemoryBudget budget_{std::size_t{1} << 30};
  CountingConnector connector_;
};

TEST_F(HttpConnectionPoolTest, RequestsToOneServerShareAConnection) {
  const std::vector<std::string> urls(3, UrlOf(one_));
  EXPECT_THAT(Send(urls), ::testing::ElementsAre("/path", "/path", "/path"));
  EXPECT_EQ(connector_.count(), 1);
  EXPECT_EQ(budget_.used(), 0U);
}

TEST_F(HttpConnectionPoolTest, EachServerHasItsOwn) {
  const std::vector<std::string> urls = {UrlOf(one_), UrlOf(other_), UrlOf(one_), UrlOf(other_)};
  EXPECT_THAT(Send(urls), ::testing::Each("/path"));
  EXPECT_EQ(connector_.count(), 2);
}

TEST_F(HttpConnectionPoolTest, TheLeastRecentlyUsedIsEvicted) {
  const std::vector<std::string> urls = {UrlOf(one_), UrlOf(other_), UrlOf(other_), UrlOf(one_)};
  EXPECT_THAT(Send(urls, {.idle_connections_max = 1}), ::testing::Each("/path"));
  EXPECT_EQ(connector_.count(), 3);
}

TEST_F(HttpConnectionPoolTest, AConnectionIsNotReusedAfterACloseOrTrailingBytes) {
  for (const char* const bytes :
       {"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nab",
        "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nabHTTP/1.1 200 OK\r\n\r\n",
        "HTTP/1.1 200 OK\r\n\r\nab", "HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nab"}) {
    const HttpEndpoint endpoint([&](const std::string&) { return bytes; });
    const int before = connector_.count();
    EXPECT_THAT(Send({endpoint.Url("/"), endpoint.Url("/")}), ::testing::Each("ab")) << bytes;
    EXPECT_EQ(connector_.count() - before, 2) << bytes;
  }
}

TEST_F(HttpConnectionPoolTest, AConnectionIsNotReusedAfterAnErrorOfTheServer) {
  EXPECT_THAT(Send({UrlOf(one_), UrlOf(one_) + "/down", UrlOf(one_), UrlOf(one_)}),
              ::testing::ElementsAre("/path", "/path/down", "/path", "/path"));
  EXPECT_EQ(connector_.count(), 2);
}

TEST_F(HttpConnectionPoolTest, AnUnusedConnectionIsClosedAfterAWhile) {
  const std::unique_ptr<EventLoop> loop = *EventLoop::Make();
  HttpClient client(loop.get(), &budget_, &connector_,
                    {.idle_connections_max = 1, .idle_max = absl::Milliseconds(1)});
  // Looks at the budget, which counts connections, in each round of the loop.
  std::function<void()> check = [&] {
    if (budget_.used() == 0) return loop->Stop();
    loop->Post([&] { check(); });
  };
  loop->Post([&] {
    client.Send({.url = UrlOf(one_)}, [&](const auto& response) {
      EXPECT_TRUE(response.ok()) << response.status();
      check();
    });
  });
  loop->Run();
  EXPECT_EQ(budget_.used(), 0U);
}

}  // namespace
}  // namespace sluice::net
