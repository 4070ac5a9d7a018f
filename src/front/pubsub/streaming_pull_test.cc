// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/streaming_pull.h"

#include <gmock/gmock.h>

#include <set>
#include <thread>
#include <utility>

#include "front/pubsub/testing/grpc_fixture.h"
#include "net/grpc_message.h"
#include "net/testing/raw_client.h"

namespace sluice::front::testing {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;

constexpr char kPath[] = "/google.pubsub.v1.Subscriber/StreamingPull";

pubsub::StreamingPullRequest FirstRequest(const std::string& subscription) {
  pubsub::StreamingPullRequest request;
  request.set_subscription(subscription);
  request.set_stream_ack_deadline_seconds(60);
  return request;
}

class Client {
 public:
  Client(pubsub::Subscriber::Stub* stub, const std::string& subscription) {
    SetDeadline(&context_);
    stream_ = stub->StreamingPull(&context_);
    stream_->Write(FirstRequest(subscription));
  }

  /// The next response that has messages or confirmations; an empty one at the end of the stream.
  pubsub::StreamingPullResponse Read() {
    pubsub::StreamingPullResponse response;
    while (stream_->Read(&response)) {
      if (!response.received_messages().empty() || response.has_acknowledge_confirmation()) {
        return response;
      }
    }
    return {};
  }
  /// Reads until `count` messages have come, or the stream has ended.
  std::vector<pubsub::ReceivedMessage> Receive(std::size_t count) {
    std::vector<pubsub::ReceivedMessage> all;
    while (all.size() < count) {
      const pubsub::StreamingPullResponse response = Read();
      if (response.received_messages().empty()) break;
      all.insert(all.end(), response.received_messages().begin(),
                 response.received_messages().end());
    }
    return all;
  }
  void Acknowledge(const std::string& ack_id) {
    pubsub::StreamingPullRequest request;
    request.add_ack_ids(ack_id);
    EXPECT_TRUE(stream_->Write(request));
  }
  void HalfClose() { stream_->WritesDone(); }
  void Cancel() { context_.TryCancel(); }
  /// Reads what remains. Returns how the stream ended.
  grpc::Status Finish() {
    while (!Read().received_messages().empty()) {
    }
    return stream_->Finish();
  }

 private:
  grpc::ClientContext context_;
  std::unique_ptr<
      grpc::ClientReaderWriter<pubsub::StreamingPullRequest, pubsub::StreamingPullResponse>>
      stream_;
};

using StreamingPullTest = PubsubGrpcTest;

TEST_F(StreamingPullTest, MessagesArriveAsTheyArePublished) {
  Subscribe("sub");
  Publish({"one", "two"});
  Client client(subscriber_.get(), SubscriptionPath("sub"));
  std::vector<std::string> data;
  for (const auto& each : client.Receive(2)) data.push_back(each.message().data());
  EXPECT_THAT(data, UnorderedElementsAre("one", "two"));
  Publish({"three"});
  const auto last = client.Receive(1);
  ASSERT_THAT(last, SizeIs(1));
  EXPECT_EQ(last[0].message().data(), "three");
  client.HalfClose();
  const grpc::Status status = client.Finish();
  EXPECT_TRUE(status.ok()) << status.error_message();
  EXPECT_EQ(log_.WaitForEnd(method::kStreamingPull), absl::StatusCode::kOk);
}

// More than the stream lets the engine have at once: it stops reading in between.
TEST_F(StreamingPullTest, AllRequestsBeforeTheHalfCloseAreProcessed) {
  constexpr int kMessages = 300;
  Subscribe("sub", /*is_exactly_once=*/true);
  Publish(std::vector<std::string>(kMessages, "text"));
  Client client(subscriber_.get(), SubscriptionPath("sub"));
  std::set<std::string> sent;
  for (const auto& each : client.Receive(kMessages)) sent.insert(each.ack_id());
  ASSERT_THAT(sent, SizeIs(kMessages));
  for (const std::string& id : sent) client.Acknowledge(id);
  client.HalfClose();
  std::set<std::string> confirmed;
  while (confirmed.size() < sent.size()) {
    const pubsub::StreamingPullResponse response = client.Read();
    const auto& ids = response.acknowledge_confirmation().ack_ids();
    ASSERT_FALSE(ids.empty()) << confirmed.size() << " were confirmed";
    confirmed.insert(ids.begin(), ids.end());
  }
  EXPECT_EQ(confirmed, sent);
  EXPECT_TRUE(client.Finish().ok());
}

TEST_F(StreamingPullTest, AClientThatDoesNotReadIsSentNothingMore) {
  constexpr std::size_t kMessageBytes = 1'000'000;
  constexpr int kMessages = 60;
  Subscribe("sub");
  net::testing::RawClient idle(server_.port());
  idle.Begin();
  idle.Open(1, kPath);
  idle.Data(1, net::ToGrpcPayload(FirstRequest(SubscriptionPath("sub"))).view(), false);
  for (int i = 0; i < kMessages; ++i) Publish({std::string(kMessageBytes, 'x')});
  // The engine gives a stream some megabytes before they are written; others get the rest.
  Client client(subscriber_.get(), SubscriptionPath("sub"));
  EXPECT_GE(client.Receive(kMessages / 2).size(), std::size_t{kMessages / 2});
  client.Cancel();
  client.Finish();
  while (server_.server().memory_bytes() > 5 * kMessageBytes) std::this_thread::yield();
}

TEST_F(StreamingPullTest, ACancelledStreamEndsOnTheServer) {
  Subscribe("sub");
  Client client(subscriber_.get(), SubscriptionPath("sub"));
  Publish({"text"});
  EXPECT_THAT(client.Receive(1), SizeIs(1));
  client.Cancel();
  EXPECT_EQ(client.Finish().error_code(), grpc::StatusCode::CANCELLED);
  EXPECT_EQ(log_.WaitForEnd(method::kStreamingPull), absl::StatusCode::kCancelled);
}

TEST_F(StreamingPullTest, TheDrainEndsIdleStreams) {
  Subscribe("sub");
  auto client = std::make_unique<Client>(subscriber_.get(), SubscriptionPath("sub"));
  Publish({"text"});
  EXPECT_THAT(client->Receive(1), SizeIs(1));
  std::thread stopper([this] { server_.Stop(absl::FromChrono(engine::kWaitMax)); });
  const grpc::Status status = client->Finish();
  client.reset();  // keeps the connection
  EXPECT_EQ(status.error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_EQ(status.error_message(), "the server is stopping");
  stopper.join();
}

TEST_F(StreamingPullTest, AConnectionCarriesAHundredStreams) {
  constexpr int kStreams = 100;
  std::vector<std::unique_ptr<Client>> clients;
  for (int i = 0; i < kStreams; ++i) {
    const std::string id = fmt::format("sub-{}", i);
    Subscribe(id);
    clients.push_back(std::make_unique<Client>(subscriber_.get(), SubscriptionPath(id)));
  }
  Publish({"text"});
  for (const auto& client : clients) EXPECT_THAT(client->Receive(1), SizeIs(1));
  EXPECT_EQ(server_.server().connections(), 1u);
  for (const auto& client : clients) client->HalfClose();
  for (const auto& client : clients) EXPECT_TRUE(client->Finish().ok());
}

TEST_F(StreamingPullTest, RefusalsNameTheirReason) {
  Client missing(subscriber_.get(), SubscriptionPath("none"));
  EXPECT_EQ(missing.Finish().error_code(), grpc::StatusCode::NOT_FOUND);
  Client invalid(subscriber_.get(), "none");
  EXPECT_EQ(invalid.Finish().error_code(), grpc::StatusCode::INVALID_ARGUMENT);

  net::testing::RawClient raw(server_.port());
  raw.Begin();
  raw.Open(1, kPath);
  raw.Data(1, net::ToGrpcPayload("\xff").view(), false);
  auto fields = raw.ReadResponse(1).fields;
  EXPECT_EQ(fields["grpc-status"], "3");
  EXPECT_THAT(fields["grpc-message"], ::testing::HasSubstr("StreamingPullRequest"));
}

}  // namespace
}  // namespace sluice::front::testing
