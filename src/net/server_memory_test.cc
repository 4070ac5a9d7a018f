// SPDX-License-Identifier: Apache-2.0
// Clients that make the server hold as much as they can: calls without a message, responses that
// nobody reads, messages that decompress to a thousand times their size. The budget must hold, the
// process must not grow by much more than the budget, and other clients must be served meanwhile.

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/testing/compress.h"
#include "base/testing/rounds.h"
#include "env/sleep.h"
#include "net/server.h"
#include "net/testing/framed.h"
#include "net/testing/raw_client.h"
#include "net/testing/socket_client.h"
#include "net/testing/test_server.h"

namespace sluice::net {
namespace {

using testing::Frame;
using testing::Framed;
using testing::RawClient;
using testing::RawResponse;
using testing::TestCall;
using testing::TestServer;
using testing::WaitUntil;

constexpr std::size_t kMiB = std::size_t{1} << 20;
constexpr std::size_t kBudget = 32 * kMiB;
constexpr std::size_t kLargeResponseBytes = 2 * kMiB;
// Each thread may respond to a few calls before the largest connections are closed.
constexpr std::size_t kSlack = 4 * kLargeResponseBytes;

std::size_t ResidentBytes() {
  std::ifstream file("/proc/self/statm");
  std::size_t all_pages = 0;
  std::size_t resident_pages = 0;
  file >> all_pages >> resident_pages;
  return resident_pages * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
}

class ServerMemoryTest : public ::testing::Test {
 protected:
  ~ServerMemoryTest() override { EndWatch(); }

  void Start() {
    ServerOptions options;
    options.threads = 2;
    options.memory_bytes_max = kBudget;
    server_.Start(options);
    resident_before_ = ResidentBytes();
    watcher_ = std::thread([this] {
      while (!is_cancelled_) {
        held_max_ = std::max(held_max_, server_.server().memory_bytes());
        resident_max_ = std::max(resident_max_, ResidentBytes());
        env::SleepFor(absl::Milliseconds(1));
      }
    });
  }

  // A well-behaved client, which must still be served.
  void ExpectServed() {
    RawClient client(server_.port());
    client.Begin();
    client.Open(1, "/test/Echo");
    client.Data(1, Framed("hello"), true);
    const RawResponse response = client.ReadResponse(1);
    EXPECT_EQ(response.data, Framed("hello"));
  }

  // `own_bytes`: what the test itself holds.
  void ExpectBounded(std::size_t own_bytes = 0) {
    EndWatch();
    EXPECT_LE(held_max_, kBudget + kSlack);
    if (kIsSanitized) return;  // sanitizers keep freed memory
    // Allocators keep some freed memory, and have an overhead for small blocks.
    EXPECT_LE(resident_max_ - resident_before_, 2 * kBudget + kSlack + own_bytes);
  }

  TestServer server_;

 private:
  void EndWatch() {
    is_cancelled_ = true;
    if (watcher_.joinable()) watcher_.join();
  }

  std::atomic<bool> is_cancelled_ = false;
  std::thread watcher_;
  std::size_t held_max_ = 0;
  std::size_t resident_before_ = 0;
  std::size_t resident_max_ = 0;
};

// Reads nothing, but notices when the server has closed the connection.
bool IsClosed(const RawClient& client) {
  pollfd waiting{client.fd(), POLLRDHUP, 0};
  return ::poll(&waiting, 1, 0) == 1;
}

TEST_F(ServerMemoryTest, CallsWithoutAMessageAreRefusedBeforeMemoryRunsOut) {
  constexpr int kClients = kIsSanitized ? 5 : 20;
  constexpr int kCalls = 10'000;
  Start();
  std::vector<std::unique_ptr<RawClient>> clients;
  for (int i = 0; i < kClients; ++i) {
    clients.push_back(std::make_unique<RawClient>(server_.port()));
    clients.back()->Begin();
    for (std::int32_t call = 0; call < kCalls; ++call) {
      clients.back()->Open(2 * call + 1, "/test/Echo");
    }
    ExpectServed();
  }
  ExpectBounded();
}

TEST_F(ServerMemoryTest, ClientsThatDoNotReadLargeResponsesAreClosed) {
  constexpr int kClients = kIsSanitized ? 40 : 100;
  server_.Add("/test/Much",
              [](TestCall& call) { call.Reply(std::string(kLargeResponseBytes, 'x')); });
  Start();
  std::vector<std::unique_ptr<RawClient>> clients;
  for (int i = 0; i < kClients; ++i) {
    clients.push_back(std::make_unique<RawClient>(server_.port()));
    clients.back()->Begin();
    for (std::int32_t call = 0; call < 3; ++call) {
      clients.back()->Open(2 * call + 1, "/test/Much");
      clients.back()->Data(2 * call + 1, Framed(""), true);
    }
    if (i % 10 == 0) ExpectServed();
  }
  ExpectServed();
  // The budget has room for the responses of a few.
  EXPECT_TRUE(WaitUntil([&clients] {
    return std::count_if(clients.begin(), clients.end(),
                         [](const auto& client) { return IsClosed(*client); }) > kClients / 2;
  }));
  ExpectBounded();
}

// Sends endlessly, as fast as flow control allows.
class EndlessHandler final : public GrpcHandler {
 public:
  explicit EndlessHandler(GrpcCall* call) : call_(call) {}
  void OnMessage(std::string_view /*message*/) override {}
  void OnHalfClose() override { OnDrained(); }
  void OnDrained() override {
    while (call_->queued_bytes() < Http2Stream::kQueueHighBytes) {
      call_->Send(ToGrpcPayload(std::string(100'000, 'x')));
    }
  }
  void OnCancel() override { delete this; }

 private:
  GrpcCall* const call_;
};

class EndlessMethod final : public GrpcMethod {
 public:
  GrpcHandler* Begin(GrpcCall* call) override { return new EndlessHandler(call); }
};

TEST_F(ServerMemoryTest, StreamsThatNobodyReadsHoldNoMoreThanTheirQueues) {
  constexpr std::int32_t kStreams = 300;
  server_.Add("/test/Endless", std::make_unique<EndlessMethod>());
  Start();
  std::vector<std::unique_ptr<RawClient>> clients;
  for (std::int32_t i = 0; i < kStreams; ++i) {
    clients.push_back(std::make_unique<RawClient>(server_.port()));
    clients.back()->Begin();
    clients.back()->Open(1, "/test/Endless");
    clients.back()->Data(1, "", true);
    if (i % 30 == 0) ExpectServed();
  }
  ExpectServed();
  ExpectBounded();
}

// Sends a call's message as the server opens the window of its stream.
void SendInWindow(RawClient* client, std::int32_t stream, std::string_view bytes) {
  while (!bytes.empty()) {
    const std::optional<Frame> update = client->Read();
    if (!update || update->type == NGHTTP2_HEADERS) return;  // it was refused
    if (update->type != NGHTTP2_WINDOW_UPDATE || update->stream != stream) continue;
    std::size_t room = 0;
    for (const char byte : update->payload) room = room << 8U | static_cast<unsigned char>(byte);
    const std::string_view part = bytes.substr(0, room);
    bytes.remove_prefix(part.size());
    client->Data(stream, part, bytes.empty());
  }
}

// Windows that were opened before memory became tight can still be used, so calls may be refused. A
// retry succeeds.
TEST_F(ServerMemoryTest, LargeMessagesThatComeAtOnceAreReceivedOrRefused) {
  constexpr std::size_t kCalls = 27;  // memory is short before one message is complete
  const std::string message = Framed(std::string(2 * kMiB, 'x'));
  const std::string received = Framed(std::to_string(2 * kMiB));
  const auto begin = [&](RawClient* client) {
    client->Begin();
    client->Open(1, "/test/Size");
    client->Data(1, std::string_view(message).substr(0, kMiB), false);
  };
  const auto finish = [&](RawClient* client) {
    SendInWindow(client, 1, std::string_view(message).substr(kMiB));
    return client->ReadResponse(1);
  };
  server_.Add("/test/Size",
              [](TestCall& call) { call.Reply(std::to_string(call.request().size())); });
  Start();
  std::vector<std::unique_ptr<RawClient>> clients;
  for (std::size_t i = 0; i < kCalls; ++i) {
    clients.push_back(std::make_unique<RawClient>(server_.port()));
    begin(clients.back().get());
  }
  ExpectServed();
  std::vector<std::thread> senders;
  for (const auto& client : clients) {
    senders.emplace_back([&] {
      const RawResponse response = finish(client.get());
      const bool is_refused = response.data.empty();
      EXPECT_TRUE(is_refused || response.data == received);
    });
  }
  for (std::thread& sender : senders) sender.join();
  RawClient again(server_.port());
  begin(&again);
  EXPECT_EQ(finish(&again).data, received);
  ExpectBounded();
}

TEST_F(ServerMemoryTest, HighlyCompressedMessagesAreRefusedWhenMemoryIsTight) {
  constexpr int kClients = 50;
  std::atomic<int> held = 0;
  std::vector<TestCall*> calls(kClients);
  server_.Add("/test/Hold",
              [&](TestCall& call) { calls[static_cast<std::size_t>(held++)] = &call; });
  Start();
  std::string bomb = Framed(Gzip(std::string(6 * kMiB, '\0')));
  bomb[0] = 1;  // compressed
  int refused = 0;
  std::vector<std::unique_ptr<RawClient>> clients;
  for (int i = 0; i < kClients; ++i) {
    clients.push_back(std::make_unique<RawClient>(server_.port()));
    RawClient& client = *clients.back();
    client.Begin();
    const int held_before = held;
    client.Open(1, "/test/Hold", {{"grpc-encoding", "gzip"}});
    client.Data(1, bomb, true);
    client.Open(3, "/test/Echo");
    client.Data(3, Framed(""), true);
    client.ReadResponse(3);  // whatever it is, the first call has been decided before
    if (held == held_before) ++refused;
  }
  ExpectServed();
  EXPECT_GT(held, 1);
  EXPECT_GT(refused, kClients / 2);
  ExpectBounded();
  for (int i = 0; i < held; ++i) calls[static_cast<std::size_t>(i)]->Reply("");
}

}  // namespace
}  // namespace sluice::net
