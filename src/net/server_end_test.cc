// SPDX-License-Identifier: Apache-2.0
// How connections are assigned to the threads of a server, and how drain and stop close them.

#include <gtest/gtest.h>
#include <poll.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "net/server.h"
#include "net/testing/loopback.h"
#include "net/testing/raw_client.h"
#include "net/testing/socket_client.h"
#include "net/testing/test_server.h"

namespace sluice::net {
namespace {

using testing::Frame;
using testing::RawClient;
using testing::RawResponse;
using testing::TestCall;
using testing::TestServer;
using testing::WaitUntil;

const std::string kEmptyMessage(5, '\0');

std::unique_ptr<RawClient> ConnectRaw(const TestServer& server) {
  auto client = std::make_unique<RawClient>(server.port());
  client->Begin();
  return client;
}

void Call(RawClient* client, std::int32_t stream, const std::string& path) {
  client->Open(stream, path);
  client->Data(stream, kEmptyMessage, true);
}

TEST(ServerEnd, EachThreadHasEquallyManyConnectionsAlsoWhenSomeHaveEnded) {
  constexpr std::size_t kThreads = 4;
  TestServer server;
  server.Add("/test/Thread", [](TestCall& call) {
    const std::size_t id = std::hash<std::thread::id>()(std::this_thread::get_id());
    call.Reply(std::to_string(id));
  });
  ServerOptions options;
  options.threads = kThreads;
  server.Start(options);
  std::map<std::string, std::vector<std::unique_ptr<RawClient>>> by_thread;
  const auto connect = [&](std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      std::unique_ptr<RawClient> client = ConnectRaw(server);
      Call(client.get(), 1, "/test/Thread");
      by_thread[client->ReadResponse(1).data].push_back(std::move(client));
    }
  };
  const auto expect_even = [&] {
    ASSERT_EQ(by_thread.size(), kThreads);
    for (const auto& [thread, clients] : by_thread) EXPECT_EQ(clients.size(), 3U);
  };
  connect(3 * kThreads);
  expect_even();
  by_thread.begin()->second.clear();
  ASSERT_TRUE(WaitUntil([&] { return server.server().connections() == 3 * kThreads - 3; }));
  connect(3);
  expect_even();
}

TEST(ServerEnd, AnUnresponsiveClientDelaysADrainOnlyBriefly) {
  TestServer server;
  server.Start();
  const std::unique_ptr<RawClient> silent = ConnectRaw(server);
  std::thread stopper([&] { server.Stop(absl::Hours(1)); });
  std::vector<std::string> last_streams;
  while (const std::optional<Frame> goaway = silent->ReadUntil(NGHTTP2_GOAWAY)) {
    last_streams.push_back(goaway->payload.substr(0, 4));
  }
  EXPECT_EQ(last_streams,
            (std::vector<std::string>{"\x7f\xff\xff\xff", std::string("\0\0\0\0", 4)}));
  stopper.join();
}

TEST(ServerEnd, ASilentConnectionDelaysADrainOnlyBriefly) {
  TestServer server;
  server.Start();
  const UniqueFd silent = testing::ConnectToLoopback(server.port());
  ASSERT_TRUE(WaitUntil([&] { return server.server().connections() == 1; }));
  server.Stop(absl::Hours(1));
}

TEST(ServerEnd, ASlowPeerMayStartCallsUntilItAcknowledgesTheGoaway) {
  TestServer server;
  server.Start();
  const std::unique_ptr<RawClient> slow = ConnectRaw(server);
  std::thread stopper([&] { server.server().Stop(absl::Milliseconds(1), {}, absl::Hours(1)); });
  const Frame ping = slow->ReadUntil(NGHTTP2_PING).value_or(Frame());
  // Without the wait, the final GOAWAY would come after a second at the latest.
  pollfd input{.fd = slow->fd(), .events = POLLIN, .revents = 0};
  EXPECT_EQ(::poll(&input, 1, 1200), 0);
  Call(slow.get(), 1, "/test/Echo");
  EXPECT_EQ(slow->ReadResponse(1).fields["grpc-status"], "0");
  slow->WriteFrame(NGHTTP2_PING, NGHTTP2_FLAG_ACK, 0, ping.payload);
  stopper.join();
}

TEST(ServerEnd, TheWaitForAnAcknowledgementHasALimit) {
  TestServer server;
  server.Start();
  const std::unique_ptr<RawClient> silent = ConnectRaw(server);
  server.server().Stop(absl::Milliseconds(1), {}, absl::Milliseconds(50));
  EXPECT_TRUE(silent->ReadUntil(NGHTTP2_GOAWAY));
}

TEST(ServerEnd, AnIdleHttp1ConnectionOwesNoAcknowledgement) {
  TestServer server;
  server.SpeakHttp1();
  ServerOptions options;
  options.http.lingers_in_drain = true;
  server.Start(options);
  const UniqueFd idle = testing::ConnectToLoopback(server.port());
  ASSERT_TRUE(WaitUntil([&] { return server.server().http1_total() == 1; }));
  server.server().Stop(absl::Milliseconds(1), {}, absl::Hours(1));
  EXPECT_EQ(server.server().connections(), 0U);
}

TEST(ServerEnd, ASlowProxyMayReuseAnHttp1ConnectionThatItHasJustUsed) {
  TestServer server;
  server.SpeakHttp1();
  ServerOptions options;
  options.http.lingers_in_drain = true;
  server.Start(options);
  testing::TestSocket proxy(static_cast<std::uint16_t>(server.port()));
  const auto status_of_request = [&proxy] {
    return proxy.Send("GET / HTTP/1.1\r\nHost: h\r\n\r\n") ? testing::ReceiveReply(proxy).status
                                                           : 0;
  };
  ASSERT_EQ(status_of_request(), 415);  // there is no handler
  std::thread stopper([&] { server.server().Stop(absl::Milliseconds(1), {}, absl::Hours(1)); });
  EXPECT_FALSE(proxy.IsReadable(std::chrono::milliseconds(200)));
  EXPECT_EQ(status_of_request(), 415);
  proxy.FinishSending();
  stopper.join();
}

// A stream that ends when the server drains.
class UntilDrain final : public GrpcMethod {
 public:
  class Stream final : public GrpcHandler {
   public:
    Stream(GrpcCall* call, UntilDrain* method) : call_(call), method_(method) {}
    void OnMessage(std::string_view /*message*/) override {}
    void OnHalfClose() override {
      const std::lock_guard lock(method_->mutex_);
      method_->context_ = &call_->context();
      method_->token_ = call_->token();
    }
    void OnCancel() override { delete this; }

    void End() {
      call_->Finish({absl::StatusCode::kUnavailable, "reopen it"});
      delete this;
    }

   private:
    GrpcCall* const call_;
    UntilDrain* const method_;
  };

  GrpcHandler* Begin(GrpcCall* call) override { return stream_ = new Stream(call, this); }
  void BeginDrain() override {
    const std::lock_guard lock(mutex_);
    context_->loop->Post([this] {
      if (context_->calls.Find(token_) != nullptr) stream_->End();
    });
  }
  bool has_stream() {
    const std::lock_guard lock(mutex_);
    return context_ != nullptr;
  }

 private:
  Stream* stream_ = nullptr;  // on the loop's thread
  std::mutex mutex_;          // guards the rest
  GrpcContext* context_ = nullptr;
  Token token_;
};

TEST(ServerEnd, StreamsEndAfterTheFirstGoaway) {
  TestServer server;
  auto added = std::make_unique<UntilDrain>();
  UntilDrain* const method = added.get();
  server.Add("/test/Watch", std::move(added));
  server.Start();
  const std::unique_ptr<RawClient> client = ConnectRaw(server);
  Call(client.get(), 1, "/test/Watch");
  ASSERT_TRUE(WaitUntil([&] { return method->has_stream(); }));
  std::thread stopper([&] { server.Stop(absl::Hours(1)); });
  std::optional<Frame> frame = client->Read();
  while (frame && frame->type != NGHTTP2_GOAWAY) {
    EXPECT_NE(frame->type, NGHTTP2_HEADERS) << "the stream ended before the notice";
    frame = client->Read();
  }
  EXPECT_TRUE(frame);
  EXPECT_EQ(client->ReadResponse(1).fields["grpc-message"], "reopen it");
  stopper.join();
}

TEST(ServerEnd, AStopEndsAStreamWithItsStatusAndWithoutAReset) {
  TestServer server;
  server.Add("/test/Watch", std::make_unique<UntilDrain>());
  server.Start();
  const std::unique_ptr<RawClient> client = ConnectRaw(server);
  client->Open(1, "/test/Watch");
  Call(client.get(), 3, "/test/Unknown");
  client->ReadResponse(3);  // so the first call has arrived
  std::thread stopper([&] { server.Stop(absl::ZeroDuration()); });
  EXPECT_EQ(client->ReadResponse(1).fields["grpc-status"], "14");
  EXPECT_FALSE(client->ReadUntil(NGHTTP2_RST_STREAM));
  stopper.join();
}

TEST(ServerEnd, AStopFailsOpenCallsAndWaitsForTheirWork) {
  TestServer server;
  std::promise<TestCall*> began;
  server.Add("/test/Wait", [&](TestCall& call) { began.set_value(&call); });
  server.Start();
  const std::unique_ptr<RawClient> client = ConnectRaw(server);
  Call(client.get(), 1, "/test/Wait");
  TestCall* const work = began.get_future().get();
  std::atomic<bool> is_stopped = false;
  std::thread stopper([&] {
    server.Stop();
    is_stopped = true;
  });
  RawResponse response = client->ReadResponse(1);
  EXPECT_EQ(response.fields["grpc-status"], "14");
  EXPECT_EQ(response.fields["grpc-message"], "the server is stopping");
  EXPECT_TRUE(WaitUntil([&] { return work->is_cancelled(); }));
  EXPECT_FALSE(is_stopped);
  work->Reply("too late");
  stopper.join();
}

}  // namespace
}  // namespace sluice::net
