// SPDX-License-Identifier: Apache-2.0
#include "net/connection.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <memory>
#include <string>
#include <utility>

#include "net/socket_address.h"
#include "net/testing/connection_host.h"
#include "net/testing/socket_client.h"

namespace sluice::net {
namespace {

using ::testing::HasSubstr;
using testing::SessionScript;
using testing::TestSocket;

constexpr Duration kShort = absl::Milliseconds(50);
constexpr std::size_t kMegabyte = 1'000'000;

// A client, and the connection that serves it.
class ConnectionTest : public ::testing::Test {
 protected:
  ConnectionTest() : client_(static_cast<std::uint16_t>(listening_.port)) {}

  void Serve(const KeepAlive& keep_alive = {}) {
    host_.Add(std::make_unique<SocketStream>(testing::Accept(listening_)), script_, keep_alive);
  }
  // Waits until the connection has ended, and returns why.
  std::string Error() {
    EXPECT_TRUE(host_.WaitUntil([this] { return script_->has_ended; }));
    return std::string(Message(script_->error));
  }
  bool HasReceived(std::size_t bytes) {
    return host_.WaitUntil([&] { return script_->received.size() >= bytes; });
  }

  const testing::Listening listening_ = testing::ListenOnLoopback();
  TestSocket client_;
  const std::shared_ptr<SessionScript> script_ = std::make_shared<SessionScript>();
  testing::ConnectionHost host_;
};

TEST_F(ConnectionTest, AFinishedSessionIsFlushed) {
  Serve();
  ASSERT_TRUE(client_.Send("hello"));
  ASSERT_TRUE(HasReceived(5));
  const std::string response(20 * kMegabyte, 'x');
  host_.Run([&] {
    script_->is_finished = true;
    script_->act(response);
  });
  // The server reads only part of it; the response still arrives.
  ASSERT_TRUE(client_.Send("more that nobody wants"));
  EXPECT_EQ(client_.ReceiveToEnd(), response);
  client_.FinishSending();
  EXPECT_EQ(Error(), "");
  EXPECT_EQ(host_.budget().used(), 0u);
}

TEST_F(ConnectionTest, LingeringHasATimeout) {
  Serve();
  host_.Run([&] { script_->is_finished = true; });
  ASSERT_TRUE(client_.Send("x"));
  EXPECT_TRUE(client_.IsClosedByPeer());
  EXPECT_EQ(Error(), "");
}

TEST_F(ConnectionTest, ASessionMustBeginInTime) {
  script_->has_begun = false;
  Serve({.handshake_max = kShort});
  EXPECT_EQ(Error(), "the connection was not established within 50ms");
}

TEST_F(ConnectionTest, ASilentPeerIsPingedAndThenClosed) {
  Serve({.handshake_max = kShort, .ping_after = kShort, .ping_timeout = kShort});
  EXPECT_EQ(Error(), "keepalive timeout: the peer was inactive for 100ms");
  EXPECT_EQ(script_->pings, 1);
}

TEST_F(ConnectionTest, APeerThatAcknowledgesPingsStaysConnected) {
  script_->ping = "?";
  Serve({.handshake_max = kShort, .ping_after = kShort});
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(client_.Receive(), "?");
    ASSERT_TRUE(client_.Send("!"));
  }
  EXPECT_TRUE(HasReceived(3));
  host_.Run([this] { EXPECT_FALSE(script_->has_ended); });
}

TEST_F(ConnectionTest, ASessionWithDeadlinesOfItsOwnIsNotPinged) {
  script_->has_own_deadlines = true;
  Serve({.handshake_max = kShort, .ping_after = kShort, .ping_timeout = kShort});
  // Another connection on the same loop shows that the time has passed.
  TestSocket other(static_cast<std::uint16_t>(listening_.port));
  const auto silent = std::make_shared<SessionScript>();
  host_.Add(std::make_unique<SocketStream>(testing::Accept(listening_)), silent,
            {.handshake_max = kShort, .ping_after = kShort, .ping_timeout = kShort});
  ASSERT_TRUE(host_.WaitUntil([&] { return silent->has_ended; }));
  host_.Run([this] {
    EXPECT_FALSE(script_->has_ended);
    EXPECT_EQ(script_->pings, 0);
  });
}

TEST_F(ConnectionTest, APeerThatSendsButNeverReadsIsClosed) {
  Serve({.handshake_max = kShort, .ping_after = kShort, .ping_timeout = kShort});
  host_.Run([this] { script_->act(std::string(40 * kMegabyte, 'x')); });
  while (client_.Send("still here")) {
  }
  EXPECT_THAT(Error(), HasSubstr("keepalive timeout"));
}

TEST_F(ConnectionTest, ASlowReaderStaysConnected) {
  Serve({.handshake_max = kShort, .ping_after = kShort, .ping_timeout = absl::Seconds(2)});
  host_.Run([this] { script_->act(std::string(40 * kMegabyte, 'x')); });
  ASSERT_TRUE(host_.WaitUntil([this] { return script_->pings == 1; }));
  // Enough for the client's kernel to open its window, and far less than ours waits for.
  for (std::size_t taken = 0; taken < 2 * kMegabyte;) taken += client_.Receive().size();
  EXPECT_TRUE(host_.WaitUntil([this] { return script_->pings == 2 || script_->has_ended; }));
  host_.Run([this] { EXPECT_FALSE(script_->has_ended); });
}

TEST_F(ConnectionTest, AHalfClosedPeerGetsItsResponse) {
  script_->stays_after_end = true;
  Serve();
  ASSERT_TRUE(client_.Send("question"));
  client_.FinishSending();
  ASSERT_TRUE(host_.WaitUntil([this] { return script_->has_peer_ended; }));
  host_.Run([this] {
    EXPECT_EQ(script_->received, "question");
    script_->is_finished = true;
    script_->act("response");
  });
  EXPECT_EQ(client_.ReceiveToEnd(), "response");
  EXPECT_EQ(Error(), "");
}

TEST_F(ConnectionTest, AResetIsNoticedWhileNothingIsRead) {
  script_->wants_input = false;
  Serve();
  ASSERT_TRUE(client_.Send("x"));
  ASSERT_TRUE(host_.WaitUntil([this] { return script_->act != nullptr; }));
  client_.Reset();
  EXPECT_EQ(Error(), "the peer has reset the connection");
}

TEST_F(ConnectionTest, AnEarlyRejectionIsRead) {
  Serve();
  host_.Run([this] { script_->act(std::string(40 * kMegabyte, 'x')); });
  ASSERT_TRUE(client_.IsReadable(testing::kTestTimeout));
  ASSERT_TRUE(client_.Send("413"));
  client_ = TestSocket::Unconnected();  // closes with unread input
  EXPECT_NE(Error(), "");
  EXPECT_EQ(script_->received, "413");
}

TEST_F(ConnectionTest, APausedSessionAppliesBackpressure) {
  script_->wants_input = false;
  Serve();
  ASSERT_EQ(::fcntl(client_.fd(), F_SETFL, O_NONBLOCK), 0);
  const std::string part(kMegabyte, 'x');
  std::size_t sent = 0;
  for (ssize_t count = 0; count >= 0; sent += static_cast<std::size_t>(count)) {
    count = ::send(client_.fd(), part.data(), part.size(), MSG_NOSIGNAL);
    if (count < 0) break;
  }
  host_.Run([this] {
    EXPECT_EQ(script_->received, "");
    script_->wants_input = true;
    script_->act("go on");
  });
  EXPECT_EQ(client_.Receive(), "go on");
  EXPECT_TRUE(HasReceived(sent));
}

TEST_F(ConnectionTest, MemoryIsCountedAndAnExcessIsReported) {
  Serve();
  host_.Run([this] { script_->act(std::string(40 * kMegabyte, 'x')); });
  EXPECT_TRUE(host_.WaitUntil([this] { return host_.budget().used() > 20 * kMegabyte; }));
  host_.Run([this] {
    EXPECT_EQ(host_.exceeded(), 0);
    script_->act(std::string(40 * kMegabyte, 'x'));
  });
  EXPECT_TRUE(host_.WaitUntil([this] { return host_.exceeded() > 0; }));
  client_.Reset();
  EXPECT_NE(Error(), "");
  EXPECT_EQ(host_.budget().used(), 0u);
}

TEST(Connection, ARefusedConnectNamesTheCause) {
  testing::ConnectionHost host;
  // Bound, so that nobody else takes the port, and not listening.
  const UniqueFd bound(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const SocketAddress any_port = *SocketAddress::Parse("127.0.0.1:0");
  ASSERT_EQ(::bind(bound.get(), any_port.get(), any_port.length()), 0);
  const SocketAddress address = *BoundAddress(bound.get());
  UniqueFd client(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  ASSERT_EQ(::connect(client.get(), address.get(), address.length()), -1);  // not yet, or refused
  const auto script = std::make_shared<SessionScript>();
  host.Add(std::make_unique<SocketStream>(std::move(client)), script);
  ASSERT_TRUE(host.WaitUntil([&] { return script->has_ended; }));
  EXPECT_EQ(Message(script->error), "Connection refused");
}

}  // namespace
}  // namespace sluice::net
