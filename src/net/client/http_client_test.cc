// SPDX-License-Identifier: Apache-2.0
#include "net/client/http_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "env/sleep.h"
#include "net/client/http_host_connector.h"
#include "net/testing/http_endpoint.h"
#include "net/testing/loopback.h"
#include "net/testing/loopback_connector.h"

namespace sluice::net {
namespace {

using ::testing::HasSubstr;
using testing::HttpEndpoint;
using testing::MakeHttpResponse;
using ::testing::StartsWith;

/// Serves one request like a server behind a slow link. It takes `kSteps` steps to read the
/// request, whose body must end with "!", and as many to send a body of `step_bytes` for each step.
class SlowEndpoint {
 public:
  static constexpr std::size_t kSteps = 30;
  static constexpr Duration kStep = absl::Milliseconds(50);

  explicit SlowEndpoint(std::size_t step_bytes) {
    const int buffer_bytes = 4096;
    ::setsockopt(listening_.socket.get(), SOL_SOCKET, SO_RCVBUF, &buffer_bytes,
                 sizeof buffer_bytes);
    thread_ = std::jthread([=, this](const std::stop_token& stop) { Serve(step_bytes, stop); });
  }
  [[nodiscard]] std::string url() const {
    return fmt::format("http://127.0.0.1:{}/", listening_.port);
  }

 private:
  void Serve(std::size_t step_bytes, const std::stop_token& stop) const {
    pollfd wait{listening_.socket.get(), POLLIN, 0};
    ASSERT_EQ(::poll(&wait, 1, 60'000), 1);
    const UniqueFd socket(::accept4(wait.fd, nullptr, nullptr, SOCK_CLOEXEC));
    std::array<char, 8192> buffer{};
    for (std::size_t step = 0;; ++step) {
      const ssize_t size = ::recv(socket.get(), buffer.data(), buffer.size(), 0);
      if (size <= 0) return;
      if (buffer.at(static_cast<std::size_t>(size) - 1) == '!') break;
      if (step < kSteps) env::SleepFor(kStep, stop);
    }
    std::string part =
        fmt::format("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n", kSteps * step_bytes);
    for (std::size_t step = 0; step <= kSteps; ++step) {
      if (::send(socket.get(), part.data(), part.size(), MSG_NOSIGNAL) < 0) return;
      part.assign(step_bytes, 'x');
      env::SleepFor(kStep, stop);
    }
  }

  const testing::Listening listening_ = testing::ListenOnLoopback();
  std::jthread thread_;
};

class HttpClientTest : public ::testing::Test {
 protected:
  StatusOr<HttpClientResponse> Send(const HttpClientRequest& request,
                                    const HttpClientOptions& options = {}) {
    return SendOver(&connector_, request, options);
  }

  StatusOr<HttpClientResponse> SendOver(HttpConnector* connector, const HttpClientRequest& request,
                                        const HttpClientOptions& options = {}) {
    const std::unique_ptr<EventLoop> loop = *EventLoop::Make();
    return SendOn(loop.get(), connector, request, options);
  }

  StatusOr<HttpClientResponse> SendOn(EventLoop* loop, HttpConnector* connector,
                                      const HttpClientRequest& request,
                                      const HttpClientOptions& options = {}) {
    HttpClient client(loop, &budget_, connector, options);
    std::optional<StatusOr<HttpClientResponse>> result;
    loop->Post([&] {
      client.Send(request, [&](StatusOr<HttpClientResponse> response) {
        result = std::move(response);
        loop->Stop();
      });
    });
    loop->Run();
    return *std::move(result);
  }

  /// The client's result for these response bytes.
  StatusOr<HttpClientResponse> Receive(const std::string& response,
                                       const HttpClientOptions& options = {}) {
    const HttpEndpoint endpoint([&](const std::string&) { return response; });
    return Send({.url = endpoint.Url("/")}, options);
  }

  MemoryBudget budget_{std::size_t{1} << 30};
  testing::LoopbackConnector connector_;
};

TEST_F(HttpClientTest, SendsTheRequestAndReadsTheResponse) {
  const HttpEndpoint endpoint([](const std::string&) {
    return "HTTP/1.1 201 Created\r\nX-Empty:\r\nX-Mark: a b\r\nContent-Length: 4\r\n\r\nbody";
  });
  const auto response = Send({.method = "POST",
                              .url = endpoint.Url("/token?a=b"),
                              .headers = {{"X-Flavor", "plain"}},
                              .body = "hello"});
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_EQ(response->status, 201);
  EXPECT_EQ(response->body, "body");
  EXPECT_EQ(response->FindHeader("x-mark"), "a b");
  ASSERT_EQ(response->headers.size(), 3U);
  EXPECT_EQ(response->headers[0].value, "");
  ASSERT_EQ(endpoint.requests().size(), 1U);
  EXPECT_EQ(endpoint.requests()[0],
            fmt::format("POST /token?a=b HTTP/1.1\r\nHost: 127.0.0.1:{}\r\nConnection: close\r\n"
                        "X-Flavor: plain\r\nContent-Length: 5\r\n\r\nhello",
                        endpoint.port()));
  EXPECT_EQ(budget_.used(), 0U);
}

TEST_F(HttpClientTest, ReadsBodiesInChunksAndUntilTheConnectionEnds) {
  const auto chunked = Receive(
      "HTTP/1.1 100 Continue\r\n\r\n"
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n");
  ASSERT_TRUE(chunked.ok()) << chunked.status();
  EXPECT_EQ(chunked->body, "abcde");
  const auto closed = Receive("HTTP/1.0 200 OK\r\n\r\nall of it");
  ASSERT_TRUE(closed.ok()) << closed.status();
  EXPECT_EQ(closed->body, "all of it");
}

TEST_F(HttpClientTest, ErrorsNameHostAndCause) {
  const auto torn = Receive("HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nabc");
  EXPECT_TRUE(absl::IsUnavailable(torn.status()));
  EXPECT_THAT(Message(torn.status()), StartsWith("request to 127.0.0.1:"));
  EXPECT_THAT(Message(torn.status()), HasSubstr("closed before the response was complete"));
  const auto garbage = Receive("SSH-2.0-OpenSSH_9.2\r\n");
  EXPECT_TRUE(absl::IsUnavailable(garbage.status()));
  EXPECT_THAT(Message(garbage.status()), HasSubstr("not valid HTTP"));
}

TEST_F(HttpClientTest, AResponseMayBeAsLargeAsItsLimitAndNoLarger) {
  const HttpClientOptions options{.response = {.header_bytes_max = 200, .body_bytes_max = 10}};
  EXPECT_TRUE(Receive(MakeHttpResponse(200, std::string(10, 'x')), options).ok());
  const auto large = Receive(MakeHttpResponse(200, std::string(11, 'x')), options);
  EXPECT_THAT(Message(large.status()), HasSubstr("larger than 10 bytes"));
  const auto headers =
      Receive("HTTP/1.1 200 OK\r\nA: " + std::string(200, 'x') + "\r\n\r\n", options);
  EXPECT_THAT(Message(headers.status()), HasSubstr("more than 200 bytes of headers"));
}

TEST_F(HttpClientTest, AServerThatNeverRespondsTimesOut) {
  const auto response = Receive("", {.deadline = absl::Seconds(3)});
  EXPECT_TRUE(absl::IsDeadlineExceeded(response.status()));
  EXPECT_THAT(Message(response.status()), HasSubstr("no complete response within 3s"));
}

TEST_F(HttpClientTest, ARequestCanProlongItsDeadline) {
  const HttpEndpoint endpoint([](const std::string&) { return ""; });
  const auto response = Send({.url = endpoint.Url("/"), .extra_time = absl::Milliseconds(70)},
                             {.deadline = absl::Milliseconds(10)});
  EXPECT_THAT(Message(response.status()), HasSubstr("within 80ms"));
}

TEST_F(HttpClientTest, AStallLimitLetsATransferTakeAnyTimeInBothDirections) {
  // The kernel takes much of this body at once, so only its acknowledgements show the progress.
  const std::string body = std::string(400'000, 'x') + "!";
  const SlowEndpoint endpoint(1000);
  const auto response =
      Send({.method = "POST", .url = endpoint.url(), .body = body, .stall_max = absl::Seconds(1)},
           {.deadline = absl::Milliseconds(10)});
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_EQ(response->body.size(), SlowEndpoint::kSteps * 1000);
}

TEST_F(HttpClientTest, AStallLimitEndsAResponseThatOnlyTrickles) {
  const SlowEndpoint endpoint(1);
  const auto response = Send(
      {.method = "POST", .url = endpoint.url(), .body = "!", .stall_max = absl::Milliseconds(200)});
  EXPECT_TRUE(absl::IsDeadlineExceeded(response.status())) << response.status();
}

TEST_F(HttpClientTest, AConnectorThatNeverCompletesTimesOut) {
  class Silent final : public HttpConnector {
   public:
    void Connect(const HttpUrl& /*url*/, env::MonotonicTime /*deadline*/, Done done) override {
      kept = std::move(done);
    }
    Done kept;
  };
  Silent silent;
  const auto response =
      SendOver(&silent, {.url = "http://host/"}, {.deadline = absl::Milliseconds(50)});
  EXPECT_EQ(Message(response.status()), "request to host:80: no connection within 50ms");
  silent.kept(Unavailable("too late"));  // the client is destroyed
}

TEST_F(HttpClientTest, RefusesWhatWouldChangeTheRequestLineOrHeader) {
  for (const char* const url : {"ftp://h/", "http://", "http://a b/", "http://h/a b", "http://h:0/",
                                "http://h:99999/", "http://u:p@h/", "http://[::1/", "h"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(Send({.url = url}).status())) << url;
  }
  const auto header = Send({.url = "http://h/secret", .headers = {{"X", "a\r\nY: b"}}});
  EXPECT_EQ(Message(header.status()), "a header of the request to h:80 has an invalid character");
}

TEST_F(HttpClientTest, AClosedClientEndsItsExchanges) {
  const HttpEndpoint endpoint([](const std::string&) { return ""; });
  const std::unique_ptr<EventLoop> loop = *EventLoop::Make();
  Status status;
  {
    HttpClient client(loop.get(), &budget_, &connector_, {.exchanges_max = 1});
    client.Send({.url = endpoint.Url("/")}, [&](const auto& response) {
      status = response.status();
      client.Send({.url = endpoint.Url("/")},
                  [](const auto& next) { EXPECT_TRUE(absl::IsCancelled(next.status())); });
    });
    client.Send({.url = endpoint.Url("/")}, [](const auto& response) {
      EXPECT_TRUE(absl::IsResourceExhausted(response.status()));
    });
  }
  EXPECT_TRUE(absl::IsCancelled(status));
}

TEST_F(HttpClientTest, ConnectsToAHostByItsAddress) {
  const HttpEndpoint endpoint([](const std::string&) { return MakeHttpResponse(200, "here"); });
  const std::unique_ptr<EventLoop> loop = *EventLoop::Make();
  // A proxy that cannot be reached, and is not asked for plain http.
  HttpHostConnector connector(loop.get(), {.proxy = {.url = "http://127.0.0.1:1"}}, nullptr);
  const auto response = SendOn(loop.get(), &connector, {.url = endpoint.Url("/")});
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_EQ(response->body, "here");
}

TEST(HttpUrl, IsDividedIntoHostPortAndTarget) {
  const HttpUrl plain = *HttpUrl::Parse("HTTP://Host?x=1#part");
  EXPECT_FALSE(plain.is_tls);
  EXPECT_EQ(plain.Address(), "Host:80");
  EXPECT_EQ(plain.HostHeader(), "Host");
  EXPECT_EQ(plain.target, "/?x=1");
  const HttpUrl address = *HttpUrl::Parse("https://[::1]:8443/a/b");
  EXPECT_TRUE(address.is_tls);
  EXPECT_EQ(address.host, "::1");
  EXPECT_EQ(address.HostHeader(), "[::1]:8443");
  EXPECT_TRUE(address.IsLoopback());
  EXPECT_FALSE(HttpUrl::Parse("http://127.example")->IsLoopback());
}

}  // namespace
}  // namespace sluice::net
