// SPDX-License-Identifier: Apache-2.0
// Tests what leaves a lane and when: replies and attempts only after the commit of the frame that
// they depend on (ARCHITECTURE.md, rules 1 and 2). Also reads of changes that are not in the store
// yet, and cold commands, which run again without side effects.
#include "engine/lane/lane.h"
#include "base/cluster_format.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>

#include "engine/client_wait.h"
#include "engine/records/erasure_records.h"
#include "engine/records/task_records.h"
#include "engine/recovery/recovery.h"
#include "env/sim/file_system.h"
#include "log/log.h"
#include "store/keys.h"
#include "store/model_store.h"
#include "store/testing/all_rows.h"

namespace sluice::engine {
namespace {

const Time kNow = absl::FromUnixSeconds(1'800'000'000);
const QueueName kQueue{{"p", "l"}, "q"};

// Keeps the requests of the lane until the test answers them.
class HeldHost : public LaneHost {
 public:
  void Commit(Frame frame) override { frames.push_back(std::move(frame)); }
  void Read(ReadRequest request) override { reads.push_back(std::move(request)); }
  void StartAttempt(core::StartAttempt attempt) override { attempts.push_back(std::move(attempt)); }
  void StartPush(core::StartPush) override { FAIL() << "no subscription pushes here"; }
  std::optional<std::uint32_t> cluster_format() const override { return format; }

  std::optional<std::uint32_t> format;
  std::vector<Frame> frames;
  std::vector<ReadRequest> reads;
  std::vector<core::StartAttempt> attempts;
};

class LaneTest : public testing::Test {
 protected:
  explicit LaneTest(double cold_fraction = 0) : store_({1, cold_fraction}) {
    EXPECT_TRUE(disk_.CreateDirectory("log").ok());
    const auto nothing = [](log::Position, std::string_view) { return absl::OkStatus(); };
    log::RecoveryReport report;
    auto log = log::Log::Open(disk_, "log", {}, log::kBeginning, nothing, &report);
    EXPECT_TRUE(log.ok()) << log.status();
    log_ = *std::move(log);
    lane_.emplace(LaneOptions{}, store_, host_);
    EXPECT_TRUE(lane_->Recover(Checkpoint{}, kNow).ok());
    Settle();
  }

  // Submits a command. The returned slot gets the reply.
  std::shared_ptr<std::optional<Reply>> Send(Command command) {
    auto slot = std::make_shared<std::optional<Reply>>();
    lane_->Handle(std::move(command), [slot](Reply reply) { *slot = std::move(reply); }, now_);
    lane_->FinishRound(now_);
    return slot;
  }

  void CommitNext() {
    ASSERT_FALSE(host_.frames.empty());
    lane_->OnCommitted(host_.frames.front().number);
    ASSERT_TRUE(
        store_.Apply(BatchForStore(host_.frames.front(), {}, host_.frames.front().number)).ok());
    applied_ = host_.frames.front().number;
    checkpoint_ = host_.frames.front().checkpoint;
    host_.frames.erase(host_.frames.begin());
    lane_->FinishRound(now_);
  }

  // Answers all requests until there are no more.
  void Settle() {
    while (!host_.frames.empty() || !host_.reads.empty()) {
      if (!host_.frames.empty()) {
        CommitNext();
        lane_->OnApplied(applied_);
      }
      std::vector<ReadRequest> reads;
      reads.swap(host_.reads);
      for (const ReadRequest& read : reads) lane_->OnRead(RunRead(store_, *log_, read), now_);
      lane_->FinishRound(now_);
    }
  }

  static Command Create(std::string id, Duration in = absl::Hours(1)) {
    core::NewTask task;
    task.task_id = std::move(id);
    task.schedule_time = kNow + in;
    task.request.url = "http://t/";
    return CreateTask{kQueue, task};
  }

  void MakeQueue() {
    const auto reply = Send(CreateQueue{kQueue, {}});
    Settle();
    ASSERT_TRUE(reply->has_value() && (*reply)->ok());
  }

  Time now_ = kNow;  // what the clock says
  store::ModelStore store_;
  env::SimFileSystem disk_{1};
  std::unique_ptr<log::Log> log_;
  HeldHost host_;
  std::optional<Lane> lane_;
  FrameNumber applied_ = 0;
  Checkpoint checkpoint_;  // of the last frame written
};

TEST_F(LaneTest, LateWorkChangesNothingAndCountsAsDroppedOrRefused) {
  MakeQueue();
  const auto code_at = [this](std::chrono::milliseconds waited) {
    const ClientWait client{.since = {}, .deadline = env::MonotonicTime(std::chrono::seconds(10))};
    Command create = Create("a");
    create.client = &client;
    Status status = Internal("no reply");
    lane_->Handle(
        std::move(create), [&status](const Reply& reply) { status = reply.status(); }, now_,
        client.since + waited);
    lane_->FinishRound(now_);
    Settle();
    return status.code();
  };
  EXPECT_EQ(code_at(std::chrono::seconds(11)), absl::StatusCode::kDeadlineExceeded);
  EXPECT_EQ(code_at(std::chrono::seconds(12)), absl::StatusCode::kDeadlineExceeded);
  EXPECT_EQ(code_at(std::chrono::milliseconds(9500)), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(code_at(std::chrono::seconds(8)), absl::StatusCode::kOk);  // the name was still free
  EXPECT_EQ(lane_->late_stats().dropped, 2u);
  EXPECT_EQ(lane_->late_stats().refused, 1u);
}

TEST_F(LaneTest, ErasuresAreCountedAcrossRestarts) {
  MakeQueue();
  for (const std::uint64_t count : {1U, 2U}) {
    lane_.emplace(LaneOptions{}, store_, host_);
    ASSERT_TRUE(lane_->Recover(checkpoint_, now_).ok());
    const auto reply = Send(ForgetKey{{kQueue, "acme"}});
    Settle();
    EXPECT_TRUE(reply->value().ok());
    EXPECT_EQ(ReadErasures(store_)->count, count);
  }
}

TEST_F(LaneTest, AClusterStatesTheFormatOfItsDataOnlyAboveFormat7AndNeverLowersIt) {
  const auto stated_after_restart = [this](std::uint32_t format, std::uint32_t stated) {
    host_.format = format;
    checkpoint_.data_format = stated;
    lane_.emplace(LaneOptions{}, store_, host_);
    EXPECT_TRUE(lane_->Recover(checkpoint_, now_).ok());
    checkpoint_ = {};  // until the start's frame is committed
    lane_->FinishRound(now_);
    Settle();
    return checkpoint_.data_format;
  };
  EXPECT_EQ(stated_after_restart(7, 0), 0U);
  EXPECT_EQ(stated_after_restart(7, 7), 7U)
      << "the data of a single server has founded the cluster";
  EXPECT_EQ(stated_after_restart(8, 0), 8U);
}

TEST_F(LaneTest, AReplayDoesNotCopyWhatWasErasedAfterItsRead) {
  MakeQueue();
  const auto run = [this](Command command) {
    const auto reply = Send(std::move(command));
    Settle();
    return reply->value().value();
  };
  run(Create("original"));
  run(DeleteTask{{kQueue, "original"}});
  HistoryQuery query{.queues = {kQueue}, .count_max = 10};
  const HistoryNumber number = std::get<HistoryPage>(run(ReadHistory{query})).rows.at(0).number;
  const auto copy = [&](const std::string& id) {
    const Result added = run(AddTasks{.queue = kQueue,
                                      .tasks = {{.task = std::get<CreateTask>(Create(id)).task}},
                                      .originals = {{id, number}}});
    return std::get<std::vector<Status>>(added);
  };
  EXPECT_EQ(copy("before"), std::vector{Status()});
  query.erases = true;
  run(ReadHistory{query});
  EXPECT_TRUE(copy("after").empty());
  EXPECT_EQ(lane_->task_stats().tasks_created, 2U);
}

TEST_F(LaneTest, DeadLettersKeepTheirKeysAcrossRestartsAlsoIfTheirHeadsLackThem) {
  LaneOptions options;
  options.limits.dead_letters_max = 3;
  const auto restart = [&] {
    lane_.emplace(options, store_, host_);
    ASSERT_TRUE(lane_->Recover(checkpoint_, now_).ok());
    Settle();
  };
  const auto exhaust = [&](const std::string& host) {
    core::NewTask task;
    task.request.url = "http://" + host;
    now_ += absl::Seconds(1);
    Send(CreateTask{kQueue, task});
    Settle();
    ASSERT_EQ(host_.attempts.size(), 1u);
    lane_->OnAttemptFinished(std::exchange(host_.attempts, {}).front().id,
                             {.kind = core::AttemptOutcome::Kind::kResponse, .http_status = 400},
                             now_);
    lane_->FinishRound(now_);
    Settle();
  };
  const auto stored_keys = [&] {
    std::vector<std::string> keys;
    for (const auto& [key, value] : store::AllRows(store_)) {
      if (store::DecodeDeadHeadKey(key).ok()) keys.push_back(DecodeDeadLetterHead(value)->key);
    }
    return keys;
  };
  restart();
  Send(CreateQueue{kQueue, {.max_attempts = 1}});
  for (const char* host : {"small", "large", "large"}) exhaust(host);
  store::Batch old_heads;  // as releases before 0.3.0 stored them
  for (const auto& [key, value] : store::AllRows(store_)) {
    if (!store::DecodeDeadHeadKey(key).ok()) continue;
    core::DeadLetterHead head = DecodeDeadLetterHead(value).value();
    head.key.clear();
    old_heads.Put(key, EncodeDeadLetterHead(head));
  }
  ASSERT_TRUE(store_.Apply(old_heads).ok());
  EXPECT_EQ(stored_keys(), (std::vector<std::string>{"", "", ""}));
  for (int i = 0; i < 3; ++i) {
    restart();
    exhaust("large");
  }
  EXPECT_EQ(stored_keys(), (std::vector<std::string>{"", "large:80", "large:80"}));
  restart();
  exhaust("small");
  EXPECT_EQ(stored_keys(), (std::vector<std::string>{"large:80", "large:80", "small:80"}));
}

TEST_F(LaneTest, AFrameThatIsHeldOpenGathersCommands) {
  MakeQueue();
  for (const char* id : {"a", "b"}) {
    lane_->Handle(Create(id), [](Reply) {}, kNow);
    lane_->FinishRound(kNow, /*may_close=*/false);
    EXPECT_TRUE(host_.frames.empty());
    EXPECT_TRUE(lane_->has_frame_to_close());
  }
  lane_->FinishRound(kNow);
  EXPECT_EQ(host_.frames.size(), 1u);
  EXPECT_TRUE(lane_->is_committing());
  EXPECT_FALSE(lane_->has_frame_to_close());
}

TEST_F(LaneTest, AWriteIsAnsweredAfterItsFrameIsCommittedAndNotBefore) {
  const auto reply = Send(CreateQueue{kQueue, {}});
  EXPECT_FALSE(reply->has_value());
  ASSERT_EQ(host_.frames.size(), 1u);
  CommitNext();
  ASSERT_TRUE(reply->has_value());
  EXPECT_TRUE((*reply)->ok());
}

// After a crash there is the whole batch or nothing, because a torn frame is discarded.
TEST_F(LaneTest, ABatchAndItsOperationAreInOneFrame) {
  MakeQueue();
  CreateTasks batch;
  batch.call.queue = kQueue;
  batch.call.operation_id = "id";
  for (const char* id : {"a", "b", "c"}) {
    batch.tasks.emplace_back().task = std::get<CreateTask>(Create(id)).task;
  }
  const auto reply = Send(batch);
  EXPECT_FALSE(reply->has_value());
  ASSERT_EQ(host_.frames.size(), 1u);
  const std::string changes = host_.frames.front().batch.bytes();
  for (const std::string& key :
       {store::NameKey(1, "a"), store::NameKey(1, "b"), store::NameKey(1, "c"),
        store::NamedKey(store::Family::kOperation, batch.call.name().ToString())}) {
    EXPECT_NE(changes.find(key), std::string::npos);
  }
  CommitNext();
  ASSERT_TRUE(reply->has_value());
  EXPECT_EQ(std::get<core::BatchResult>(***reply).tasks.size(), 3u);
  EXPECT_EQ(lane_->task_stats().tasks_created, 3u);
}

TEST_F(LaneTest, AReadWaitsForTheChangesItSaw) {
  MakeQueue();
  Send(Create("a"));
  const auto get = Send(GetTask{TaskName{kQueue, "a"}});
  EXPECT_FALSE(get->has_value()) << "the reply tells of a task that a crash could still undo";
  CommitNext();
  ASSERT_TRUE(get->has_value());
  EXPECT_TRUE((*get)->ok());
}

TEST_F(LaneTest, AReadOfDurableStateIsAnsweredAtOnce) {
  MakeQueue();
  const auto get = Send(GetQueue{kQueue});
  ASSERT_TRUE(get->has_value());
  EXPECT_TRUE((*get)->ok());
}

TEST_F(LaneTest, CommandsDuringACommitShareTheNextFrame) {
  MakeQueue();
  const auto first = Send(Create("a"));
  const auto second = Send(Create("b"));
  const auto third = Send(Create("c"));
  EXPECT_EQ(host_.frames.size(), 1u) << "one frame at a time";
  CommitNext();
  EXPECT_TRUE(first->has_value());
  EXPECT_FALSE(second->has_value());
  ASSERT_EQ(host_.frames.size(), 1u);
  CommitNext();
  EXPECT_TRUE(second->has_value());
  EXPECT_TRUE(third->has_value());
}

TEST_F(LaneTest, AnAttemptLeavesAfterItsStartIsDurable) {
  MakeQueue();
  Send(Create("a", absl::ZeroDuration()));
  EXPECT_TRUE(host_.attempts.empty());
  while (!host_.frames.empty() && host_.attempts.empty()) CommitNext();
  ASSERT_EQ(host_.attempts.size(), 1u);
  // The committed frame has the start of the attempt.
  std::string progress;
  const auto lookup = store_.Get(store::ProgressKey(1, host_.attempts[0].task.body->sequence),
                                 store::ReadMode::kBlocking, &progress);
  ASSERT_TRUE(lookup.ok());
  ASSERT_EQ(*lookup, store::Lookup::kFound);
  EXPECT_EQ(DecodeProgress(progress)->dispatch_count, 1);
}

TEST_F(LaneTest, ChangesNotInTheStoreAreReadFromTheOverlay) {
  MakeQueue();
  Send(Create("a"));
  CommitNext();  // committed, but not yet reported as applied
  store_.Crash();
  const auto get = Send(GetTask{TaskName{kQueue, "a"}});
  ASSERT_TRUE(get->has_value());
  EXPECT_TRUE((*get)->ok());
}

TEST_F(LaneTest, AListingSeesTheOverlayToo) {
  MakeQueue();
  Send(Create("a"));
  Send(Create("b"));
  const auto list = Send(ListTasks{kQueue, 0, 10});
  Settle();
  ASSERT_TRUE(list->has_value() && (*list)->ok());
  EXPECT_EQ(std::get<TaskPage>(***list).tasks.size(), 2u);
}

TEST_F(LaneTest, PagesFollowEachOtherWithoutGapOrRepeat) {
  MakeQueue();
  for (const char* id : {"a", "b", "c", "d", "e"}) Send(Create(id));
  Settle();
  std::vector<std::string> seen;
  core::Sequence after = 0;
  do {
    const auto list = Send(ListTasks{kQueue, after, 2});
    Settle();
    ASSERT_TRUE(list->has_value() && (*list)->ok());
    const auto& page = std::get<TaskPage>(***list);
    for (const core::Task& task : page.tasks) seen.push_back(task.body->task_id);
    after = page.next_after;
  } while (after != 0);
  EXPECT_EQ(seen, (std::vector<std::string>{"a", "b", "c", "d", "e"}));
}

TEST_F(LaneTest, AFullDiskRefusesOnlyNewWork) {
  MakeQueue();
  Send(Create("a"));
  Settle();
  lane_->SetDiskSpace({.level = DiskLevel::kLow});
  const auto create = Send(Create("b"));
  const auto remove = Send(DeleteTask{TaskName{kQueue, "a"}});
  Settle();
  ASSERT_TRUE(create->has_value());
  EXPECT_TRUE(absl::IsResourceExhausted((*create)->status()));
  ASSERT_TRUE(remove->has_value());
  EXPECT_TRUE((*remove)->ok());
  lane_->SetDiskSpace({});
  const auto again = Send(Create("b"));
  Settle();
  EXPECT_TRUE((*again)->ok());
}

TEST_F(LaneTest, AFullDiskStopsAttemptsAndASpentOneAlsoTheErasureOfPurgedTasks) {
  MakeQueue();
  Send(Create("a", absl::ZeroDuration()));
  Send(Create("b", absl::Seconds(1)));
  Settle();
  lane_->SetDiskSpace({.level = DiskLevel::kFull});
  now_ += absl::Minutes(1);
  const auto explained = Send(ExplainTask{TaskName{kQueue, "b"}});
  Settle();
  EXPECT_EQ(host_.attempts.size(), 1u);
  EXPECT_EQ(std::get<core::Explanation>(explained->value().value()).waits.front().reason,
            core::Wait::Reason::kDiskSlowdown);

  lane_->SetDiskSpace({.level = DiskLevel::kSpent});
  Send(PurgeQueue{kQueue});
  EXPECT_TRUE(host_.reads.empty());
  lane_->SetDiskSpace({.level = DiskLevel::kFull});
  lane_->FinishRound(now_);
  EXPECT_FALSE(host_.reads.empty());
}

TEST_F(LaneTest, TimeNeverGoesBackwards) {
  MakeQueue();
  lane_->FinishRound(kNow + absl::Minutes(5));
  Send(Create("a", absl::ZeroDuration()));  // with the earlier clock
  ASSERT_FALSE(host_.frames.empty());
  EXPECT_GE(host_.frames.back().checkpoint.time, kNow + absl::Minutes(5));
}

TEST_F(LaneTest, TimeGoesOnWhenTheClockWasSetBack) {
  MakeQueue();
  Send(Create("a", absl::Seconds(90)));
  Settle();
  const auto at = [this](Time now) {
    now_ = now;
    lane_->FinishRound(now);
    Settle();
    return host_.attempts.size();
  };
  const Time earlier = kNow - absl::Hours(2);
  EXPECT_EQ(at(earlier), 0U);
  EXPECT_EQ(lane_->NextDeadline(), earlier + absl::Seconds(90)) << "by the clock";
  EXPECT_EQ(at(earlier + absl::Seconds(99)), 0U);
  EXPECT_EQ(at(earlier + absl::Seconds(101)), 1U) << "nine tenths of the clock's pace";
  at(kNow + absl::Hours(1));
  Send(Create("b"));
  EXPECT_EQ(host_.frames.back().checkpoint.time, now_) << "the clock has caught up";
}

TEST_F(LaneTest, ATaskIsSentByTheClockAfterThatWasSetBack) {
  MakeQueue();
  now_ = kNow - absl::Hours(2);
  const Command one = Create("a", absl::Seconds(60) - absl::Hours(2));
  Send(one);
  CreateTasks batch{.call = {.queue = kQueue}, .tasks = {}};
  batch.tasks.emplace_back().task = std::get<CreateTask>(one).task;
  batch.tasks.back().task.task_id = "b";
  Send(batch);
  Settle();
  const auto at = [this](Duration after) {
    now_ = kNow - absl::Hours(2) + after;
    lane_->FinishRound(now_);
    Settle();
    return host_.attempts.size();
  };
  EXPECT_EQ(at(absl::Seconds(59)), 0U);
  EXPECT_EQ(at(absl::Seconds(61)), 2U);
}

TEST_F(LaneTest, AShortJumpOfTheClockSendsAndExpiresNothing) {
  MakeQueue();
  Send(Create("a"));
  Send(Create("b"));
  Send(DeleteTask{TaskName{kQueue, "b"}});
  Settle();
  const Duration ahead = absl::Hours(24 * 40);
  const Duration passed = now_ - absl::UnixEpoch();
  for (int second = 1; second <= 30; ++second) {
    lane_->FinishRound({kNow + ahead, passed + absl::Seconds(second)});
    Settle();
  }
  now_ = kNow + absl::Seconds(31);
  const auto get = Send(GetTask{TaskName{kQueue, "a"}});
  const auto again = Send(Create("b"));
  Settle();
  EXPECT_TRUE((*get)->ok()) << (*get)->status();
  EXPECT_TRUE(absl::IsAlreadyExists((*again)->status())) << (*again)->status();
  EXPECT_TRUE(host_.attempts.empty());
  EXPECT_EQ(lane_->now(), now_);
}

TEST_F(LaneTest, AStartAfterADayFreesNamesAndEndsNoTask) {
  Send(CreateQueue{kQueue, {.task_ttl = absl::Hours(240)}});
  Send(PauseQueue{kQueue});
  Send(Create("kept"));
  Send(Create("done"));
  Send(DeleteTask{TaskName{kQueue, "done"}});
  Settle();
  for (int n = 0; n < 2; ++n) {
    now_ += absl::Hours(239);
    lane_.emplace(LaneOptions{}, store_, host_);
    ASSERT_TRUE(lane_->Recover(checkpoint_, now_).ok());
    Settle();
    const auto kept = Send(GetTask{TaskName{kQueue, "kept"}});
    const auto again = Send(Create("done"));
    Send(DeleteTask{TaskName{kQueue, "done"}});
    Settle();
    EXPECT_TRUE((*kept)->ok()) << (*kept)->status();
    EXPECT_TRUE((*again)->ok()) << (*again)->status();
  }
}

class ColdLaneTest : public LaneTest {
 protected:
  ColdLaneTest() : LaneTest(1.0) {}
};

TEST_F(ColdLaneTest, AColdCommandRunsAgainAfterItsRead) {
  MakeQueue();
  const auto create = Send(Create("a"));
  EXPECT_FALSE(host_.reads.empty()) << "the name must be looked up on disk";
  EXPECT_TRUE(host_.frames.empty()) << "a cold command leaves no trace";
  Settle();
  ASSERT_TRUE(create->has_value());
  EXPECT_TRUE((*create)->ok());
  EXPECT_GE(lane_->task_stats().commands_cold, 1u);
}

TEST_F(ColdLaneTest, ANewTaskStaysInMemoryIfItIsDueSoon) {
  MakeQueue();
  const auto is_cold = [this](Duration in) {
    const auto created = Send(Create("", in));
    Settle();
    const std::string id = std::get<core::Task>(***created).body->task_id;
    const std::uint64_t before = lane_->task_stats().commands_cold;
    const auto got = Send(GetTask{TaskName{kQueue, id}});
    Settle();
    EXPECT_TRUE((*got)->ok()) << (*got)->status();
    return lane_->task_stats().commands_cold > before;
  };
  EXPECT_FALSE(is_cold(absl::Seconds(30)));
  EXPECT_TRUE(is_cold(absl::Hours(1)));
}

// The expiry of a cold task takes several reads. Each result arrives in the round of a LookAhead.
TEST_F(ColdLaneTest, AnOutlookIsNotSettledBetweenTwoReadsOfDueWork) {
  MakeQueue();
  Send(PauseQueue{kQueue});
  Send(Create("a"));
  Settle();
  ASSERT_EQ(lane_->task_stats().tasks_created, 1u);
  now_ += core::kTaskTtlDefault;
  bool is_settled = false;
  for (int round = 0; round < 100 && !is_settled; ++round) {
    for (const ReadRequest& read : std::exchange(host_.reads, {}))
      lane_->OnRead(RunRead(store_, *log_, read), now_);
    const auto reply = Send(LookAhead{});
    while (!host_.frames.empty()) {
      CommitNext();
      lane_->OnApplied(applied_);
    }
    is_settled = std::get<Outlook>(reply->value().value()).is_settled;
  }
  EXPECT_TRUE(is_settled);
  EXPECT_EQ(lane_->task_stats().tasks_ended[static_cast<std::size_t>(core::TaskEnd::kExpired)], 1u);
}

TEST_F(ColdLaneTest, TwoColdCreatesOfOneNameMakeOneTask) {
  MakeQueue();
  const auto first = Send(Create("a"));
  const auto second = Send(Create("a"));
  Settle();
  ASSERT_TRUE(first->has_value() && second->has_value());
  EXPECT_EQ((*first)->ok() + (*second)->ok(), 1);
}

}  // namespace
}  // namespace sluice::engine
