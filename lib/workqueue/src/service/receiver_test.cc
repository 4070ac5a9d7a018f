// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/receiver.h"

#include "net/testing/channel_client.h"
#include "service/outcome_wire.h"
#include "testing/queue_test_base.h"

namespace sluice::workqueue {
namespace {

using absl::StatusCode;
using net::testing::ChannelClient;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

class ReceiverTest : public QueueTestBase {
 protected:
  net::GrpcStatus Process(const std::string& key, std::int64_t priority = 0,
                          std::int64_t delay_seconds = 0) {
    wire::ProcessRequest request;
    request.set_key(key);
    request.set_priority(priority);
    request.set_delay_seconds(delay_seconds);
    return client_.Call(kProcessPath, request.SerializeAsString()).status;
  }
  StatusOr<wire::KeyState> StateOf(const std::string& key) {
    wire::GetKeyStateRequest request;
    request.set_key(key);
    const auto outcome = client_.Call(kGetKeyStatePath, request.SerializeAsString());
    if (outcome.status.code != StatusCode::kOk) {
      return Status(outcome.status.code, outcome.status.message);
    }
    wire::KeyState state;
    EXPECT_TRUE(state.ParseFromString(outcome.response));
    return state;
  }

  std::unique_ptr<Receiver> receiver_ = *Receiver::Start(
      queue_.get(), {.listen = {.address = "127.0.0.1:0"}, .write_interval = absl::ZeroDuration()});
  ChannelClient client_{receiver_->address()};
};

TEST_F(ReceiverTest, ProcessQueuesTheKey) {
  EXPECT_EQ(Process("a/b c%?#", 7).code, StatusCode::kOk);
  EXPECT_EQ(PriorityOf(Queued("a/b c%?#").metadata), 7);
  EXPECT_EQ(NotBeforeOf(Queued("a/b c%?#").metadata), NoTime());
}

TEST_F(ReceiverTest, OnlyPositiveDelaysCount) {
  EXPECT_EQ(Process("later", 0, 60).code, StatusCode::kOk);
  EXPECT_EQ(NotBeforeOf(Queued("later").metadata), clock_.Now() + absl::Seconds(60));
  EXPECT_EQ(Process("now", 0, -5).code, StatusCode::kOk);
  EXPECT_EQ(NotBeforeOf(Queued("now").metadata), NoTime());
}

TEST_F(ReceiverTest, ErrorsTellTheClientWhatToDo) {
  for (const std::string& key : {std::string(), std::string("a\nb"), std::string(1001, 'k')}) {
    EXPECT_EQ(Process(key).code, StatusCode::kInvalidArgument);
  }
  store_.Fail(StoreCall::kCreate, Unavailable("503"));
  const net::GrpcStatus busy = Process("a");
  EXPECT_EQ(busy.code, StatusCode::kUnavailable);
  EXPECT_THAT(busy.message, StartsWith("Queue() = "));
  store_.Fail(StoreCall::kCreate, Status(StatusCode::kPermissionDenied, "403"));
  const net::GrpcStatus denied = Process("a");
  EXPECT_EQ(denied.code, StatusCode::kInternal);
  EXPECT_EQ(denied.message, "Queue() = 403");
}

TEST_F(ReceiverTest, StateOfAKeyFromQueueToDeadLetter) {
  EXPECT_TRUE(absl::IsNotFound(StateOf("a").status()));
  MustEnqueue("a", {.priority = 100});
  StatusOr<wire::KeyState> state = StateOf("a");
  ASSERT_TRUE(state.ok()) << state.status();
  EXPECT_EQ(state->status(), wire::KeyState::QUEUED);
  EXPECT_EQ(state->priority(), 100);
  EXPECT_EQ(state->queued_time(), absl::ToUnixSeconds(Queued("a").created));
  EXPECT_EQ(state->not_before_time(), kNoTimeUnixSeconds);

  Claim claim = MustStart("a");
  MustEnqueue("a");
  state = StateOf("a");
  ASSERT_TRUE(state.ok()) << state.status();
  EXPECT_EQ(state->status(), wire::KeyState::IN_PROGRESS);
  EXPECT_EQ(state->attempts(), 1);
  EXPECT_EQ(state->queued_time(), 0);

  ASSERT_TRUE(claim.DeadLetter().ok());
  ASSERT_TRUE(bucket_.Delete("queued/a", {}).ok());
  state = StateOf("a");
  ASSERT_TRUE(state.ok()) << state.status();
  EXPECT_EQ(state->status(), wire::KeyState::DEAD_LETTER);
  EXPECT_EQ(state->attempts(), 1);
}

TEST_F(ReceiverTest, OutageOfTheStoreIsNotAMissingKey) {
  MustEnqueue("a");
  store_.Fail(StoreCall::kGet, Unavailable("503"));
  const StatusOr<wire::KeyState> state = StateOf("a");
  EXPECT_TRUE(absl::IsUnavailable(state.status())) << state.status();
  EXPECT_THAT(std::string(Message(state.status())), HasSubstr("503"));
}

TEST_F(ReceiverTest, CallsInFlightCompleteBeforeTheStop) {
  std::promise<void> begun;
  std::promise<void> go_on;
  store_.Before(StoreCall::kCreate, [&] {
    begun.set_value();
    go_on.get_future().wait();
  });
  wire::ProcessRequest request;
  request.set_key("a");
  auto outcome = client_.Start({kProcessPath}, request.SerializeAsString());
  begun.get_future().wait();
  std::jthread stopping([this] { receiver_->Stop(); });
  go_on.set_value();
  EXPECT_EQ(outcome.get().status.code, StatusCode::kOk);
  EXPECT_THAT(Names(), ElementsAre("queued/a"));
}

TEST_F(ReceiverTest, PlaintextForOtherMachinesMustBeAllowed) {
  // Refused before anything listens.
  EXPECT_TRUE(absl::IsFailedPrecondition(
      Receiver::Start(queue_.get(), {.listen = {.address = "0.0.0.0:0"}}).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(
      Receiver::Start(queue_.get(), {.listen = {.address = "127.0.0.1:0", .tls_cert = "a.pem"}})
          .status()));
}

}  // namespace
}  // namespace sluice::workqueue
