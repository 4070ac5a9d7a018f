// SPDX-License-Identifier: Apache-2.0

// The channel with servers that refuse calls, reset them, violate the protocol or hang.

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <string>
#include <string_view>

#include "base/testing/compress.h"
#include "net/client/grpc_channel.h"
#include "net/testing/channel_client.h"
#include "net/testing/framed.h"
#include "net/testing/loopback.h"
#include "net/testing/raw_server.h"
#include "net/testing/socket_client.h"

namespace sluice::net {
namespace {

using absl::StatusCode;
using testing::ChannelClient;
using testing::Framed;
using testing::Outcome;
using testing::RawConnection;
using testing::RawServer;
using testing::WaitUntil;

// The outcome of a call to a server that serves each connection like this.
Outcome CallServer(const RawServer::Serve& serve, const GrpcChannelOptions& options = {}) {
  RawServer server(serve);
  return ChannelClient(server.port(), options).Call("/test/Get", "request");
}

void ExpectOutcome(const Outcome& outcome, StatusCode code, std::string_view part) {
  EXPECT_EQ(outcome.status.code, code) << outcome.status.message;
  EXPECT_NE(outcome.status.message.find(part), std::string::npos) << outcome.status.message;
}

void WaitForEnd(RawConnection& connection) {
  while (connection.Read()) {
  }
}

// --- No connection ---

TEST(GrpcChannelFaults, ADeadlineAlsoCountsWhileACallWaitsForAConnection) {
  const testing::Listening silent = testing::ListenOnLoopback();
  ExpectOutcome(ChannelClient(silent.port).Call("/test/Get", "", absl::Milliseconds(50)),
                StatusCode::kDeadlineExceeded, "waiting for a connection");
}

TEST(GrpcChannelFaults, AServerOfAnotherProtocolIsNamed) {
  const auto serve = [](RawConnection& connection) {
    connection.ReadSome();
    connection.Write("HTTP/1.1 400 Bad Request\r\n\r\n");
    while (!connection.ReadSome().empty()) {
    }
  };
  ExpectOutcome(CallServer(serve), StatusCode::kUnavailable, "does not speak HTTP/2");
}

TEST(GrpcChannelFaults, AServerThatHangsUpAtOnceIsNamed) {
  const Outcome outcome = CallServer([](RawConnection& connection) { connection.ReadSome(); });
  ExpectOutcome(outcome, StatusCode::kUnavailable, "127.0.0.1:");
}

TEST(GrpcChannelFaults, ASilentServerTimesOut) {
  GrpcChannelOptions options;
  options.connect_timeout = absl::Milliseconds(50);
  const Outcome outcome = CallServer(
      [](RawConnection& connection) {
        while (!connection.ReadSome().empty()) {
        }
      },
      options);
  ExpectOutcome(outcome, StatusCode::kUnavailable, "did not respond in time");
}

TEST(GrpcChannelFaults, AServerThatDoesNotAcknowledgeTheSettingsIsDisconnected) {
  RawServer server([](RawConnection& connection) {
    connection.WriteFrame(NGHTTP2_SETTINGS, NGHTTP2_FLAG_NONE, 0, "");
    while (!connection.ReadSome().empty()) {
    }
  });
  GrpcChannelOptions options;
  options.connect_timeout = absl::Milliseconds(100);
  // On a busy machine, an attempt may time out before the server has sent anything.
  EXPECT_TRUE(WaitUntil([&] {
    const Outcome outcome = ChannelClient(server.port(), options).Call("/test/Get", "");
    return outcome.status.message.ends_with("did not acknowledge the HTTP/2 settings");
  }));
}

TEST(GrpcChannelFaults, AfterAFailureCallsFailAtOnceUntilTheNextAttempt) {
  RawServer server([](RawConnection& connection) {
    if (connection.number() == 0) return;
    connection.Begin();
    while (const std::int32_t stream = connection.ReadRequest()) connection.Respond(stream, "");
  });
  GrpcChannelOptions options;
  options.backoff = {absl::Milliseconds(100), absl::Milliseconds(100)};
  ChannelClient client(server.port(), options);
  const Outcome first = client.Call("/test/Get", "");
  EXPECT_EQ(first.status.code, StatusCode::kUnavailable);
  Outcome next = client.Call("/test/Get", "");
  int failures = 0;
  for (; next.status.code != StatusCode::kOk; ++failures) {
    ASSERT_EQ(next.status.message, first.status.message);
    next = client.Call("/test/Get", "");
  }
  EXPECT_EQ(server.connections(), 2) << failures;
}

// --- Calls that the server did not start ---

TEST(GrpcChannelFaults, ARefusedCallIsRetried) {
  const auto serve = [](RawConnection& connection) {
    connection.Begin();
    connection.Reset(connection.ReadRequest(), NGHTTP2_REFUSED_STREAM);
    const std::int32_t stream = connection.ReadRequest();
    connection.Respond(stream, "second");
    WaitForEnd(connection);
  };
  EXPECT_EQ(CallServer(serve).response, "second");
}

TEST(GrpcChannelFaults, ACallThatIsAlwaysRefusedEnds) {
  std::atomic<int> refused = 0;
  const auto serve = [&](RawConnection& connection) {
    connection.Begin();
    while (const std::int32_t stream = connection.ReadRequest()) {
      ++refused;
      connection.Reset(stream, NGHTTP2_REFUSED_STREAM);
    }
  };
  ExpectOutcome(CallServer(serve), StatusCode::kUnavailable, "REFUSED_STREAM");
  EXPECT_EQ(refused, 3);
}

TEST(GrpcChannelFaults, AClosingServerFinishesItsCallsAndTheOthersGoElsewhere) {
  RawServer server([](RawConnection& connection) {
    connection.Begin();
    const std::int32_t first = connection.ReadRequest();
    if (connection.number() == 0) {
      connection.ReadRequest();
      connection.Goaway(first, NGHTTP2_NO_ERROR);
    }
    connection.Respond(first, std::to_string(connection.number()));
    WaitForEnd(connection);
  });
  ChannelClient client(server.port());
  std::future<Outcome> first = client.Start({"/test/Get"}, "");
  std::future<Outcome> second = client.Start({"/test/Get"}, "");
  EXPECT_EQ(first.get().response, "0");
  EXPECT_EQ(second.get().response, "1");
  EXPECT_EQ(server.connections(), 2);
}

TEST(GrpcChannelFaults, TheDebugDataOfAGoawayIsQuoted) {
  const auto serve = [](RawConnection& connection) {
    connection.Begin();
    connection.Goaway(0, NGHTTP2_ENHANCE_YOUR_CALM, "too many clients");
    WaitForEnd(connection);
  };
  ExpectOutcome(CallServer(serve), StatusCode::kUnavailable, "too many clients");
}

// --- Calls that the server may have started ---

TEST(GrpcChannelFaults, ALostConnectionEndsItsCallsAndTheNextCallConnects) {
  RawServer server([](RawConnection& connection) {
    connection.Begin();
    const std::int32_t stream = connection.ReadRequest();
    if (connection.number() == 0) return;
    connection.Respond(stream, "back");
    WaitForEnd(connection);
  });
  ChannelClient client(server.port());
  ExpectOutcome(client.Call("/test/Get", ""), StatusCode::kUnavailable, "was lost");
  EXPECT_EQ(client.Call("/test/Get", "").response, "back");
  EXPECT_EQ(server.connections(), 2);
}

TEST(GrpcChannelFaults, KeepaliveDetectsADeadServer) {
  std::atomic<bool> is_pinged = false;
  const auto serve = [&](RawConnection& connection) {
    connection.Begin();
    connection.ReadRequest();
    is_pinged = connection.ReadUntil(NGHTTP2_PING).has_value();
    WaitForEnd(connection);
  };
  GrpcChannelOptions options;
  options.ping_after = absl::Milliseconds(20);
  options.ping_timeout = absl::Milliseconds(20);
  ExpectOutcome(CallServer(serve, options), StatusCode::kUnavailable,
                "did not respond to a keepalive ping");
  EXPECT_TRUE(is_pinged);
}

class IgnoreResponse final : public GrpcResponseHandler {
  void OnMessage(std::string_view /*message*/) override {}
  void OnEnd(const GrpcStatus& /*status*/) override {}
};

TEST(GrpcChannelFaults, AnIdleStreamIsPingedAsLongAsItSendsMessages) {
  std::atomic<int> pings = 0;
  RawServer server([&](RawConnection& connection) {
    connection.Begin();
    while (const auto ping = connection.ReadUntil(NGHTTP2_PING)) {
      connection.WriteFrame(NGHTTP2_PING, NGHTTP2_FLAG_ACK, 0, ping->payload);
      ++pings;
    }
  });
  GrpcChannelOptions options;
  options.ping_after = absl::Milliseconds(1);
  ChannelClient client(server.port(), options);
  const auto stream = client.channel().Open({"/test/Stream"}, std::make_unique<IgnoreResponse>());
  for (int round = 1; round <= 3; ++round) {
    stream->Send(ToGrpcPayload(""));
    EXPECT_TRUE(WaitUntil([&] { return pings >= 2 * round; })) << pings;
  }
}

// --- Invalid responses ---

// Responds to the first request with headers, a body, and trailers unless they are empty.
RawServer::Serve Respond(RawConnection::Fields header, std::string body,
                         RawConnection::Fields trailers) {
  return [=](RawConnection& connection) {
    connection.Begin();
    const std::int32_t stream = connection.ReadRequest();
    const bool is_end_stream = body.empty() && trailers.empty();
    connection.SendHeader(stream, header, is_end_stream);
    const int flags = trailers.empty() ? NGHTTP2_FLAG_END_STREAM : NGHTTP2_FLAG_NONE;
    if (!is_end_stream) {
      connection.WriteFrame(NGHTTP2_DATA, static_cast<std::uint8_t>(flags), stream, body);
    }
    if (!trailers.empty()) connection.SendHeader(stream, trailers, true);
    WaitForEnd(connection);
  };
}

const RawConnection::Fields kGrpc{{":status", "200"}, {"content-type", "application/grpc"}};
const RawConnection::Fields kOk{{"grpc-status", "0"}};

TEST(GrpcChannelFaults, ResponsesOfOtherServersAreNamed) {
  ExpectOutcome(CallServer(Respond({{":status", "502"}}, "<html>", {})), StatusCode::kUnavailable,
                "HTTP status 502");
  ExpectOutcome(CallServer(Respond({{":status", "404"}}, "", {})), StatusCode::kUnimplemented,
                "HTTP status 404");
  ExpectOutcome(
      CallServer(Respond({{":status", "200"}, {"content-type", "text/html"}}, "<html>", {})),
      StatusCode::kUnknown, "text/html");
}

TEST(GrpcChannelFaults, AnIncompleteResponseIsAnError) {
  ExpectOutcome(CallServer(Respond(kGrpc, Framed("x"), {})), StatusCode::kInternal,
                "without a status");
  ExpectOutcome(CallServer(Respond(kGrpc, Framed("message").substr(0, 8), kOk)),
                StatusCode::kInternal, "within a message");
  ExpectOutcome(CallServer(Respond(kGrpc, "no message", kOk)), StatusCode::kInternal,
                "invalid gRPC framing");
  ExpectOutcome(CallServer(Respond(kGrpc, "", kOk)), StatusCode::kInternal, "0 messages");
  ExpectOutcome(CallServer(Respond(kGrpc, Framed("a") + Framed("b"), kOk)), StatusCode::kInternal,
                "2 messages");
  ExpectOutcome(CallServer(Respond(kGrpc, Framed("a"), {{"grpc-status", "many"}})),
                StatusCode::kUnknown, "many");
}

TEST(GrpcChannelFaults, ACallForItsStatusAloneAlsoNeedsAResponse) {
  RawServer server(Respond(kGrpc, "", kOk));
  ChannelClient client(server.port());
  std::promise<GrpcStatus> ended;
  client.channel().Call({"/test/Get"}, ToGrpcPayload("request"),
                        [&](const GrpcStatus& status) { ended.set_value(status); });
  const GrpcStatus status = ended.get_future().get();
  EXPECT_EQ(status.code, StatusCode::kInternal);
  EXPECT_EQ(status.message, "the response to a unary call has 0 messages");
}

TEST(GrpcChannelFaults, AHeaderAboveTheLimitEndsItsCallAlone) {
  GrpcChannelOptions options;
  options.http2.header_bytes_max = 1000;
  RawConnection::Fields large = kGrpc;
  large.emplace_back("x", std::string(1000, 'x'));
  RawServer server([&](RawConnection& connection) {
    connection.Begin();
    connection.SendHeader(connection.ReadRequest(), large, false);
    while (const std::int32_t stream = connection.ReadRequest()) connection.Respond(stream, "next");
  });
  ChannelClient client(server.port(), options);
  ExpectOutcome(client.Call("/test/Get", ""), StatusCode::kResourceExhausted,
                "more than 1000 bytes");
  EXPECT_EQ(client.Call("/test/Get", "").response, "next");
  EXPECT_EQ(server.connections(), 1);
}

// Calls whose responses exceed the client's budget fail, and others continue.
TEST(GrpcChannelFaults, EndlessResponsesFailWhenMemoryIsTight) {
  RawServer server([](RawConnection& connection) {
    connection.Begin();
    const std::int32_t stream = connection.ReadRequest();
    if (connection.number() > 0) {
      connection.Respond(stream, "small");
      return WaitForEnd(connection);
    }
    connection.SendHeader(stream, kGrpc, false);
    std::string prefix = Framed("");
    prefix[1] = 3;  // a message of 48 MiB
    connection.WriteFrame(NGHTTP2_DATA, NGHTTP2_FLAG_NONE, stream, prefix);
    const std::string part(16'000, 'x');
    std::int64_t window = GrpcChannelOptions().http2.stream_window_bytes;
    while (window > 0) {
      for (; window >= static_cast<std::int64_t>(part.size()); window -= 16'000) {
        connection.WriteFrame(NGHTTP2_DATA, NGHTTP2_FLAG_NONE, stream, part);
      }
      const std::int64_t more = connection.ReadWindow(stream);
      if (more == 0) return;
      window += more;
    }
  });
  const auto thread = LoopThread::Start(std::size_t{4} << 20);
  ASSERT_TRUE(thread.ok());
  ChannelClient client(server.port(), {}, *thread);
  ExpectOutcome(client.Call("/test/Get", ""), StatusCode::kUnavailable, "insufficient memory");
  EXPECT_EQ(client.Call("/test/Get", "").response, "small");
}

TEST(GrpcChannelFaults, AnInformationalHeaderIsSkipped) {
  const auto serve = [](RawConnection& connection) {
    connection.Begin();
    const std::int32_t stream = connection.ReadRequest();
    connection.SendHeader(stream, {{":status", "103"}}, false);
    connection.Respond(stream, "after");
    WaitForEnd(connection);
  };
  EXPECT_EQ(CallServer(serve).response, "after");
}

std::string GzipFramed(std::string_view text) {
  std::string framed = Framed(Gzip(text));
  framed[0] = 1;
  return framed;
}

TEST(GrpcChannelFaults, TheMessageLimitAlsoAppliesAfterDecompression) {
  GrpcChannelOptions options;
  options.message_bytes_max = 1000;
  const std::string most(1000, 'x');
  RawConnection::Fields packed = kGrpc;
  packed.emplace_back("grpc-encoding", "gzip");
  EXPECT_EQ(CallServer(Respond(kGrpc, Framed(most), kOk), options).response, most);
  EXPECT_EQ(CallServer(Respond(packed, GzipFramed(most), kOk), options).response, most);
  ExpectOutcome(CallServer(Respond(kGrpc, Framed(most + "x"), kOk), options),
                StatusCode::kResourceExhausted, "1001 bytes; at most 1000");
  ExpectOutcome(CallServer(Respond(packed, GzipFramed(most + "x"), kOk), options),
                StatusCode::kResourceExhausted, "more than the 1000 bytes");
  ExpectOutcome(CallServer(Respond(kGrpc, GzipFramed(most), kOk), options), StatusCode::kInternal,
                "unsupported compression");
}

}  // namespace
}  // namespace sluice::net
