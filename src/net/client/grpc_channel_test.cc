// SPDX-License-Identifier: Apache-2.0

// The channel with a server that behaves (grpc_channel_faults_test.cc has the others).

#include "net/client/grpc_channel.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "net/testing/channel_client.h"
#include "net/testing/raw_server.h"
#include "net/testing/socket_client.h"
#include "net/testing/test_server.h"

namespace sluice::net {
namespace {

using absl::StatusCode;
using testing::ChannelClient;
using testing::Outcome;
using testing::RawConnection;
using testing::RawServer;
using testing::TestCall;
using testing::TestServer;
using testing::WaitUntil;

TEST(GrpcChannel, MessagesOfAllSizesComeBack) {
  TestServer server;
  server.Start();
  ChannelClient client(server.port());
  for (const std::size_t size : {0, 1, 1024, 16'379, 16'384, 1'000'000, 20'000'000}) {
    const std::string request(size, 'x');
    const Outcome outcome = client.Call("/test/Echo", request);
    ASSERT_EQ(outcome.status.code, StatusCode::kOk) << size << ": " << outcome.status.message;
    EXPECT_TRUE(outcome.response == request) << size;
  }
}

TEST(GrpcChannel, AnErrorHasCodeMessageAndDetails) {
  TestServer server;
  const std::string details("\0\1binary\xff", 9);
  server.Add("/test/Fail", [&](TestCall& call) {
    call.Fail({StatusCode::kNotFound, "no queue \xc3\xbc: 100 %\n", details});
  });
  server.Start();
  const Outcome outcome = ChannelClient(server.port()).Call("/test/Fail", "");
  EXPECT_EQ(outcome.status.code, StatusCode::kNotFound);
  EXPECT_EQ(outcome.status.message, "no queue \xc3\xbc: 100 %\n");
  EXPECT_EQ(outcome.status.details, details);
}

TEST(GrpcChannel, CallsComeFromManyThreads) {
  constexpr int kThreads = 4;
  constexpr int kCalls = 500;
  TestServer server;
  server.Start();
  ChannelClient client(server.port());
  std::atomic<int> right = 0;
  std::vector<std::thread> threads;
  for (int t = 0; t < kThreads; ++t) {
    threads.emplace_back([&, t] {
      std::vector<std::future<Outcome>> calls;
      for (int i = 0; i < kCalls; ++i) {
        calls.push_back(client.Start({"/test/Echo"}, std::to_string(t * kCalls + i)));
      }
      for (int i = 0; i < kCalls; ++i) {
        right +=
            calls[static_cast<std::size_t>(i)].get().response == std::to_string(t * kCalls + i);
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(right, kThreads * kCalls);
}

// Holds calls until the test responds to them.
class HoldingServer {
 public:
  explicit HoldingServer(const ServerOptions& options = {}) {
    server_.Add("/test/Hold", [this](TestCall& call) {
      const std::lock_guard lock(mutex_);
      if (!is_holding_) return call.Reply("");
      held_.push_back(&call);
    });
    server_.Start(options);
  }
  // Calls that their client has cancelled may still arrive.
  ~HoldingServer() {
    {
      const std::lock_guard lock(mutex_);
      is_holding_ = false;
    }
    RespondToAll();
  }

  /// The calls that are held, once there are so many.
  std::size_t WaitFor(std::size_t calls) {
    EXPECT_TRUE(WaitUntil([&] { return held() >= calls; }));
    return held();
  }
  std::size_t held() {
    const std::lock_guard lock(mutex_);
    return held_.size();
  }
  void RespondToAll() {
    const std::lock_guard lock(mutex_);
    for (TestCall* call : held_) call->Reply("late");
    held_.clear();
  }
  TestServer& server() { return server_; }

 private:
  std::mutex mutex_;
  std::vector<TestCall*> held_;
  bool is_holding_ = true;
  TestServer server_;
};

TEST(GrpcChannel, ADeadlineEndsACall) {
  HoldingServer server;
  ChannelClient client(server.server().port());
  const Outcome outcome = client.Call("/test/Hold", "", absl::Milliseconds(30));
  EXPECT_EQ(outcome.status.code, StatusCode::kDeadlineExceeded);
}

TEST(GrpcChannel, ACallCanBeCancelledAtAnyTime) {
  HoldingServer server;
  auto client = std::make_unique<ChannelClient>(server.server().port());
  std::shared_ptr<GrpcClientCall> call;
  std::future<Outcome> outcome = client->Start({"/test/Hold"}, "", &call);
  server.WaitFor(1);
  call->Cancel();
  EXPECT_EQ(outcome.get().status.code, StatusCode::kCancelled);
  call->Cancel();
  outcome = client->Start({"/test/Hold"}, "", &call);
  call->Cancel();
  EXPECT_EQ(outcome.get().status.code, StatusCode::kCancelled);
  client.reset();
  call->Cancel();  // which reaches nobody
}

TEST(GrpcChannel, ClosingEndsOpenCalls) {
  HoldingServer server;
  ChannelClient client(server.server().port());
  std::future<Outcome> outcome = client.Start({"/test/Hold"}, "");
  server.WaitFor(1);
  client.Close();
  const Outcome ended = outcome.get();
  EXPECT_EQ(ended.status.code, StatusCode::kUnavailable);
  EXPECT_EQ(ended.status.message, "the channel was closed");
}

TEST(GrpcChannel, CallsAboveTheServersLimitGetConnectionsAndThenWait) {
  ServerOptions options;
  options.http2.streams_max = 3;
  HoldingServer server(options);
  GrpcChannelOptions channel;
  channel.connections_max = 2;
  ChannelClient client(server.server().port(), channel);
  std::vector<std::future<Outcome>> calls;
  for (int i = 0; i < 20; ++i) calls.push_back(client.Start({"/test/Hold"}, ""));
  for (std::size_t left = calls.size(); left > 0;) {
    const std::size_t expected = std::min<std::size_t>(left, 6);
    EXPECT_EQ(server.WaitFor(expected), expected);
    EXPECT_LE(server.server().server().connections(), 2U);
    server.RespondToAll();
    left -= expected;
  }
  for (std::future<Outcome>& call : calls) EXPECT_EQ(call.get().response, "late");
}

TEST(GrpcChannel, TooManyCallsAreRefused) {
  HoldingServer server;
  GrpcChannelOptions options;
  options.calls_max = 1;
  ChannelClient client(server.server().port(), options);
  std::future<Outcome> first = client.Start({"/test/Hold"}, "");
  EXPECT_EQ(client.Call("/test/Echo", "").status.code, StatusCode::kResourceExhausted);
  server.WaitFor(1);
  server.RespondToAll();
  EXPECT_EQ(first.get().status.code, StatusCode::kOk);
  EXPECT_EQ(client.Call("/test/Echo", "").status.code, StatusCode::kOk);
}

TEST(GrpcChannel, ADrainingServerCompletesOpenCalls) {
  HoldingServer server;
  ChannelClient client(server.server().port());
  std::future<Outcome> call = client.Start({"/test/Hold"}, "");
  server.WaitFor(1);
  std::thread stop([&] { server.server().Stop(absl::Seconds(30)); });
  server.RespondToAll();
  EXPECT_EQ(call.get().response, "late");
  stop.join();
  const Outcome later = client.Call("/test/Echo", "");
  EXPECT_EQ(later.status.code, StatusCode::kUnavailable);
  EXPECT_NE(later.status.message.find("Connection refused"), std::string::npos)
      << later.status.message;
}

// --- Streams ---

// The events of a stream, as text.
class Recorder final : public GrpcResponseHandler {
 public:
  struct Record {
    std::mutex mutex;
    std::string text;
    std::promise<GrpcStatus> end;

    std::string Text() {
      const std::lock_guard lock(mutex);
      return text;
    }
    void WaitFor(std::string_view expected) {
      EXPECT_TRUE(WaitUntil([&] { return Text() == expected; })) << Text();
    }
  };
  /// `call`: is paused by each message; may be null.
  Recorder(Record* record, std::shared_ptr<GrpcClientCall>* call) : record_(record), call_(call) {}

  void OnMessage(std::string_view message) override {
    if (call_ != nullptr) (*call_)->Pause();
    const std::lock_guard lock(record_->mutex);
    record_->text += message;
  }
  void OnEnd(const GrpcStatus& status) override { record_->end.set_value(status); }

 private:
  Record* const record_;
  std::shared_ptr<GrpcClientCall>* const call_;
};

// Echoes each message.
class EchoStream final : public GrpcMethod {
 public:
  GrpcHandler* Begin(GrpcCall* call) override { return new Handler(call); }

 private:
  class Handler final : public GrpcHandler {
   public:
    explicit Handler(GrpcCall* call) : call_(call) {}

   private:
    void OnMessage(std::string_view message) override { call_->Send(ToGrpcPayload(message)); }
    void OnHalfClose() override {
      call_->Finish({});
      delete this;
    }
    void OnCancel() override { delete this; }
    GrpcCall* const call_;
  };
};

TEST(GrpcChannel, AStreamGoesBothWaysUntilItIsClosed) {
  TestServer server;
  server.Add("/test/Stream", std::make_unique<EchoStream>());
  server.Start();
  ChannelClient client(server.port());
  Recorder::Record record;
  const auto call =
      client.channel().Open({"/test/Stream"}, std::make_unique<Recorder>(&record, nullptr));
  call->Send(ToGrpcPayload("a"));
  record.WaitFor("a");
  call->Send(ToGrpcPayload("b"));
  call->Send(ToGrpcPayload("c"));
  record.WaitFor("abc");
  call->HalfClose();
  EXPECT_EQ(record.end.get_future().get().code, StatusCode::kOk);
}

TEST(GrpcChannel, APausedStreamDeliversNothingAndKeepsItsOrder) {
  RawServer server([&](RawConnection& connection) {
    connection.Begin();
    const std::int32_t stream = connection.ReadRequest();
    connection.SendHeader(stream, {{":status", "200"}, {"content-type", "application/grpc"}},
                          false);
    std::string all;
    for (const char* text : {"a", "b", "c"}) all += ToGrpcPayload(text).view();
    // The second frame ends within a message.
    connection.WriteFrame(NGHTTP2_DATA, 0, stream, all.substr(0, 7));
    connection.WriteFrame(NGHTTP2_DATA, 0, stream, all.substr(7));
    connection.SendHeader(stream, {{"grpc-status", "0"}}, true);
    connection.ReadRequest();
  });
  ChannelClient client(server.port());
  Recorder::Record record;
  std::shared_ptr<GrpcClientCall> call;
  call = client.channel().Open({"/test/Stream"}, std::make_unique<Recorder>(&record, &call));
  call->HalfClose();
  std::future<GrpcStatus> end = record.end.get_future();
  for (const char* text : {"a", "ab", "abc"}) {
    record.WaitFor(text);
    // Another call shows that the loop has run since.
    EXPECT_EQ(client.Start({"/test/Other", absl::ZeroDuration()}, "").get().status.code,
              StatusCode::kDeadlineExceeded);
    EXPECT_EQ(record.Text(), text);
    EXPECT_EQ(end.wait_for(std::chrono::seconds(0)), std::future_status::timeout);
    call->Resume();
  }
  EXPECT_EQ(end.get().code, StatusCode::kOk);
}

// --- Headers ---

// Gives the token, or the error, that it was made with.
class FixedCredentials final : public CallCredentials {
 public:
  explicit FixedCredentials(StatusOr<std::string> token) : token_(std::move(token)) {}
  void Get(std::string_view url, Done done) override {
    url_ = url;
    done(token_);
  }
  [[nodiscard]] const std::string& url() const { return url_; }

 private:
  const StatusOr<std::string> token_;
  std::string url_;
};

TEST(GrpcChannel, ARequestCarriesItsHeaders) {
  std::map<std::string, std::string> seen;
  RawServer server([&](RawConnection& connection) {
    connection.Begin();
    const std::int32_t stream = connection.ReadRequest();
    for (const char* name : {":path", ":scheme", ":method", ":authority", "te", "content-type",
                             "user-agent", "grpc-timeout", "authorization", "x-routing"}) {
      seen[name] = connection.Field(name);
    }
    connection.Respond(stream, "");
    connection.ReadRequest();
  });
  GrpcChannelOptions options;
  const auto credentials = std::make_shared<FixedCredentials>("Bearer secret");
  options.credentials = credentials;
  options.user_agent = "tester/1";
  {
    ChannelClient client(server.port(), options);
    const GrpcRequest request{"/test.Service/Get", absl::Seconds(20), {{"x-routing", "a=b"}}};
    EXPECT_EQ(client.Start(request, "").get().status.code, StatusCode::kOk);
  }
  const std::string authority = "127.0.0.1:" + std::to_string(server.port());
  const std::map<std::string, std::string> expected{{":path", "/test.Service/Get"},
                                                    {":scheme", "http"},
                                                    {":method", "POST"},
                                                    {":authority", authority},
                                                    {"te", "trailers"},
                                                    {"content-type", "application/grpc"},
                                                    {"user-agent", "tester/1"},
                                                    {"grpc-timeout", "20S"},
                                                    {"authorization", "Bearer secret"},
                                                    {"x-routing", "a=b"}};
  EXPECT_EQ(seen, expected);
  EXPECT_EQ(credentials->url(), "https://" + authority + "/test.Service");
}

TEST(GrpcChannel, ARequestThatCannotBeWrittenIsInvalid) {
  TestServer server;
  server.Start();
  ChannelClient client(server.port());
  const std::vector<GrpcRequest> requests{
      {"test/Echo"},
      {"/test/Echo\r\n"},
      {"/test/Echo", absl::Seconds(1), {{"Upper", "x"}}},
      {"/test/Echo", absl::Seconds(1), {{":path", "/x"}}},
      {"/test/Echo", absl::Seconds(1), {{"name", "two\nlines"}}},
  };
  for (const GrpcRequest& request : requests) {
    const Outcome outcome = client.Start(request, "").get();
    EXPECT_EQ(outcome.status.code, StatusCode::kInvalidArgument) << outcome.status.message;
  }
}

TEST(GrpcChannel, ACallWithoutCredentialsSaysWhy) {
  TestServer server;
  server.Start();
  GrpcChannelOptions options;
  options.credentials = std::make_shared<FixedCredentials>(Unavailable("no token today"));
  const Outcome outcome = ChannelClient(server.port(), options).Call("/test/Echo", "");
  EXPECT_EQ(outcome.status.code, StatusCode::kUnavailable);
  EXPECT_EQ(outcome.status.message, "no credentials for the call: no token today");
}

// Completes when the test says so, perhaps too late.
class SlowCredentials final : public CallCredentials {
 public:
  void Get(std::string_view /*url*/, Done done) override { done_.set_value(std::move(done)); }
  Done Wait() { return done_.get_future().get(); }

 private:
  std::promise<Done> done_;
};

TEST(GrpcChannel, ATokenMayComeFromAnyThreadAndTooLate) {
  TestServer server;
  server.Start();
  for (const bool is_late : {false, true}) {
    GrpcChannelOptions options;
    const auto credentials = std::make_shared<SlowCredentials>();
    options.credentials = credentials;
    ChannelClient client(server.port(), options);
    std::future<Outcome> call = client.Start({"/test/Echo"}, "x");
    const CallCredentials::Done done = credentials->Wait();
    if (is_late) client.Close();
    done("Bearer secret");
    EXPECT_EQ(call.get().status.code, is_late ? StatusCode::kUnavailable : StatusCode::kOk);
  }
}

}  // namespace
}  // namespace sluice::net
