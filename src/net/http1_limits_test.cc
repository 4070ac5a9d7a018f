// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "net/testing/http_fixture.h"

// What clients of HTTP/1.1 may send, how long they may take, and what they may cost.

namespace sluice::net::http1_limits_test {
namespace {

using ::testing::HasSubstr;
using testing::HttpReply;
using testing::ParseReply;
using testing::ReceiveReply;
using testing::TestSocket;
using testing::Text;
using testing::WaitUntil;

using Http1LimitsTest = testing::Http1Test;

std::string Post(std::size_t body_bytes) {
  return "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: " + std::to_string(body_bytes) + "\r\n\r\n";
}

TEST_F(Http1LimitsTest, BodyAtTheLimitIsAcceptedAndALargerOneGets413) {
  StartServer({.body_bytes_max = 1000});
  handler_.EchoBodies();
  TestSocket client(port());
  ASSERT_TRUE(client.Send(Post(1000) + std::string(1000, 'b')));
  EXPECT_EQ(ReceiveReply(client).body, "1000 bbbbbbbbbb");
  ASSERT_TRUE(client.Send(Post(1001) + std::string(1001, 'b')));
  const HttpReply refused = ReceiveReply(client);
  EXPECT_EQ(refused.status, 413);
  EXPECT_THAT(refused.body, HasSubstr("1000"));
  // The body was read to its end, so the connection is reusable.
  ASSERT_TRUE(client.Send(Post(1) + "b"));
  EXPECT_EQ(ReceiveReply(client).body, "1 b");
  // Too large to be discarded.
  EXPECT_EQ(Ask(Post(99'999'999'999)).status, 413);
  EXPECT_EQ(
      Ask("POST / HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: 1001\r\n\r\n")
          .status,
      413);
}

TEST_F(Http1LimitsTest, ChunkedBodyAboveTheLimitGets413AndAnEndlessOneIsClosed) {
  StartServer({.body_bytes_max = 1000});
  handler_.EchoBodies();
  const std::string chunk = "3e8\r\n" + std::string(1000, 'c') + "\r\n";
  const std::string head = "POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n";
  EXPECT_EQ(Ask(head + chunk + "0\r\n\r\n").status, 200);
  EXPECT_EQ(Ask(head + chunk + "1\r\nc\r\n0\r\n\r\n").status, 413);
  TestSocket endless(port());
  ASSERT_TRUE(endless.Send(head));
  while (endless.Send(chunk)) {
  }
  EXPECT_TRUE(HasNoConnections());
}

TEST_F(Http1LimitsTest, HeaderAboveTheLimitGets431) {
  StartServer({.header_bytes_max = 4096});
  handler_.EchoBodies();
  const auto get = [this](std::size_t bytes) {
    return Ask("GET / HTTP/1.1\r\nHost: h\r\nX: " + std::string(bytes, 'x') + "\r\n\r\n").status;
  };
  EXPECT_EQ(get(4000), 200);
  EXPECT_EQ(get(4096), 431);
  EXPECT_EQ(get(std::size_t{100} * 1024), 431);
}

TEST_F(Http1LimitsTest, HeaderDeadlineAppliesToSlowClients) {
  StartServer({.header_deadline = kSoon});
  TestSocket client(port());
  ASSERT_TRUE(client.Send("GET / HTTP/1.1\r\nHost: h\r\nX-Slow: "));
  EXPECT_TRUE(IsClosedWhileSendingSlowly(client));
  TestSocket silent(port());
  EXPECT_TRUE(silent.IsClosedByPeer());
  EXPECT_TRUE(HasNoConnections());
}

TEST_F(Http1LimitsTest, HeaderDeadlineAppliesToASlowRequestLine) {
  StartServer({.header_deadline = kSoon});
  handler_.EchoBodies();
  TestSocket client(port());
  ASSERT_TRUE(client.Send("GET /"));
  EXPECT_TRUE(IsClosedWhileSendingSlowly(client));
  TestSocket second(port());
  ASSERT_TRUE(second.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  EXPECT_EQ(ReceiveReply(second).status, 200);
  ASSERT_TRUE(second.Send("GET /"));
  EXPECT_TRUE(IsClosedWhileSendingSlowly(second));
}

TEST_F(Http1LimitsTest, BodyDeadlineAppliesToSlowClients) {
  StartServer({.body_deadline = kSoon});
  TestSocket client(port());
  ASSERT_TRUE(client.Send(Post(1'000'000)));
  EXPECT_TRUE(IsClosedWhileSendingSlowly(client));
}

TEST_F(Http1LimitsTest, IdleConnectionIsClosed) {
  StartServer({.idle_deadline = kSoon});
  handler_.EchoBodies();
  TestSocket client(port());
  ASSERT_TRUE(client.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  EXPECT_EQ(ReceiveReply(client).status, 200);
  EXPECT_TRUE(client.IsClosedByPeer());
}

constexpr std::size_t kMoreThanTheKernelBuffers = std::size_t{16} * 1024 * 1024;

TEST_F(Http1LimitsTest, ClientThatDoesNotReadItsResponseIsClosed) {
  StartServer({.response_deadline = kSoon});
  std::atomic<int> handled = 0;
  handler_.set_function([&handled](const HttpRequest&, HttpResponder responder) {
    responder.Send(Text(std::string(kMoreThanTheKernelBuffers, 'a')));
    ++handled;
  });
  TestSocket client(port());
  ASSERT_TRUE(client.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  ASSERT_TRUE(WaitUntil([&] { return handled == 1; }));
  EXPECT_TRUE(HasNoConnections());
}

TEST_F(Http1LimitsTest, SlowHandlerHasNoDeadline) {
  StartServer({.header_deadline = kSoon, .body_deadline = kSoon, .idle_deadline = kSoon});
  TestSocket client(port());
  ASSERT_TRUE(client.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  auto held = handler_.Next();
  ASSERT_TRUE(held);
  // Twice every deadline: the connection would be closed if one of them applied.
  EXPECT_FALSE(client.IsReadable(std::chrono::milliseconds(2 * absl::ToInt64Milliseconds(kSoon))));
  held->responder.Send(Text("late"));
  EXPECT_EQ(ReceiveReply(client).body, "late");
}

TEST_F(Http1LimitsTest, ClientThatReadsNothingCostsOneResponse) {
  StartServer();
  std::atomic<int> handled = 0;
  handler_.set_function([&handled](const HttpRequest& request, HttpResponder responder) {
    if (request.path == "/small") return responder.Send(Text("small"));
    ++handled;
    responder.Send(Text(std::string(kMoreThanTheKernelBuffers, 'a')));
  });
  constexpr int kRequests = 3;
  TestSocket greedy(port());
  std::string requests;
  for (int i = 1; i < kRequests; ++i) requests += "GET / HTTP/1.1\r\nHost: h\r\n\r\n";
  ASSERT_TRUE(greedy.Send(requests + "GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"));
  ASSERT_TRUE(WaitUntil([&] { return handled == 1; }));
  // Rounds of the same event loop, in which a second request would be started.
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(Ask("GET /small HTTP/1.1\r\nHost: h\r\n\r\n").body, "small");
  }
  EXPECT_EQ(handled, 1);
  EXPECT_LT(server_.server().memory_bytes(), 2 * kMoreThanTheKernelBuffers);
  EXPECT_GT(greedy.ReceiveToEnd().size(), kRequests * kMoreThanTheKernelBuffers);
  EXPECT_EQ(handled, kRequests);
}

TEST_F(Http1LimitsTest, RequestsBeginWhileTheBudgetIsNotExceeded) {
  constexpr std::size_t kMemoryBytes = 4 * kMoreThanTheKernelBuffers;
  constexpr int kClients = 20;
  StartServer({}, kMemoryBytes);
  std::atomic<int> handled = 0;
  std::atomic<std::size_t> most = 0;
  handler_.set_function([&](const HttpRequest&, HttpResponder responder) {
    most = std::max<std::size_t>(most, server_.server().memory_bytes());
    responder.Send(Text(std::string(kMoreThanTheKernelBuffers, 'a')));
    ++handled;
  });
  std::vector<std::unique_ptr<TestSocket>> clients;
  clients.reserve(kClients);
  for (int i = 0; i < kClients; ++i) clients.push_back(std::make_unique<TestSocket>(port()));
  ASSERT_TRUE(WaitUntil([this] { return server_.server().connections() == kClients; }));
  for (const auto& client : clients) {
    ASSERT_TRUE(client->Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n"));
  }
  // A deadline for each response: with the thread sanitizer, one takes most of a second.
  for (int count = 1; count <= kClients; ++count) {
    ASSERT_TRUE(WaitUntil([&] { return handled >= count; }));
  }
  EXPECT_LE(most, kMemoryBytes);
}

// A handler that holds a large request keeps memory tight until it responds. Many connections lower
// the fair share, below which nobody has to wait.
class ShortOfMemoryTest : public Http1LimitsTest {
 protected:
  static constexpr std::size_t kKiB = 1024;
  static constexpr std::size_t kMemoryBytes = 4096 * kKiB;
  static constexpr std::size_t kConnections = 60;  // with 16 KiB each
  static constexpr std::size_t kFirstBodyBytes = 2800 * kKiB;
  static constexpr std::size_t kPartBytes = 100 * kKiB;

  void MakeMemoryTight(const HttpOptions& options) {
    StartServer(options, kMemoryBytes);
    idle_.reserve(kConnections);
    for (std::size_t i = 0; i < kConnections; ++i) {
      idle_.push_back(std::make_unique<TestSocket>(port()));
    }
    ASSERT_TRUE(WaitUntil([this] { return server_.server().connections() == kConnections; }));
    TestSocket first(port());
    ASSERT_TRUE(first.Send(Post(kFirstBodyBytes) + std::string(kFirstBodyBytes, 'a')));
    auto held = handler_.Next();
    ASSERT_TRUE(held);
    held_.emplace(*std::move(held));
    first.Reset();
  }

  std::optional<testing::TestHandler::Held> held_;
  std::vector<std::unique_ptr<TestSocket>> idle_;
};

TEST_F(ShortOfMemoryTest, LargerBodyWaitsUntilThereIsRoom) {
  MakeMemoryTight({});
  const std::string part(kPartBytes, 'b');
  TestSocket& reading = *idle_[0];
  TestSocket& waiting = *idle_[1];
  // The first large body is admitted, and never completes.
  ASSERT_TRUE(reading.Send(Post(2 * kPartBytes) + part));
  ASSERT_TRUE(waiting.Send(Post(2 * kPartBytes) + part));
  TestSocket& small_client = *idle_[2];
  ASSERT_TRUE(small_client.Send(Post(1000) + std::string(1000, 's')));
  auto small = handler_.Next();
  ASSERT_TRUE(small);
  EXPECT_EQ(small->request.body.size(), 1000U);
  small->responder.Send(Text("small"));
  EXPECT_EQ(ReceiveReply(small_client).body, "small");

  held_->responder.Send(Text("to nobody"));
  ASSERT_TRUE(waiting.Send(part));
  auto waited = handler_.Next();
  ASSERT_TRUE(waited);
  EXPECT_EQ(waited->request.body.size(), 2 * kPartBytes);
  waited->responder.Send(Text("done"));
  EXPECT_EQ(ReceiveReply(waiting).body, "done");
}

TEST_F(ShortOfMemoryTest, BodyThatTimesOutWaitingForMemoryGets503) {
  MakeMemoryTight({.body_deadline = absl::Milliseconds(500)});
  const std::string part(kPartBytes, 'b');
  TestSocket& reading = *idle_[0];
  TestSocket& waiting = *idle_[1];
  ASSERT_TRUE(reading.Send(Post(2 * kPartBytes) + part));
  ASSERT_TRUE(waiting.Send(Post(2 * kPartBytes) + part));
  // One of the two is the slow one, the other has waited.
  const std::string first = reading.ReceiveToEnd();
  const std::string second = waiting.ReceiveToEnd();
  const HttpReply reply = ParseReply(first.empty() ? second : first);
  EXPECT_EQ(first.empty(), !second.empty());
  EXPECT_EQ(reply.status, 503);
  EXPECT_THAT(reply.body, HasSubstr("UNAVAILABLE"));
}

}  // namespace
}  // namespace sluice::net::http1_limits_test
