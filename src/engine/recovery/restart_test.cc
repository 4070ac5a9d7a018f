// SPDX-License-Identifier: Apache-2.0
// Each kind of stored record has its effect again after a restart (restore_tasks.h and
// restore_messages.h), and one that cannot be read stops the start.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/records/task_records.h"
#include "engine/testing/lane_testing.h"
#include "engine/testing/stored_data.h"
#include "store/keys.h"
#include "store/testing/all_rows.h"

namespace sluice::engine::restart_test {
namespace {

const QueueName kMail{{"p", "l"}, "mail"};
const QueueName kShop{{"p", "l"}, "shop"};
const TopicName kOrders{"p", "orders"};
const SubscriptionName kBilling{"p", "billing"};

class Restarting : public StoredData, private LaneHost {
 protected:
  Restarting() {
    lane_options_.limits.queue_name_reservation = absl::Hours(1);
    Restart();
  }

  Status TryRestart() {
    lane_.reset();
    ++lane_options_.random_seed;
    now_ += absl::Seconds(1);
    SLUICE_ASSIGN_OR_RETURN(const Recovered recovered, Start(/*fresh_id_key=*/77));
    lane_.emplace(lane_options_, store_, static_cast<LaneHost&>(*this));
    SLUICE_RETURN_IF_ERROR(lane_->Recover(recovered.checkpoint, now_));
    Settle();
    return {};
  }
  void Restart() { ASSERT_EQ(TryRestart(), Status()); }

  Reply Call(Command command) {
    const auto reply = std::make_shared<Reply>(Internal("no reply"));
    lane_->Handle(std::move(command), [reply](Reply each) { *reply = std::move(each); }, now_);
    Settle();
    return std::move(*reply);
  }
  template <typename T>
  T Get(Command command) {
    return std::get<T>(Call(std::move(command)).value());
  }
  template <typename T>
  T GetOfMessages(MessageCommand command) {
    return std::get<T>(Get<MessageResult>(std::move(command)));
  }

  /// Returns the generated id of a task that is due in a minute.
  std::string AddTask(const QueueName& queue, std::vector<core::Header> headers = {}) {
    core::NewTask task;
    task.schedule_time = now_ + absl::Minutes(1);
    task.request.url = "http://host/";
    task.request.headers = std::move(headers);
    return Get<core::Task>(CreateTask{queue, task}).body->task_id;
  }
  std::size_t CountTasks(const QueueName& queue) {
    return Get<TaskPage>(ListTasks{queue, 0, 100}).tasks.size();
  }
  core::KeyPage Keys() { return Get<core::KeyPage>(ListKeys{kMail, {.count_max = 10}}); }
  void RunFor(Duration span) {
    RunLaneFor(span, *lane_, &now_, [this] { Settle(); });
  }

  void Subscribe() {
    GetOfMessages<core::Topic>(CreateTopic{kOrders, {}});
    core::SubscriptionConfig config;
    config.dead_letters = core::DeadLetterPolicy{{"p", "dead"}, 5};
    GetOfMessages<core::Topic>(CreateTopic{{"p", "dead"}, {}});
    GetOfMessages<core::Subscription>(CreateSubscription{kBilling, kOrders, config});
  }
  core::MessageId Publish(const std::string& data) {
    core::MessageWriter writer;
    writer.Begin("");
    writer.End(data);
    return GetOfMessages<core::Published>(engine::Publish{kOrders, writer.Take(), {}}).first_id;
  }
  core::PulledMessages Pull() {
    return GetOfMessages<core::PulledMessages>(engine::Pull{kBilling, 10, absl::ZeroDuration()});
  }

  int attempts_ = 0;

 private:
  void Settle() {
    lane_->FinishRound(now_);
    while (!frames_.empty() || !reads_.empty()) {
      for (const Frame& frame : std::exchange(frames_, {}))
        WriteFrame(frame, *log_, store_, *lane_, now_);
      for (const ReadRequest& read : std::exchange(reads_, {}))
        lane_->OnRead(RunRead(store_, *log_, read), now_);
      lane_->FinishRound(now_);
    }
  }
  void Commit(Frame frame) override { frames_.push_back(std::move(frame)); }
  void Read(ReadRequest request) override { reads_.push_back(std::move(request)); }
  void StartAttempt(core::StartAttempt) override { ++attempts_; }
  void StartPush(core::StartPush) override { FAIL() << "no subscription pushes here"; }

  Time now_ = absl::FromUnixSeconds(1'800'000'000);
  LaneOptions lane_options_;
  std::vector<Frame> frames_;
  std::vector<ReadRequest> reads_;
  std::optional<Lane> lane_;
};

TEST_F(Restarting, OldTasksKeepTheirIdsAndNewOnesOverwriteNothing) {
  Get<core::Queue>(CreateQueue{kMail, {}});
  const std::string old = AddTask(kMail);
  Restart();
  Get<core::Queue>(CreateQueue{kShop, {}});
  EXPECT_NE(AddTask(kMail), old);
  EXPECT_EQ(Call(GetTask{{kMail, old}}).status(), Status());
  EXPECT_EQ(CountTasks(kMail), 2U);
  EXPECT_EQ(CountTasks(kShop), 0U);
  EXPECT_EQ(DecodeMeta(store::AllRows(store_).at("M"))->checkpoint.generated_id_key, 77U);
}

TEST_F(Restarting, TheNameOfADeletedQueueStaysReserved) {
  Get<core::Queue>(CreateQueue{kMail, {}});
  ASSERT_EQ(Call(DeleteQueue{kMail}).status(), Status());
  Restart();
  EXPECT_FALSE(Call(CreateQueue{kMail, {}}).ok());
  RunFor(absl::Hours(2));
  EXPECT_EQ(Call(CreateQueue{kMail, {}}).status(), Status());
}

TEST_F(Restarting, TheOnlyKeyOfAQueueStaysPaused) {
  Get<core::Queue>(CreateQueue{kMail, {}});
  AddTask(kMail, {{"Sluice-Key", "acme"}});
  Get<core::KeyUpdate>(UpdateKey{{kMail, "acme"}, {.is_paused = true}});
  Restart();
  RunFor(absl::Minutes(5));
  EXPECT_EQ(attempts_, 0);
  Get<core::KeyUpdate>(UpdateKey{{kMail, "acme"}, {.is_paused = false}});
  RunFor(absl::Minutes(1));
  EXPECT_EQ(attempts_, 1);
}

// Erasing a key would otherwise delete the tasks of others, or miss its own.
TEST_F(Restarting, TheTasksOfAnEarlierReleaseBelongToAKeyOnlyIfTheyNameIt) {
  for (const bool has_key : {false, true}) {
    const core::Incarnation queue = Get<core::Queue>(CreateQueue{kMail, {}}).incarnation;
    std::vector<core::Header> headers;
    if (has_key) headers.push_back({"Sluice-Key", "acme"});
    AddTask(kMail, headers);
    Restart();
    EXPECT_EQ(Keys().unattributed_tasks, 0U);
    Put(store::FlowKey(queue, ""), EncodeFlow({.key = has_key ? "acme" : "host:80"}));
    Restart();
    EXPECT_EQ(Keys().unattributed_tasks, has_key ? 0U : 1U);
    Put(store::FlowKey(queue, ""), EncodeFlow({}));  // as before there were keys
    Restart();
    EXPECT_EQ(Keys().unattributed_tasks, 1U);
    EXPECT_EQ(Keys().keys.at(0).key, "host:80");
    ASSERT_EQ(Call(DeleteQueue{kMail}).status(), Status());
    RunFor(absl::Hours(2));
  }
}

TEST_F(Restarting, MessagesKeepTheirIdsAcknowledgementsAndFailures) {
  Subscribe();
  const core::MessageId failed = Publish("failed");
  Publish("acknowledged");
  const core::PulledMessages first = Pull();
  ASSERT_EQ(first.messages.size(), 2U);
  GetOfMessages<core::AckReport>(
      Acknowledge{kBilling, {{first.subscription, first.messages[1].token}}});
  GetOfMessages<core::AckReport>(ModifyAckDeadlines{
      kBilling, {{first.subscription, first.messages[0].token}}, {absl::ZeroDuration()}});
  Restart();
  const core::MessageId later = Publish("later");
  RunFor(absl::Minutes(1));
  const core::PulledMessages second = Pull();
  ASSERT_EQ(second.messages.size(), 2U);
  EXPECT_EQ(second.messages[0].id, failed);
  EXPECT_EQ(second.messages[0].attempt, 2);
  EXPECT_EQ(second.messages[1].id, later);
}

TEST_F(Restarting, SchemasAndSnapshotsStayAndNewResourcesShareNothingWithOldOnes) {
  Subscribe();
  const auto schema =
      GetOfMessages<core::Schema>(CreateSchema{{"p", "order"}, {.definition = "{}"}});
  const auto snapshot =
      GetOfMessages<core::Snapshot>(CreateSnapshot{{"p", "before"}, kBilling, ""});
  const auto old = GetOfMessages<core::Subscription>(GetSubscription{kBilling});
  Restart();
  EXPECT_EQ(GetOfMessages<core::Schema>(GetSchema{{"p", "order"}}), schema);
  EXPECT_EQ(GetOfMessages<core::Snapshot>(GetSnapshot{{"p", "before"}}).expire_time,
            snapshot.expire_time);
  EXPECT_GT(GetOfMessages<core::Topic>(CreateTopic{{"p", "new"}, {}}).incarnation, old.delivery);
}

TEST_F(Restarting, ARecordThatCannotBeReadStopsTheStartInsteadOfBeingSkipped) {
  using enum store::Family;
  const core::Incarnation queue = Get<core::Queue>(CreateQueue{kMail, {}}).incarnation;
  ASSERT_TRUE(store_.Flush().ok());
  for (const std::string& key :
       {store::QueueKey("q"), store::CountersKey(queue), store::FlowKey(queue, ""),
        store::ReservationKey(kShop.ToString()), store::DeadHeadKey(queue, 1),
        store::NamedKey(kOperation, "o"), store::NamedKey(kTopic, "t"),
        store::NamedKey(kSchema, "s"), store::NamedKey(kSnapshot, "n"),
        store::NamedKey(kSubscription, "s"), store::IncarnationKey(kExtent, 1),
        store::SequenceKey(kIdBlock, 1, 1), store::SequenceKey(kDone, 1, 1),
        store::SequenceKey(kDelivery, 1, 1)}) {
    Put(key, "?");
    EXPECT_FALSE(TryRestart().ok()) << key.front();
    store_.Crash();
  }
  EXPECT_EQ(TryRestart(), Status());
}

}  // namespace
}  // namespace sluice::engine::restart_test
