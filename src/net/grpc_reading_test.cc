// SPDX-License-Identifier: Apache-2.0

// Calls that pause reading: what arrives meanwhile is bounded by the stream's window.

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "net/grpc_call.h"
#include "net/testing/framed.h"
#include "net/testing/raw_client.h"
#include "net/testing/test_server.h"

namespace sluice::net {
namespace {

using testing::Framed;
using testing::RawClient;
using testing::TestServer;

// Reads a message whenever the test asks for one, and responds with all of them.
class Reader final : public GrpcHandler, public GrpcMethod {
 public:
  GrpcHandler* Begin(GrpcCall* call) override {
    call_ = call;
    call->PauseReading();
    has_begun = true;
    return this;
  }
  void ReadNext() {
    call_.load()->context().loop->Post([this] {
      if (call_ != nullptr) call_.load()->ResumeReading();
    });
  }

  std::atomic<bool> has_begun = false;
  std::atomic<int> messages = 0;
  std::atomic<bool> is_over = false;

 private:
  void OnMessage(std::string_view message) override {
    call_.load()->PauseReading();
    all_ += message;
    ++messages;
  }
  void OnHalfClose() override {
    call_.load()->Send(ToGrpcPayload(all_));
    call_.exchange(nullptr)->Finish({});
  }
  void OnCancel() override {
    call_ = nullptr;
    is_over = true;
  }

  std::atomic<GrpcCall*> call_ = nullptr;
  std::string all_;
};

class GrpcReadingTest : public ::testing::Test {
 protected:
  GrpcReadingTest() {
    auto reader = std::make_unique<Reader>();
    reader_ = reader.get();
    server_.Add("/test/Read", std::move(reader));
  }
  void Start(const ServerOptions& options = {}) {
    server_.Start(options);
    client_ = std::make_unique<RawClient>(server_.port());
    client_->Begin();
    client_->Open(1, "/test/Read");
    while (!reader_->has_begun) std::this_thread::yield();
  }
  /// Returns when the server has processed all earlier input.
  void Synchronize() {
    client_->WriteFrame(NGHTTP2_PING, NGHTTP2_FLAG_NONE, 0, "12345678");
    while (true) {
      const auto frame = client_->ReadUntil(NGHTTP2_PING);
      ASSERT_TRUE(frame);
      if ((frame->flags & NGHTTP2_FLAG_ACK) != 0) return;
    }
  }

  Reader* reader_ = nullptr;  // outlives its calls, as the server's
  TestServer server_;
  std::unique_ptr<RawClient> client_;
};

TEST_F(GrpcReadingTest, MessagesAndTheHalfCloseWaitUntilTheyAreRead) {
  Start();
  client_->Data(1, Framed("a") + Framed("b") + Framed("c").substr(0, 3), false);
  client_->Data(1, Framed("c").substr(3), true);
  Synchronize();
  EXPECT_EQ(reader_->messages, 0);
  for (int i = 1; i <= 3; ++i) {
    reader_->ReadNext();
    while (reader_->messages < i) std::this_thread::yield();
    Synchronize();
    EXPECT_EQ(reader_->messages, i);
  }
  reader_->ReadNext();
  const testing::RawResponse response = client_->ReadResponse(1);
  EXPECT_EQ(response.data, Framed("abc"));
  EXPECT_TRUE(response.is_ended);
}

TEST_F(GrpcReadingTest, TheWindowOpensWhenMessagesAreRead) {
  ServerOptions options;
  options.http2.stream_window_bytes = 100'000;
  Start(options);
  const std::string message(60'000, 'x');
  client_->Data(1, Framed(message), false);
  while (server_.server().memory_bytes() < message.size()) std::this_thread::yield();
  reader_->ReadNext();
  // The window of the connection opens as the bytes arrive.
  std::optional<testing::Frame> update;
  do {
    update = client_->ReadUntil(NGHTTP2_WINDOW_UPDATE);
    ASSERT_TRUE(update);
  } while (update->stream != 1);
  EXPECT_EQ(reader_->messages, 1);
}

TEST_F(GrpcReadingTest, ACancellationIsNoticedWhileNothingIsRead) {
  Start();
  client_->Data(1, Framed("a"), false);
  client_->WriteFrame(NGHTTP2_RST_STREAM, NGHTTP2_FLAG_NONE, 1, std::string("\0\0\0\x8", 4));
  while (!reader_->is_over) std::this_thread::yield();
  EXPECT_EQ(reader_->messages, 0);
}

}  // namespace
}  // namespace sluice::net
