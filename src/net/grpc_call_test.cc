// SPDX-License-Identifier: Apache-2.0

// Requests that no library would send, and the exact bytes of the responses.

#include "net/grpc_call.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "base/testing/compress.h"
#include "net/testing/framed.h"
#include "net/testing/raw_client.h"
#include "net/testing/test_server.h"

namespace sluice::net {
namespace {

using testing::Frame;
using testing::Framed;
using testing::RawClient;
using testing::RawResponse;
using testing::TestCall;
using testing::TestServer;

class GrpcCallTest : public ::testing::Test {
 protected:
  void Start(const ServerOptions& options = {}) {
    server_.Start(options);
    client_ = std::make_unique<RawClient>(server_.port());
    client_->Begin();
  }

  // The response to a request with this body.
  RawResponse Ask(std::string_view body, const RawClient::Fields& fields = {}) {
    client_->Open(next_, "/test/Echo", fields);
    client_->Data(next_, body, true);
    next_ += 2;
    return client_->ReadResponse(next_ - 2);
  }

  void ExpectAlive() { EXPECT_EQ(Ask(Framed("alive")).data, Framed("alive")); }

  TestServer server_;
  std::unique_ptr<RawClient> client_;
  std::int32_t next_ = 1;
};

TEST_F(GrpcCallTest, AResponseHasHeadersMessageAndTrailers) {
  Start();
  const RawResponse response = Ask(Framed("text"));
  EXPECT_EQ(response.data, Framed("text"));
  EXPECT_TRUE(response.is_ended);
  const std::map<std::string, std::string> fields{
      {":status", "200"}, {"content-type", "application/grpc"}, {"grpc-status", "0"}};
  EXPECT_EQ(response.fields, fields);
}

TEST_F(GrpcCallTest, MalformedBodiesAreRefused) {
  Start();
  const auto status = [this](std::string_view body) { return Ask(body).fields["grpc-status"]; };
  EXPECT_EQ(status(""), "12");                           // no request
  EXPECT_EQ(status(Framed("a") + Framed("b")), "12");    // two
  EXPECT_EQ(status(Framed("text").substr(0, 7)), "13");  // truncated
  EXPECT_EQ(status(std::string("\7\0\0\0\1x", 6)), "13");
  EXPECT_EQ(status(std::string("\1\0\0\0\1x", 6)), "12");  // compressed, without grpc-encoding
  ExpectAlive();
}

TEST_F(GrpcCallTest, RequestsOfOtherProtocolsGetAStatusOfHttp) {
  Start();
  EXPECT_EQ(Ask("{}", {{"content-type", "application/json"}}).fields[":status"], "415");
  EXPECT_EQ(Ask("", {{":method", "PUT"}}).fields[":status"], "405");
  ExpectAlive();
}

TEST_F(GrpcCallTest, AnInvalidTimeoutIsNamed) {
  Start();
  RawResponse response = Ask(Framed(""), {{"grpc-timeout", "soon"}});
  EXPECT_EQ(response.fields["grpc-status"], "13");
  EXPECT_EQ(response.fields["grpc-message"], "invalid grpc-timeout: soon");
  EXPECT_EQ(Ask(Framed(""), {{"grpc-timeout", "99999999H"}}).fields["grpc-status"], "0");
}

TEST_F(GrpcCallTest, AMessageAboveTheLimitIsRefusedByItsPrefix) {
  ServerOptions options;
  options.message_bytes_max = 1000;
  Start(options);
  EXPECT_EQ(Ask(Framed(std::string(1000, 'x'))).fields["grpc-status"], "0");
  const auto begin = std::chrono::steady_clock::now();
  client_->Open(101, "/test/Echo");
  client_->Data(101, Framed(std::string(1001, 'x')).substr(0, 5), false);
  RawResponse response = client_->ReadResponse(101);
  EXPECT_EQ(response.fields["grpc-status"], "8");
  EXPECT_EQ(response.fields["grpc-message"],
            "the message has 1001 bytes; at most 1000 are allowed");
  // A client that does not close the stream is told to stop sending, but not at once.
  const std::optional<Frame> reset = client_->ReadUntil(NGHTTP2_RST_STREAM);
  ASSERT_TRUE(reset);
  EXPECT_GE(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds(900));
  EXPECT_EQ(reset->stream, 101);
  EXPECT_EQ(reset->ErrorCode(), static_cast<std::uint32_t>(NGHTTP2_NO_ERROR));
}

TEST_F(GrpcCallTest, HeadersAboveTheLimitResetTheCallAlone) {
  Start();
  EXPECT_EQ(Ask("", {{"x-large", std::string(15'000, 'x')}}).fields["grpc-status"], "12");
  EXPECT_TRUE(Ask("", {{"x-large", std::string(16'200, 'x')}}).reset);
  ExpectAlive();
}

TEST_F(GrpcCallTest, APeerThatDoesNotSpeakHttp2IsClosed) {
  Start();
  RawClient other(server_.port());
  other.Write("GET / HTTP/1.1\r\nHost: test\r\n\r\n");
  EXPECT_FALSE(other.ReadUntil(NGHTTP2_GOAWAY));
  ExpectAlive();
}

TEST_F(GrpcCallTest, ABrokenFrameEndsTheConnectionWithItsReason) {
  Start();
  client_->WriteFrame(NGHTTP2_DATA, 0, 0, "data of no stream");
  const std::optional<Frame> goaway = client_->ReadUntil(NGHTTP2_GOAWAY);
  ASSERT_TRUE(goaway);
  EXPECT_EQ(goaway->ErrorCode(), static_cast<std::uint32_t>(NGHTTP2_PROTOCOL_ERROR));
  EXPECT_FALSE(client_->Read());
}

TEST_F(GrpcCallTest, DataForAClosedStreamHarmsNothing) {
  Start();
  ExpectAlive();
  // More than the connection's window, which must also be replenished for discarded bytes.
  for (int i = 0; i < 400; ++i) client_->Data(1, std::string(16'000, 'x'), false);
  ExpectAlive();
}

TEST_F(GrpcCallTest, EachOfTheCallsInOnePacketGetsItsResponse) {
  Start();
  for (std::int32_t i = 0; i < 100; ++i) {
    client_->Open(2 * i + 1, "/test/Echo");
    client_->Data(2 * i + 1, Framed(std::to_string(i)), true);
  }
  std::map<std::int32_t, std::string> data;
  for (int ended = 0; ended < 100;) {
    const std::optional<Frame> frame = client_->Read();
    ASSERT_TRUE(frame);
    if (frame->type == NGHTTP2_DATA) data[frame->stream] += frame->payload;
    if (frame->type == NGHTTP2_HEADERS && (frame->flags & NGHTTP2_FLAG_END_STREAM) != 0) ++ended;
  }
  for (std::int32_t i = 0; i < 100; ++i) EXPECT_EQ(data[2 * i + 1], Framed(std::to_string(i)));
}

TEST_F(GrpcCallTest, GzipAndDeflateAreDecompressedUpToTheLimit) {
  ServerOptions options;
  options.message_bytes_max = 1000;
  Start(options);
  const auto ask = [this](const char* encoding, std::string_view packed) {
    std::string body = Framed(packed);
    body[0] = 1;
    return Ask(body, {{"grpc-encoding", encoding}});
  };
  for (const auto& [encoding, pack] : {std::pair("gzip", &Gzip), std::pair("deflate", &Deflate)}) {
    SCOPED_TRACE(encoding);
    EXPECT_EQ(ask(encoding, pack(std::string(1000, 'x'))).data, Framed(std::string(1000, 'x')));
    EXPECT_EQ(ask(encoding, pack(std::string(1001, 'x'))).fields["grpc-status"], "8");
    const std::string bomb = pack(std::string(5'000'000, 'x')).substr(0, 1000);
    EXPECT_EQ(ask(encoding, bomb).fields["grpc-status"], "8");
    EXPECT_EQ(ask(encoding, pack("text").substr(0, 10)).fields["grpc-status"], "13");
    EXPECT_EQ(ask(encoding, pack("text") + "more").fields["grpc-status"], "13");
    EXPECT_EQ(ask(encoding, "text").fields["grpc-status"], "13");
  }
  EXPECT_EQ(ask("gzip", Deflate("text")).fields["grpc-status"], "13");
  EXPECT_EQ(ask("deflate", Gzip("text")).fields["grpc-status"], "13");
  RawResponse unknown = ask("snappy", "text");
  EXPECT_EQ(unknown.fields["grpc-status"], "12");
  EXPECT_EQ(unknown.fields["grpc-accept-encoding"], "identity,deflate,gzip");
}

// --- Closing connections ---

TEST_F(GrpcCallTest, ADrainLosesNoCallInFlight) {
  std::atomic<TestCall*> waiting = nullptr;
  server_.Add("/test/Wait", [&](TestCall& call) { waiting = &call; });
  Start();
  client_->Open(1, "/test/Wait");
  client_->Data(1, Framed(""), true);
  while (waiting == nullptr) std::this_thread::yield();
  std::thread stopper([this] { server_.Stop(absl::Seconds(30)); });
  const std::optional<Frame> notice = client_->ReadUntil(NGHTTP2_GOAWAY);
  ASSERT_TRUE(notice);
  EXPECT_EQ(notice->payload.substr(0, 4), "\x7f\xff\xff\xff");
  const std::optional<Frame> ping = client_->ReadUntil(NGHTTP2_PING);
  ASSERT_TRUE(ping);
  next_ = 3;
  ExpectAlive();  // a call that the client began before it read the notice
  client_->WriteFrame(NGHTTP2_PING, NGHTTP2_FLAG_ACK, 0, ping->payload);
  const std::optional<Frame> last = client_->ReadUntil(NGHTTP2_GOAWAY);
  ASSERT_TRUE(last);
  EXPECT_EQ(last->payload.substr(0, 4), std::string("\0\0\0\3", 4));
  waiting.load()->Reply("done");
  EXPECT_EQ(client_->ReadResponse(1).data, Framed("done"));
  EXPECT_FALSE(client_->Read());
  client_.reset();
  stopper.join();
}

TEST_F(GrpcCallTest, ASilentClientIsPingedAndThenClosed) {
  ServerOptions options;
  options.keep_alive.ping_after = absl::Milliseconds(20);
  options.keep_alive.ping_timeout = absl::Seconds(1);
  Start(options);
  for (int i = 0; i < 3; ++i) {
    const std::optional<Frame> ping = client_->ReadUntil(NGHTTP2_PING);
    ASSERT_TRUE(ping);
    if (i < 2) client_->WriteFrame(NGHTTP2_PING, NGHTTP2_FLAG_ACK, 0, ping->payload);
  }
  EXPECT_FALSE(client_->Read());
}

// --- Memory ---

TEST_F(GrpcCallTest, WhenMemoryIsTightNewCallsAreRefusedAndCanBeRetried) {
  ServerOptions options;
  options.memory_bytes_max = 1'000'000;
  std::atomic<TestCall*> waiting = nullptr;
  server_.Add("/test/Wait", [&](TestCall& call) { waiting = &call; });
  Start(options);
  client_->Open(1, "/test/Wait");
  client_->Data(1, Framed(std::string(850'000, 'x')), true);
  while (waiting == nullptr) std::this_thread::yield();
  TestCall* const large = waiting.exchange(nullptr);
  client_->Open(3, "/test/Wait");
  client_->Data(3, Framed("small"), true);
  while (waiting == nullptr) std::this_thread::yield();
  while (server_.server().memory_bytes() < 875'000) std::this_thread::yield();
  client_->Open(5, "/test/Echo");
  EXPECT_EQ(client_->ReadResponse(5).reset, static_cast<std::uint32_t>(NGHTTP2_REFUSED_STREAM));
  waiting.load()->Reply("done");
  EXPECT_EQ(client_->ReadResponse(3).data, Framed("done"));
  large->Reply("");
  EXPECT_EQ(client_->ReadResponse(1).fields["grpc-status"], "0");
  next_ = 7;
  ExpectAlive();
}

TEST_F(GrpcCallTest, WhenMemoryIsTightLargeRequestsFail) {
  ServerOptions options;
  options.memory_bytes_max = 4'000'000;  // an eighth of it is more than one read
  Start(options);
  client_->Open(1, "/test/Echo");
  client_->Data(1, Framed(std::string(8'000'000, 'x')).substr(0, 4'000'000), false);
  EXPECT_EQ(client_->ReadResponse(1).fields["grpc-status"], "14");
  next_ = 3;
  ExpectAlive();
}

TEST_F(GrpcCallTest, AClientThatNeverReadsIsRefusedAndOthersAreServed) {
  ServerOptions options;
  options.memory_bytes_max = 1'000'000;
  // Well below the eighth of the budget between refusing calls and closing the connection.
  server_.Add("/test/Much", [](TestCall& call) { call.Reply(std::string(40'000, 'x')); });
  Start(options);
  RawClient lazy(server_.port());
  lazy.Begin();
  // Its windows stay at 64 KiB, so that the responses wait here. Each call waits for its first
  // frame: calls that arrive together would all be accepted before their responses count.
  std::optional<Frame> reset;
  for (std::int32_t stream = 1; stream < 100 && !reset; stream += 2) {
    lazy.Open(stream, "/test/Much");
    lazy.Data(stream, Framed(""), true);
    std::optional<Frame> frame = lazy.Read();
    while (frame && frame->stream != stream) frame = lazy.Read();
    ASSERT_TRUE(frame) << "the connection ended at stream " << stream;
    if (frame->type == NGHTTP2_RST_STREAM) reset = frame;
  }
  ASSERT_TRUE(reset);
  EXPECT_EQ(reset->ErrorCode(), static_cast<std::uint32_t>(NGHTTP2_REFUSED_STREAM));
  ExpectAlive();
  EXPECT_LE(server_.server().memory_bytes(), options.memory_bytes_max);
}

}  // namespace
}  // namespace sluice::net
