// SPDX-License-Identifier: Apache-2.0
// After the loss of any frames of a log, the next start continues with all others.
#include "engine/recovery/repair.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/testing/rounds.h"
#include "engine/ledger/scan_family.h"
#include "engine/testing/lane_testing.h"
#include "env/sim/file_system.h"
#include "log/log.h"
#include "store/model_store.h"
#include "store/testing/all_rows.h"

namespace sluice::engine {
namespace {

constexpr int kSeeds = Rounds(30);
constexpr int kSteps = 250;
constexpr char kLogDir[] = "log";

/// A lane on a simulated disk, whose targets respond at once.
class RepairHarness : private LaneHost {
 public:
  explicit RepairHarness(std::uint64_t seed) : random_(seed) {
    EXPECT_TRUE(disk_.CreateDirectory(kLogDir).ok());
    const auto nothing = [](log::Position, std::string_view) { return absl::OkStatus(); };
    log::RecoveryReport report;
    log_ = log::Log::Open(disk_, kLogDir, {}, log::kBeginning, nothing, &report).value();
    Start(Checkpoint{});
  }

  /// Runs random commands of clients.
  void RunCommands() {
    for (int i = 0; i < 2; ++i) Send(CreateQueue{Queue(i), Patch()});
    for (int i = 0; i < kSteps; ++i) Step();
    Settle();
  }

  /// Restarts with a store that misses some frames, and repairs it.
  void LoseFrames(std::vector<std::string>* warnings) {
    lane_.reset();
    store_ = std::make_unique<store::ModelStore>();
    Checkpoint checkpoint;
    std::vector<log::RecoveryReport::Lost> lost;
    for (std::size_t i = 0; i < written_.size(); ++i) {
      const WrittenFrame& frame = written_[i];
      if (Below(8) == 0) {
        const bool is_last = i + 1 == written_.size();
        lost.push_back({frame.position, is_last ? frame.position + 1 : written_[i + 1].position});
        continue;
      }
      const StatusOr<DecodedFrame> decoded = DecodeFrame(frame.payload);
      ASSERT_TRUE(decoded.ok()) << decoded.status();
      checkpoint = decoded->checkpoint;
      ASSERT_TRUE(store_->Apply(BatchForStore(*decoded, frame.position)).ok());
    }
    const Status repaired = RepairAfterLoss(*store_, lost, warnings);
    ASSERT_TRUE(repaired.ok()) << repaired;
    ++checkpoint.epoch;
    Start(checkpoint);
  }

  /// Runs until every task is sent; all attempts succeed.
  void RunAllTasks() {
    do_attempts_succeed_ = true;
    for (int i = 0; i < 2; ++i) Send(ResumeQueue{Queue(i)});
    RunFor(absl::Hours(3));
  }

  /// Publishes messages and checks that every subscription delivers them.
  void ExpectDelivery() {
    for (int topic = 0; topic < 2; ++topic) Send(Publish("last words", Topic(topic)));
    Settle();
    for (const core::Subscription& subscription : Subscriptions()) {
      if (subscription.is_topic_deleted || subscription.is_detached) continue;
      bool has_come = false;
      for (int tries = 0; tries < 100 && !has_come; ++tries) {
        for (const core::DeliveredMessage& each : PullAndAcknowledge(subscription.name)) {
          has_come = has_come || each.view().data() == "last words";
        }
        RunFor(absl::Minutes(1));  // for earlier leases and retries
      }
      EXPECT_TRUE(has_come) << subscription.name.ToString();
    }
  }

  [[nodiscard]] const store::Store& store() const { return *store_; }

 private:
  static QueueName Queue(int i) { return {{"p", "l"}, fmt::format("q{}", i)}; }
  static TopicName Topic(int i) { return {"p", fmt::format("t{}", i)}; }
  static SubscriptionName Sub(int i) { return {"p", fmt::format("s{}", i)}; }
  static SnapshotName Snap(int i) { return {"p", fmt::format("n{}", i)}; }
  static core::QueuePatch Patch() {
    core::QueuePatch patch;
    patch.max_attempts = 4;
    patch.max_backoff = absl::Seconds(20);
    return patch;
  }
  std::uint64_t Below(std::uint64_t n) { return random_() % n; }
  int Index(int n) { return static_cast<int>(Below(static_cast<std::uint64_t>(n))); }

  MessageCommand Publish(const std::string& data, const TopicName& topic) {
    core::MessageWriter writer;
    for (int i = 0; i < 3; ++i) {
      writer.Begin(Below(2) == 0 ? "key" : "");
      writer.End(data);
    }
    return engine::Publish{topic, writer.Take(), {}};
  }

  core::SubscriptionConfig AnyConfig() {
    core::SubscriptionConfig config;
    config.is_ordered = Below(2) == 0;
    config.is_exactly_once = Below(2) == 0;
    config.retains_acked = Below(3) == 0;
    if (Below(3) == 0) config.dead_letters = core::DeadLetterPolicy{Topic(0), 5};
    return config;
  }

  Command AnyCommand() {
    const QueueName queue = Queue(Index(2));
    const TaskName task{queue, fmt::format("task{}", Index(20))};
    switch (Below(24)) {
      case 0:
        return CreateQueue{queue, Patch()};
      case 1:
        return Below(4) == 0 ? Command(DeleteQueue{queue}) : Command(PauseQueue{queue});
      case 2:
        return Below(4) == 0 ? Command(PurgeQueue{queue}) : Command(ResumeQueue{queue});
      case 3:
        return DeleteTask{task};
      case 4:
        return RunTask{task};
      case 5:
        return RedriveDeadLetters{queue, {}};
      case 6:
        return MessageCommand(CreateTopic{Topic(Index(2)), {}});
      case 7:
        return Below(3) == 0 ? MessageCommand(DeleteTopic{Topic(Index(2))})
                             : MessageCommand(GetTopic{Topic(0)});
      case 8:
      case 9:
        return MessageCommand(CreateSubscription{Sub(Index(4)), Topic(Index(2)), AnyConfig()});
      case 10:
        return Below(3) == 0 ? MessageCommand(DeleteSubscription{Sub(Index(4))})
                             : MessageCommand(GetSubscription{Sub(0)});
      case 11:
        return MessageCommand(CreateSnapshot{Snap(Index(2)), Sub(Index(4)), ""});
      case 12:
        return MessageCommand(DeleteSnapshot{Snap(Index(2))});
      case 13:
        return MessageCommand(Seek{Sub(Index(4)), Snap(Index(2))});
      case 14:
        return MessageCommand(Seek{Sub(Index(4)), now_ - absl::Seconds(Index(60))});
      case 15:
      case 16:
      case 17:
        return Publish("words", Topic(Index(2)));
      default: {
        core::NewTask created;
        if (Below(2) == 0) created.task_id = task.task_id;
        created.schedule_time = now_ + absl::Seconds(Index(60));
        created.request.url = fmt::format("http://t{}/", Index(4));
        return CreateTask{queue, created};
      }
    }
  }

  void Step() {
    if (Below(4) == 0) {
      const SubscriptionName name = Sub(Index(4));
      const core::PulledMessages pulled = Pull(name);
      std::vector<core::AckId> done;
      std::vector<core::AckId> failed;
      for (const core::DeliveredMessage& each : pulled.messages) {
        const std::uint64_t fate = Below(3);
        if (fate < 2) (fate == 0 ? done : failed).push_back({pulled.subscription, each.token});
      }
      if (!done.empty()) Send(MessageCommand(Acknowledge{name, done}));
      if (!failed.empty()) {
        Send(MessageCommand(ModifyAckDeadlines{name, failed, {absl::ZeroDuration()}}));
      }
    } else {
      Send(AnyCommand());
    }
    if (Below(3) == 0) RunFor(absl::Seconds(Index(15)));
  }

  using Slot = std::shared_ptr<std::optional<Reply>>;
  Slot Send(Command command) {
    auto slot = std::make_shared<std::optional<Reply>>();
    lane_->Handle(std::move(command), [slot](Reply reply) { *slot = std::move(reply); }, now_);
    lane_->FinishRound(now_);
    if (Below(2) == 0) Settle();  // otherwise the next command may share the frame
    return slot;
  }

  core::PulledMessages Pull(const SubscriptionName& name) {
    const Slot slot = Send(MessageCommand(engine::Pull{name, 10, absl::ZeroDuration()}));
    Settle();
    RunFor(absl::Seconds(3));
    if (!slot->has_value() || !(*slot)->ok()) return {};
    return std::get<core::PulledMessages>(std::get<MessageResult>(***slot));
  }
  std::vector<core::DeliveredMessage> PullAndAcknowledge(const SubscriptionName& name) {
    core::PulledMessages pulled = Pull(name);
    std::vector<core::AckId> ids;
    for (const auto& each : pulled.messages) ids.push_back({pulled.subscription, each.token});
    Send(MessageCommand(Acknowledge{name, ids}));
    return std::move(pulled.messages);
  }
  std::vector<core::Subscription> Subscriptions() {
    const Slot slot = Send(MessageCommand(ListSubscriptions{"p", "", 100}));
    Settle();
    return std::get<std::vector<core::Subscription>>(std::get<MessageResult>(***slot));
  }

  void Start(const Checkpoint& checkpoint) {
    LaneOptions options;
    options.message_cache_bytes = 1;  // messages come from the log
    lane_.emplace(options, *store_, static_cast<LaneHost&>(*this));
    const Status recovered = lane_->Recover(checkpoint, now_);
    ASSERT_TRUE(recovered.ok()) << recovered;
    lane_->FinishRound(now_);
    Settle();
  }

  void Settle() {
    while (!frames_.empty() || !reads_.empty() || !attempts_.empty()) {
      while (!frames_.empty()) Write();
      for (const ReadRequest& read : std::exchange(reads_, {})) {
        lane_->OnRead(RunRead(*store_, *log_, read), now_);
      }
      for (const core::StartAttempt& attempt : std::exchange(attempts_, {})) {
        core::AttemptOutcome outcome;
        outcome.http_status = do_attempts_succeed_ || Below(2) == 0 ? 200 : 500;
        lane_->OnAttemptFinished(attempt.id, outcome, now_);
      }
      lane_->FinishRound(now_);
    }
  }
  void Write() {
    const Frame frame = std::move(frames_.front());
    frames_.pop_front();
    written_.push_back(WriteFrame(frame, *log_, *store_, *lane_, now_));
  }
  void RunFor(Duration span) {
    Settle();
    RunLaneFor(span, *lane_, &now_, [this] { Settle(); });
  }

  // --- LaneHost ---
  void Commit(Frame frame) override { frames_.push_back(std::move(frame)); }
  void Read(ReadRequest request) override { reads_.push_back(std::move(request)); }
  void StartAttempt(core::StartAttempt attempt) override {
    attempts_.push_back(std::move(attempt));
  }
  void StartPush(core::StartPush) override { FAIL() << "no subscription pushes here"; }

  std::mt19937_64 random_;
  Time now_ = absl::FromUnixSeconds(1'800'000'000);
  env::SimFileSystem disk_{1};
  std::unique_ptr<log::Log> log_;
  std::unique_ptr<store::ModelStore> store_ = std::make_unique<store::ModelStore>();
  std::vector<WrittenFrame> written_;
  std::deque<Frame> frames_;
  std::vector<ReadRequest> reads_;
  std::vector<core::StartAttempt> attempts_;
  bool do_attempts_succeed_ = false;
  std::optional<Lane> lane_;
};

std::size_t RowsOf(const store::Store& store, store::Family family) {
  std::size_t rows = 0;
  EXPECT_TRUE(ScanFamily(store, family, [&rows](std::string_view, std::string_view) {
                ++rows;
                return absl::OkStatus();
              }).ok());
  return rows;
}

TEST(Repair, AStoreWithoutLostFramesWorksAfterTheRepair) {
  std::size_t warned = 0;
  for (std::uint64_t seed = 0; seed < kSeeds && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RepairHarness harness(seed);
    harness.RunCommands();
    std::vector<std::string> warnings;
    harness.LoseFrames(&warnings);
    warned += warnings.empty() ? 0 : 1;
    harness.RunAllTasks();
    // Every remaining task was sent.
    EXPECT_EQ(RowsOf(harness.store(), store::Family::kSchedule), 0u);
    EXPECT_EQ(RowsOf(harness.store(), store::Family::kBody), 0u);
    harness.ExpectDelivery();
  }
  EXPECT_GT(warned, kSeeds / 2) << "hardly any loss needed a repair";
}

TEST(Repair, ACompleteStoreIsNotChanged) {
  RepairHarness harness(1);
  harness.RunCommands();
  store::ModelStore copy;
  store::Batch batch;
  const store::Rows rows = store::AllRows(harness.store());
  for (const auto& [key, value] : rows) batch.Put(key, value);
  ASSERT_TRUE(copy.Apply(batch).ok());
  std::vector<std::string> warnings;
  ASSERT_TRUE(RepairAfterLoss(copy, {}, &warnings).ok());
  EXPECT_THAT(warnings, testing::IsEmpty());
  EXPECT_EQ(store::AllRows(copy), rows);
}

}  // namespace
}  // namespace sluice::engine
