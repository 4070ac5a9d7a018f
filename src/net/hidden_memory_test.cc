// SPDX-License-Identifier: Apache-2.0

// Memory that a peer can make a connection hold inside libraries and spare buffer capacity. The
// tests compare the growth of the heap with what the budget has counted.

#include <gtest/gtest.h>
#include <malloc.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/output.h"
#include "net/server.h"
#include "net/testing/channel_client.h"
#include "net/testing/framed.h"
#include "net/testing/http_handler.h"
#include "net/testing/loopback.h"
#include "net/testing/raw_client.h"
#include "net/testing/raw_server.h"
#include "net/testing/socket_client.h"
#include "net/testing/test_issuer.h"
#include "net/testing/test_server.h"
#include "net/tls_context.h"
#include "net/tls_server_context.h"

namespace sluice::net::hidden_memory_test {
namespace {

using testing::Framed;
using testing::RawClient;
using testing::WaitUntil;

constexpr std::size_t kMebibyte = std::size_t{1} << 20;

std::size_t HeapBytes() {
  const struct mallinfo2 heap = ::mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

std::string BigEndian(std::size_t number, int bytes) {
  std::string text;
  for (int i = bytes - 1; i >= 0; --i) text += static_cast<char>(number >> (8 * i) & 255U);
  return text;
}

std::string FrameBytes(std::uint8_t type, std::uint8_t flags, std::size_t stream,
                       const std::string& payload) {
  return BigEndian(payload.size(), 3) + BigEndian(type, 1) + BigEndian(flags, 1) +
         BigEndian(stream, 4) + payload;
}

// Reads nothing, but notices when the peer has closed the connection.
bool HasHungUp(int fd) {
  pollfd waiting{fd, POLLRDHUP, 0};
  return ::poll(&waiting, 1, 0) == 1;
}

// The frames that a connection may queue, and those that fit into the kernel's buffers on the way
// in and out, are far fewer.
constexpr std::size_t kFloodFramesMax = 5'000'000;

class HiddenMemoryTest : public ::testing::Test {
 protected:
  void Start(const ServerOptions& options = {}) {
    server_.Start(options, &handler_);
    heap_before_ = HeapBytes();
  }

  // Returns when the server has processed and accounted for all that the client has sent.
  static void Sync(RawClient& client) {
    for (int i = 0; i < 2; ++i) {
      client.WriteFrame(NGHTTP2_PING, NGHTTP2_FLAG_NONE, 0, "12345678");
      ASSERT_TRUE(client.ReadUntil(NGHTTP2_PING));
    }
  }

  // The server can send only so many bytes of each response.
  static void BeginWithStreamWindow(RawClient& client, std::size_t bytes) {
    client.Begin();
    client.WriteFrame(NGHTTP2_SETTINGS, NGHTTP2_FLAG_NONE, 0,
                      BigEndian(NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 2) + BigEndian(bytes, 4));
  }

  std::size_t Counted() { return server_.server().memory_bytes(); }
  std::size_t Growth() const {
    const std::size_t heap = HeapBytes();
    return heap - std::min(heap, heap_before_);
  }
  void ExpectAllCounted() { EXPECT_LE(Growth(), Counted() + Counted() / 4 + kMebibyte); }

  testing::TestHandler handler_;
  testing::TestServer server_;  // stops before the handler is destroyed
  std::size_t heap_before_ = 0;
};

TEST_F(HiddenMemoryTest, AClientThatProvokesResetsAndReadsNothingIsDisconnected) {
  ServerOptions options;
  options.http2.streams_max = 1;
  options.keep_alive.handshake_max = absl::InfiniteDuration();
  options.keep_alive.ping_after = absl::InfiniteDuration();
  Start(options);
  RawClient client(server_.port());
  client.Write(NGHTTP2_CLIENT_MAGIC);
  client.WriteFrame(NGHTTP2_SETTINGS, NGHTTP2_FLAG_NONE, 0, "");  // and no acknowledgement
  client.Open(1, "/test/Echo");
  std::size_t frames = 1;
  while (frames < kFloodFramesMax && !HasHungUp(client.fd())) {
    std::string batch;
    for (int i = 0; i < 1000; ++i) {
      batch += FrameBytes(NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, 2 * frames++ + 1, "\x83");
    }
    client.Write(batch);
  }
  EXPECT_LT(frames, kFloodFramesMax);
  EXPECT_TRUE(WaitUntil([this] { return server_.server().connections() == 0; }));
}

TEST_F(HiddenMemoryTest, QueuedHeadersAreCounted) {
  constexpr int kCalls = 2000;
  Start();
  RawClient client(server_.port());
  client.Begin();
  // Each error repeats the path. The client reads none of them.
  for (int i = 0; i < kCalls; ++i) client.Open(2 * i + 1, "/" + std::string(15'000, '~'));
  EXPECT_TRUE(WaitUntil([this] { return Counted() > 15 * kMebibyte; })) << Counted();
}

TEST_F(HiddenMemoryTest, HeadersOfRequestsThatWaitForTheirBodyAreCounted) {
  Start();
  RawClient client(server_.port());
  client.Begin();
  for (int i = 0; i < 500; ++i) {
    client.Open(2 * i + 1, "/", {{"content-type", "text/plain"}, {"a", std::string(15'000, 'a')}});
  }
  Sync(client);
  ExpectAllCounted();
}

TEST_F(HiddenMemoryTest, CompressedHeadersOfOneReadStayWithinTheBudget) {
  ServerOptions options;
  options.memory_bytes_max = 8 * kMebibyte;
  Start(options);
  RawClient client(server_.port());
  client.Begin();
  // POST, http, / and an authority; then a field of 3,000 bytes that enters the table of HPACK.
  const std::string request = "\x83\x86\x84\x01\x01h";
  const std::string field = "\x40\x01x\x7f\xb9\x16" + std::string(3000, 'v');
  std::string frames = FrameBytes(NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, 1, request + field);
  for (std::size_t i = 1; i < 3000; ++i) {
    frames += FrameBytes(NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, 2 * i + 1,
                         request + "\xbe\xbe\xbe\xbe\xbe");
  }
  client.Write(frames);
  const std::optional<testing::Frame> reset = client.ReadUntil(NGHTTP2_RST_STREAM);
  ASSERT_TRUE(reset) << "the connection has exceeded the budget";
  EXPECT_EQ(reset->ErrorCode(), static_cast<std::uint32_t>(NGHTTP2_REFUSED_STREAM));
  EXPECT_LE(Growth(), 2 * options.memory_bytes_max);
}

TEST_F(HiddenMemoryTest, TheBodyOfARefusedRequestIsFreed) {
  ServerOptions options;
  options.http.body_bytes_max = kMebibyte / 2;
  Start(options);
  RawClient client(server_.port());
  BeginWithStreamWindow(client, 0);
  for (int i = 0; i < 20; ++i) {
    client.Open(2 * i + 1, "/", {{"content-type", "text/plain"}});
    client.Data(2 * i + 1, std::string(kMebibyte / 2 + 1, 'b'), false);
    Sync(client);
  }
  ExpectAllCounted();
}

TEST_F(HiddenMemoryTest, TheBufferOfAMessageIsFreedOnceItIsParsed) {
  Start();
  RawClient client(server_.port());
  client.Begin();
  for (int i = 0; i < 20; ++i) {
    client.Open(2 * i + 1, "/test/Echo");
    client.Data(2 * i + 1, Framed(std::string(kMebibyte / 2, 'm')), false);
    Sync(client);
  }
  ExpectAllCounted();
}

TEST_F(HiddenMemoryTest, AnAnnouncedMessageReservesNoMemory) {
  Start();
  RawClient client(server_.port());
  client.Begin();
  for (int i = 0; i < 1000; ++i) {
    client.Open(2 * i + 1, "/test/Echo");
    client.Data(2 * i + 1, BigEndian(kMebibyte, 5) + "twenty bytes of many", false);
  }
  Sync(client);
  ExpectAllCounted();
}

TEST_F(HiddenMemoryTest, AResponseIsCountedInFullUntilItsLastByteIsSent) {
  constexpr std::size_t kResponseBytes = kMebibyte / 4;
  constexpr int kCalls = 20;
  server_.Add("/test/Much",
              [](testing::TestCall& call) { call.Reply(std::string(kResponseBytes, 'r')); });
  Start();
  RawClient client(server_.port());
  BeginWithStreamWindow(client, kResponseBytes);  // all but the size of the prefix
  client.WriteFrame(NGHTTP2_WINDOW_UPDATE, NGHTTP2_FLAG_NONE, 0, BigEndian(100 * kMebibyte, 4));
  for (int i = 0; i < kCalls; ++i) {
    client.Open(2 * i + 1, "/test/Much");
    client.Data(2 * i + 1, Framed(""), true);
  }
  for (std::size_t received = 0; received < kCalls * kResponseBytes;) {
    const std::optional<testing::Frame> frame = client.ReadUntil(NGHTTP2_DATA);
    ASSERT_TRUE(frame);
    received += frame->payload.size();
  }
  Sync(client);
  ExpectAllCounted();
}

TEST_F(HiddenMemoryTest, NamesOfAuthoritiesInAClientHelloAreCounted) {
  const testing::TestIdentity identity = testing::TestIssuer().Issue();
  auto tls = TlsServerContext::Make(identity.certificate_pem, identity.key_pem);
  ASSERT_TRUE(tls.ok()) << tls.status();
  server_.Encrypt(*tls);
  Start();
  const SslContextPtr context(SSL_CTX_new(TLS_client_method()));
  std::vector<UniqueFd> sockets;
  for (int i = 0; i < 4; ++i) {
    sockets.push_back(testing::ConnectToLoopback(server_.port()));
    const SslPtr ssl = MakeSsl(context.get());
    STACK_OF(X509_NAME)* const names = sk_X509_NAME_new_null();
    for (int name = 0; name < 15'000; ++name) sk_X509_NAME_push(names, X509_NAME_new());
    SSL_set0_CA_list(ssl.get(), names);
    SSL_set_fd(ssl.get(), sockets.back().get());
    ASSERT_EQ(SSL_connect(ssl.get()), 1);
  }
  ASSERT_TRUE(WaitUntil([this] { return server_.server().http1_total() == 4; }));
  ExpectAllCounted();
}

TEST_F(HiddenMemoryTest, AnOutputThatIsNeverEmptyFreesWhatWasSent) {
  Start();
  const std::string bytes(1000, 'o');
  Output output;
  output.Add("rest");
  for (int i = 0; i < 10'000; ++i) {
    output.Add(bytes);
    output.Drop(bytes.size());
  }
  EXPECT_LT(Growth(), kMebibyte);
}

TEST_F(HiddenMemoryTest, AnEmptyOutputKeepsNoLargeBuffer) {
  Start();
  std::vector<Output> outputs(100);
  for (Output& output : outputs) {
    output.Add(std::string(Output::kHighBytes, 'o'));
    output.Drop(output.size());
  }
  EXPECT_LT(Growth(), kMebibyte);
}

// Until it has acknowledged our settings a server may push, and each promise provokes a reset.
TEST(HiddenClientMemory, AServerThatProvokesResetsAndReadsNothingIsDisconnected) {
  std::atomic<bool> is_disconnected = false;
  std::size_t frames = 0;
  {
    const testing::RawServer server([&](testing::RawConnection& connection) {
      connection.WriteFrame(NGHTTP2_SETTINGS, NGHTTP2_FLAG_NONE, 0, "");
      std::string received;
      while (received.find("request") == std::string::npos) {
        const std::string more = connection.ReadSome();
        if (more.empty()) return;
        received += more;
      }
      while (frames < kFloodFramesMax && !is_disconnected) {
        std::string batch;
        for (int i = 0; i < 1000; ++i) {
          batch += FrameBytes(NGHTTP2_PUSH_PROMISE, NGHTTP2_FLAG_END_HEADERS, 1,
                              BigEndian(2 * ++frames, 4) + "\x82");
        }
        connection.Write(batch);
      }
      while (!is_disconnected && !connection.ReadSome().empty()) {
      }
    });
    GrpcChannelOptions options;
    options.connect_timeout = absl::Minutes(5);
    testing::ChannelClient client(server.port(), options);
    const testing::Outcome outcome = client.Call("/test/Get", "request", absl::Minutes(1));
    is_disconnected = true;
    EXPECT_EQ(outcome.status.code, absl::StatusCode::kUnavailable) << outcome.status.message;
  }
  EXPECT_GT(frames, 0U);
}

}  // namespace
}  // namespace sluice::net::hidden_memory_test
