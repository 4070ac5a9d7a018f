// SPDX-License-Identifier: Apache-2.0
// What the repair makes of each inconsistency that a lost frame can leave, and that it keeps the
// records next to it. repair_test.cc shows that the engine runs on the result.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/tasks/flows/turn_place.h"
#include "engine/records/frame.h"
#include "engine/records/key_records.h"
#include "engine/records/message_records.h"
#include "engine/records/task_records.h"
#include "engine/recovery/repair.h"
#include "store/keys.h"
#include "store/model_store.h"
#include "store/testing/all_rows.h"

namespace sluice::engine::repair_rules_test {
namespace {

using store::Family;

Time At(std::int64_t second) { return absl::FromUnixSeconds(1'800'000'000 + second); }

class RepairRules : public ::testing::Test {
 protected:
  /// Repairs `rows_`, and checks that a second repair would change nothing.
  void Repair(const std::vector<log::RecoveryReport::Lost>& lost = {}) {
    store::ModelStore store;
    store::Batch batch;
    for (const auto& [key, value] : rows_) batch.Put(key, value);
    ASSERT_TRUE(store.Apply(batch).ok());
    std::vector<std::string> warnings;
    ASSERT_EQ(RepairAfterLoss(store, lost, &warnings), Status());
    rows_ = store::AllRows(store);
    has_warned_ = !warnings.empty();
    ASSERT_EQ(RepairAfterLoss(store, lost, &warnings), Status());
    EXPECT_EQ(store::AllRows(store), rows_);
  }

  store::Rows rows_;
  bool has_warned_ = false;
};

class TaskRepairRules : public RepairRules {
 protected:
  static constexpr core::Incarnation kNumber = 2;

  TaskRepairRules() { PutQueue(); }

  void PutQueue(core::Sequence purged_through = 0) {
    rows_[queue_key_] = EncodeQueue(
        {.name = {{"p", "l"}, "q"}, .incarnation = kNumber, .purged_through = purged_through});
  }
  static std::string Entry(core::Sequence sequence, Time time, const std::string& flow = "") {
    return store::FlowScheduleKey(kNumber, flow, ToMicros(time), sequence);
  }
  void PutTask(core::Sequence sequence, Time time, const std::string& flow = "",
               bool is_ordered = false) {
    const core::TaskBody body{.sequence = sequence,
                              .task_id = "t",
                              .schedule_time = time,
                              .is_ordered = is_ordered,
                              .flow_key = flow};
    rows_[store::BodyKey(kNumber, sequence)] = EncodeBody(body);
    rows_[ScheduleKeyOf(kNumber, body, time)] = "";
  }
  core::QueueCounters Counters() {
    return DecodeCounters(rows_.at(store::CountersKey(kNumber))).value();
  }
  core::FlowRecord Flow(const std::string& key) {
    return DecodeFlow(rows_.at(store::FlowKey(kNumber, key))).value();
  }
  bool TakesTurns() { return DecodeQueue(rows_.at(queue_key_))->takes_turns; }

  const std::string queue_key_ = store::QueueKey("projects/p/locations/l/queues/q");
};

TEST_F(TaskRepairRules, OnlyTheRecordsOfQueuesThatDoNotExistAreRemoved) {
  PutTask(1, At(1));
  rows_[store::DeadLetterKey(kNumber, 9)] = "kept";
  Repair();
  const store::Rows intact = rows_;
  EXPECT_TRUE(intact.contains(store::DeadLetterKey(kNumber, 9)));
  EXPECT_FALSE(TakesTurns());
  for (const core::Incarnation lost : {kNumber - 1, kNumber + 1}) {
    for (const store::KeyRange& range : store::IncarnationRanges(lost))
      rows_[range.from + "x"] = "";
  }
  Repair();
  EXPECT_EQ(rows_, intact);
  EXPECT_TRUE(has_warned_);
}

TEST_F(TaskRepairRules, EachTaskEndsUpWithOneScheduleEntryAtItsCurrentTime) {
  for (const std::string flow : {"", "shop"}) {
    SCOPED_TRACE(flow);
    const core::Sequence first = flow.empty() ? 10 : 20;
    PutTask(first, At(1), flow);
    PutTask(first + 1, At(2), flow);
    rows_[store::ProgressKey(kNumber, first + 1)] = EncodeProgress({.schedule_time = At(50)});
    rows_[Entry(first + 2, At(3), flow)] = "";  // its task was never created
    Repair();
    EXPECT_TRUE(rows_.contains(Entry(first, At(1), flow)));
    EXPECT_TRUE(rows_.contains(Entry(first + 1, At(50), flow)));
    EXPECT_FALSE(rows_.contains(Entry(first + 1, At(2), flow)));
    EXPECT_FALSE(rows_.contains(Entry(first + 2, At(3), flow)));
    EXPECT_EQ(Counters().task_count, flow.empty() ? 2U : 4U);
    EXPECT_TRUE(has_warned_);
  }
}

// A task below a floor would never be sent or removed.
TEST_F(TaskRepairRules, TheFloorsReachEachTaskAndPurgedTasksAreNotCounted) {
  PutQueue(/*purged_through=*/5);
  PutTask(5, At(1));
  PutTask(6, At(20));
  PutTask(7, At(30));
  PutTask(8, At(10), "shop");
  rows_[store::CountersKey(kNumber)] =
      EncodeCounters({.task_count = 9, .body_floor = 7, .schedule_floor = At(30)});
  Repair();
  EXPECT_EQ(Counters().task_count, 3U);
  EXPECT_EQ(Counters().body_floor, 5U);
  EXPECT_EQ(Counters().schedule_floor, At(20));
}

TEST_F(TaskRepairRules, TasksWhoseFlowWasLostGetAFlowAndATurn) {
  PutTask(1, At(20), "shop");
  PutTask(2, At(10), "shop");
  PutTask(3, At(30), "mail", /*is_ordered=*/true);
  const std::string stale_turn = TurnKeyOf(kNumber, {At(5), 77});
  rows_[stale_turn] = "gone";
  Repair();
  EXPECT_EQ(Flow("shop").task_count, 2U);
  EXPECT_EQ(Flow("shop").head, (core::ScheduleKey{At(10), 2}));
  EXPECT_FALSE(Flow("shop").is_ordered);
  EXPECT_TRUE(Flow("mail").is_ordered);
  for (const char* const key : {"shop", "mail"})
    EXPECT_EQ(rows_[TurnKeyOf(kNumber, Flow(key).turn)], key);
  EXPECT_FALSE(rows_.contains(stale_turn));
  EXPECT_EQ(Counters().flow_count, 2U);
  EXPECT_EQ(Counters().flow_task_count, 3U);
  EXPECT_TRUE(TakesTurns());
}

TEST_F(TaskRepairRules, AFlowIsRebuiltOnlyIfItDisagreesWithItsTasks) {
  PutQueue(/*purged_through=*/5);
  PutTask(5, At(1), "shop");
  PutTask(6, At(10), "shop");
  const core::FlowRecord intact{.key = "shop",
                                .limits = {.rate = 3},
                                .task_count = 1,
                                .purged_through = 5,
                                .head = {At(10), 6},
                                .is_head_exact = true,
                                .turn = {At(99), 40},
                                .is_delayed = true,
                                .backoff = core::StoredBackoff{.generation = 1}};
  const auto is_kept = [&](const auto& change) {
    core::FlowRecord flow = intact;
    change(flow);
    rows_[store::FlowKey(kNumber, "shop")] = EncodeFlow(flow);
    Repair();
    const core::FlowRecord found = Flow("shop");
    EXPECT_GE(Counters().last_ticket, found.turn.sequence);
    EXPECT_EQ(Counters().delayed_flow_count, found == flow ? 1U : 0U);
    if (found == flow) return true;
    core::FlowRecord due_now = intact;
    due_now.turn = {absl::UnixEpoch(), Counters().last_ticket};
    due_now.is_delayed = false;
    due_now.backoff.reset();
    EXPECT_EQ(found, due_now);
    return false;
  };
  EXPECT_TRUE(is_kept([](core::FlowRecord&) {}));
  EXPECT_FALSE(is_kept([](core::FlowRecord& flow) { flow.task_count = 2; }));
  EXPECT_FALSE(is_kept([](core::FlowRecord& flow) { flow.purged_through = 4; }));
  EXPECT_FALSE(is_kept([](core::FlowRecord& flow) { flow.purged_through = 6; }));
  EXPECT_FALSE(is_kept([](core::FlowRecord& flow) { flow.head.time = At(9); }));
  for (const int second : {9, 10, 11}) {
    const auto bound = [second](core::FlowRecord& flow) {
      flow.head.time = At(second);
      flow.is_head_exact = false;
    };
    EXPECT_EQ(is_kept(bound), second <= 10) << "a head that is not exact is a lower bound";
  }
  EXPECT_TRUE(is_kept([](core::FlowRecord& flow) { flow.turn.time = core::TimeOfLine(500); }));
  EXPECT_EQ(Counters().last_ticket, 500U) << "the number of a line is a ticket too";
}

TEST_F(TaskRepairRules, AFlowThatAPurgeHasNotReachedYetIsKept) {
  PutQueue(/*purged_through=*/5);
  PutTask(5, At(1), "shop");
  const core::FlowRecord flow{
      .key = "shop", .task_count = 1, .head = {At(1), 5}, .turn = {At(1), 3}};
  rows_[store::FlowKey(kNumber, "shop")] = EncodeFlow(flow);
  Repair();
  EXPECT_EQ(Flow("shop"), flow);
  EXPECT_EQ(Counters().flow_task_count, 0U);
}

TEST_F(TaskRepairRules, KeysAreCountedAgainAndOnlyReportedOnesAreInTheIndex) {
  const auto index = [](const char* key) {
    return store::QueueKeyKey(Family::kFailingKey, kNumber, key);
  };
  for (const core::KeyRecord& record :
       {core::KeyRecord{"failing", {}, {.is_failing = true}}, core::KeyRecord{"healthy", {}, {}},
        core::KeyRecord{"paused", {.is_paused = true}, {.is_failing = true}}}) {
    rows_[store::QueueKeyKey(Family::kKeyRecord, kNumber, record.key)] = EncodeKeyRecord(record);
  }
  rows_[index("healthy")] = "";
  Repair();
  EXPECT_EQ(Counters().key_record_count, 3U);
  EXPECT_EQ(Counters().configured_key_count, 1U);
  EXPECT_EQ(Counters().failing_key_count, 1U);
  EXPECT_TRUE(rows_.contains(index("failing")));
  EXPECT_FALSE(rows_.contains(index("healthy")) || rows_.contains(index("paused")));
  EXPECT_TRUE(TakesTurns()) << "or the pause would not apply";
}

/// A topic with the messages 1 to 30 in three frames, and a subscription.
class MessageRepairRules : public RepairRules {
 protected:
  static constexpr core::Incarnation kTopicNumber = 1;
  static constexpr core::Incarnation kDelivery = 3;

  MessageRepairRules() {
    rows_[topic_key_] = EncodeTopic({.name = {"p", "t"}, .incarnation = kTopicNumber});
    rows_[subscription_key_] = EncodeSubscription({.name = {"p", "s"},
                                                   .incarnation = 2,
                                                   .delivery = kDelivery,
                                                   .topic = {"p", "t"},
                                                   .topic_incarnation = kTopicNumber});
    rows_[extent_key_] = EncodeExtent({.end = 30, .end_time = At(30), .first_kept = 3});
    for (const std::uint32_t last : {10U, 20U, 30U}) {
      rows_[Location(last)] = EncodeLogLocation({.first = last - 9,
                                                 .first_time = At(last),
                                                 .last_time = At(last),
                                                 .frame = log::Position{last} * 100,
                                                 .bytes = 50});
    }
  }

  static std::string Location(core::MessageSequence last) {
    return store::SequenceKey(Family::kMessages, kTopicNumber, last);
  }
  static std::string Done(core::Incarnation owner, core::MessageSequence first) {
    return store::SequenceKey(Family::kDone, owner, first);
  }
  static std::string Progress(core::Incarnation owner, core::MessageSequence sequence) {
    return store::SequenceKey(Family::kDelivery, owner, sequence);
  }
  void PutSnapshot(core::MessageSequence end) {
    rows_[snapshot_key_] = EncodeSnapshot({.name = {"p", "n"},
                                           .topic = {"p", "t"},
                                           .topic_incarnation = kTopicNumber,
                                           .topic_end = end});
  }
  core::TopicExtent Extent() { return DecodeExtent(rows_.at(extent_key_)).value(); }

  const std::string topic_key_ = store::NamedKey(Family::kTopic, "projects/p/topics/t");
  const std::string subscription_key_ =
      store::NamedKey(Family::kSubscription, "projects/p/subscriptions/s");
  const std::string snapshot_key_ = store::NamedKey(Family::kSnapshot, "projects/p/snapshots/n");
  const std::string extent_key_ = store::IncarnationKey(Family::kExtent, kTopicNumber);
  const std::string failed_once_ = EncodeDeliveryProgress({.failures = 1});
};

TEST_F(MessageRepairRules, OnlyTheMessagesInLostFramesAreDropped) {
  store::Rows expected = rows_;
  Repair();
  EXPECT_FALSE(has_warned_);
  Repair({{.from = 2000, .to = 3000}});
  expected.erase(Location(20));
  EXPECT_EQ(rows_, expected);
  EXPECT_TRUE(has_warned_);
}

TEST_F(MessageRepairRules, MessagesThatMovedIntoTheStoreSurviveTheLossOfTheFirstFrame) {
  core::MessageWriter writer;
  writer.Begin("");
  writer.End("data");
  rows_[Location(20)] =
      EncodeLogLocation(MovedLocation({kTopicNumber, {{20, At(20), writer.Take()}}}));
  Repair({{.from = log::kBeginning, .to = 1}});
  EXPECT_TRUE(rows_.contains(Location(20)));
}

TEST_F(MessageRepairRules, MessagesStayWhileATopicASubscriptionOrASnapshotNeedsThem) {
  PutSnapshot(30);
  const std::string id_block = store::SequenceKey(Family::kIdBlock, kTopicNumber, 1);
  rows_[id_block] = "block";
  rows_[Done(kTopicNumber, 5)] = EncodeDoneThrough(6);
  const store::Rows all = rows_;
  for (const std::string& holder : {topic_key_, subscription_key_, snapshot_key_, std::string()}) {
    rows_ = all;
    for (const std::string& key : {topic_key_, subscription_key_, snapshot_key_}) {
      if (key != holder) rows_.erase(key);
    }
    Repair();
    for (const std::string& key : {Location(10), extent_key_, id_block, Done(kTopicNumber, 5)})
      EXPECT_EQ(rows_.contains(key), !holder.empty()) << holder;
    if (holder != subscription_key_) continue;
    EXPECT_TRUE(DecodeSubscription(rows_.at(holder))->is_topic_deleted);
  }
}

TEST_F(MessageRepairRules, OnlyTheProgressOfMessagesThatAreStillToBeDeliveredStays) {
  rows_[Done(kTopicNumber, 5)] = EncodeDoneThrough(6);
  rows_[Done(kDelivery, 8)] = EncodeDoneThrough(9);
  for (const core::MessageSequence kept : {3U, 4U, 7U, 10U})
    rows_[Progress(kDelivery, kept)] = failed_once_;
  const store::Rows expected = rows_;
  for (const core::MessageSequence stale : {2U, 5U, 6U, 8U, 9U})
    rows_[Progress(kDelivery, stale)] = failed_once_;
  rows_[Progress(kDelivery + 1, 4)] = failed_once_;  // of a subscription that was never created
  rows_[Done(kDelivery + 1, 1)] = EncodeDoneThrough(2);
  Repair();
  EXPECT_EQ(rows_, expected);
}

TEST_F(MessageRepairRules, AnAcknowledgementThatWaitsForAnEarlierMessageTakesEffect) {
  store::Rows expected = rows_;
  expected[Done(kDelivery, 12)] = EncodeDoneThrough(12);
  rows_[Progress(kDelivery, 12)] =
      EncodeDeliveryProgress({.ordering_key = "k", .leased = 1, .until = absl::UnixEpoch()});
  Repair();
  EXPECT_EQ(rows_, expected);
}

// Otherwise a new message would get a number that counts as acknowledged already.
TEST_F(MessageRepairRules, ATopicEndsAfterEachMessageThatARecordMentions) {
  const auto end = [this] {
    Repair();
    EXPECT_EQ(Extent().first_kept, 3U);
    return Extent().end;
  };
  rows_[extent_key_] = EncodeExtent({.end = 29, .first_kept = 3});
  EXPECT_EQ(end(), 30U);
  PutSnapshot(31);
  EXPECT_EQ(end(), 31U);
  rows_[Done(kTopicNumber, 31)] = EncodeDoneThrough(32);
  EXPECT_EQ(end(), 32U);
  rows_[Done(kDelivery, 31)] = EncodeDoneThrough(33);
  EXPECT_EQ(end(), 33U);
  rows_[Progress(kDelivery, 34)] = failed_once_;
  EXPECT_EQ(end(), 34U);
  rows_[extent_key_] = EncodeExtent({.end = 40, .first_kept = 3});
  EXPECT_EQ(end(), 40U);
}

TEST_F(MessageRepairRules, ALostExtentCoversTheMessagesThatAreLeft) {
  rows_.erase(extent_key_);
  Repair({{.from = 1000, .to = 1001}});
  EXPECT_EQ(Extent(), (core::TopicExtent{.end = 30, .end_time = At(30), .first_kept = 11}));
  rows_.erase(extent_key_);
  rows_[Done(kDelivery, 1)] = EncodeDoneThrough(30);
  Repair({{.from = 1000, .to = 4000}});
  EXPECT_EQ(Extent().first_kept, 31U);
}

}  // namespace
}  // namespace sluice::engine::repair_rules_test
