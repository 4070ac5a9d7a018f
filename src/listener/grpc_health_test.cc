// SPDX-License-Identifier: Apache-2.0
#include "listener/grpc_health.h"

#include <grpc/health/v1/health.pb.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "net/grpc_message.h"
#include "net/testing/raw_client.h"
#include "net/testing/socket_client.h"
#include "net/testing/test_server.h"

namespace sluice::listener {
namespace {

namespace health = grpc::health::v1;
using health::HealthCheckResponse;
using net::kGrpcPrefixBytes;
using net::testing::Frame;
using net::testing::RawClient;
using net::testing::RawResponse;
using net::testing::TestServer;

class GrpcHealthTest : public ::testing::Test {
 protected:
  GrpcHealthTest() {
    health_.AddTo(server_.methods());
    server_.Start();
    client_.emplace(server_.port());
    client_->Begin();
  }

  // Begins a call for a service's name and returns its stream.
  std::int32_t Open(std::string_view method, const std::string& service) {
    health::HealthCheckRequest request;
    request.set_service(service);
    const std::int32_t stream = next_stream_;
    next_stream_ += 2;
    client_->Open(stream, "/grpc.health.v1.Health/" + std::string(method));
    client_->Data(stream, net::ToGrpcPayload(request).view(), true);
    return stream;
  }

  RawResponse Call(std::string_view method, const std::string& service) {
    return client_->ReadResponse(Open(method, service));
  }

  // The next status of the only open watch.
  HealthCheckResponse::ServingStatus NextStatus() {
    const std::optional<Frame> frame = client_->ReadUntil(NGHTTP2_DATA);
    return frame ? StatusIn(frame->payload) : HealthCheckResponse::UNKNOWN;
  }

  static HealthCheckResponse::ServingStatus StatusIn(std::string_view data) {
    HealthCheckResponse response;
    EXPECT_GE(data.size(), kGrpcPrefixBytes);
    EXPECT_TRUE(response.ParseFromString(std::string(data.substr(kGrpcPrefixBytes))));
    return response.status();
  }

  GrpcHealth health_;
  TestServer server_;
  std::optional<RawClient> client_;
  std::int32_t next_stream_ = 1;
};

TEST_F(GrpcHealthTest, CheckFollowsSetServing) {
  EXPECT_EQ(StatusIn(Call("Check", "").data), HealthCheckResponse::NOT_SERVING);
  health_.SetServing(true);
  EXPECT_EQ(StatusIn(Call("Check", "").data), HealthCheckResponse::SERVING);
}

TEST_F(GrpcHealthTest, CheckOfAnUnknownServiceIsNotFound) {
  RawResponse answer = Call("Check", "other");
  EXPECT_EQ(answer.fields["grpc-status"], "5");
  EXPECT_EQ(answer.fields["grpc-message"], "there is no service \"other\"");
}

TEST_F(GrpcHealthTest, ListHasTheWholeServer) {
  health_.SetServing(true);
  const RawResponse answer = Call("List", "");
  health::HealthListResponse response;
  ASSERT_TRUE(response.ParseFromString(answer.data.substr(kGrpcPrefixBytes)));
  ASSERT_EQ(response.statuses_size(), 1);
  EXPECT_EQ(response.statuses().at("").status(), HealthCheckResponse::SERVING);
}

TEST_F(GrpcHealthTest, WatchSendsTheStatusAndEachChange) {
  Open("Watch", "");
  EXPECT_EQ(NextStatus(), HealthCheckResponse::NOT_SERVING);
  health_.SetServing(true);
  EXPECT_EQ(NextStatus(), HealthCheckResponse::SERVING);
  health_.SetServing(true);  // no change
  health_.SetServing(false);
  EXPECT_EQ(NextStatus(), HealthCheckResponse::NOT_SERVING);
}

TEST_F(GrpcHealthTest, WatchOfAnUnknownServiceStaysOpen) {
  const std::int32_t stream = Open("Watch", "other");
  EXPECT_EQ(NextStatus(), HealthCheckResponse::SERVICE_UNKNOWN);
  health_.SetServing(true);
  EXPECT_EQ(StatusIn(Call("Check", "").data), HealthCheckResponse::SERVING);
  client_->WriteFrame(NGHTTP2_RST_STREAM, 0, stream, std::string_view("\0\0\0\x8", 4));
  health_.SetServing(false);  // the watch has left
  EXPECT_EQ(StatusIn(Call("Check", "").data), HealthCheckResponse::NOT_SERVING);
}

TEST_F(GrpcHealthTest, WatchEndsAtTheDrainAfterTheLastChange) {
  health_.SetServing(true);
  const std::int32_t stream = Open("Watch", "");
  EXPECT_EQ(NextStatus(), HealthCheckResponse::SERVING);
  health_.SetServing(false);
  std::thread stopping([this] { server_.Stop(absl::Seconds(30)); });
  RawResponse answer = client_->ReadResponse(stream);
  EXPECT_EQ(StatusIn(answer.data), HealthCheckResponse::NOT_SERVING);
  EXPECT_EQ(answer.fields["grpc-status"], "14");
  client_.reset();
  stopping.join();
}

TEST_F(GrpcHealthTest, LargeRequestsAreRefusedUnparsed) {
  constexpr std::size_t kNameBytesMax = 16 * 1024 - 3;  // after its tag and length
  EXPECT_EQ(Call("Check", std::string(kNameBytesMax, 'n')).fields["grpc-status"], "5");
  for (const char* method : {"Check", "List", "Watch"}) {
    EXPECT_EQ(Call(method, std::string(kNameBytesMax + 1, 'n')).fields["grpc-status"], "3");
  }
}

TEST_F(GrpcHealthTest, AParsedRequestCountsAgainstTheBudget) {
  constexpr std::size_t kFields = 8000;
  std::string unknown_fields;
  for (std::size_t i = 0; i < kFields; ++i) unknown_fields.append("\x12\0", 2);
  client_->Open(1, "/grpc.health.v1.Health/Check");
  client_->Data(1, net::ToGrpcPayload(std::string_view(unknown_fields)).view(), false);
  EXPECT_TRUE(
      net::testing::WaitUntil([this] { return server_.server().memory_bytes() > 32 * kFields; }));
}

TEST_F(GrpcHealthTest, WatchTakesOneRequest) {
  client_->Open(1, "/grpc.health.v1.Health/Watch");
  client_->Data(1, "", true);
  EXPECT_EQ(client_->ReadResponse(1).fields["grpc-status"], "12");
  client_->Open(3, "/grpc.health.v1.Health/Watch");
  client_->Data(3, std::string(2 * kGrpcPrefixBytes, '\0'), true);
  EXPECT_EQ(client_->ReadResponse(3).fields["grpc-status"], "12");
  client_->Open(5, "/grpc.health.v1.Health/Watch");
  client_->Data(5, std::string_view("\0\0\0\0\x1\xff", 6), true);
  EXPECT_EQ(client_->ReadResponse(5).fields["grpc-status"], "13");
}

}  // namespace
}  // namespace sluice::listener
