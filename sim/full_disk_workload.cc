// SPDX-License-Identifier: Apache-2.0
#include "sim/full_disk_workload.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/tasks/testing/flow_requests.h"

namespace sluice::sim {
namespace {

constexpr int kBacklogSize = 24;  // of each queue, and of the subscription
constexpr int kDeliveriesMax = 5;
constexpr int kFinalStatus = 410;
constexpr Duration kTaskTtlShortest = absl::Hours(24 * 10);
constexpr Duration kCreationTime = absl::Seconds(10);  // after which a backlog is on the disk
constexpr Duration kFullTimeMin = absl::Minutes(3);
constexpr Duration kFullTimeMax = absl::Minutes(15);

/// What the receiver does with a task.
enum class Fate : std::uint8_t { kSucceeds, kFails, kIsRefusedForGood, kFailsUntilRoom };

struct FullDiskTask {
  Fate fate = Fate::kSucceeds;
  bool is_acknowledged = false;
  bool has_succeeded = false;
  int attempts = 0;
};

struct FullDiskQueue {
  std::int32_t attempts_max = -1;
  std::vector<Fate> fates;  // a new task gets one of these
  std::map<std::string, FullDiskTask> tasks = {};
};

class FullDiskWorkload final : public Workload {
 public:
  FullDiskWorkload(World& world, Duration chaos_time)
      : world_(world), random_(world.random()), chaos_time_(chaos_time) {
    world.receivers().on_attempt = [this](const core::StartAttempt& attempt) { Serve(attempt); };
    world.receivers().on_end = [](const core::TaskEnded&) {};
  }

  void Begin() override {
    if (world_.options().is_cluster) return world_.Fail("full-disk needs a single server");
    using enum Fate;
    PrepareExpiringQueue();
    CreateQueue("healthy", {.fates = {kSucceeds}});
    CreateQueue("failing", {random_.Pick(1, 3), {kSucceeds, kFails, kFails, kIsRefusedForGood}});
    CreateQueue("retrying", {.fates = {kSucceeds, kFailsUntilRoom, kFailsUntilRoom}});
    CreateQueue("doomed", {2, {kFails, kIsRefusedForGood}});
    CreateMessages();
    for (const char* name : {"healthy", "failing", "retrying", "doomed"})
      CreateBacklog(name, world_.now() + kCreationTime);
    world_.RunUntil(world_.now() + kCreationTime);
    chaos_end_ = world_.now() + chaos_time_;
    ScheduleBallast(absl::Seconds(10));
    ScheduleNewTask();
    SchedulePull(absl::Seconds(60));
  }

  void ServerCrashed() override {}
  void FaultsStopped() override {}

  // The disk stays full for a while after the faults have stopped.
  bool IsDrained() override {
    if (has_room_) return Backlog("failing") == 0 && CountTasks(std::nullopt) == 0;
    if (!full_since_) {
      full_since_ = world_.now();
      FillDisk(reserve() / 2 + random_.Below(reserve() / 2));
    }
    const Duration full_for = world_.now() - *full_since_;
    if (full_for < kFullTimeMin) return false;
    // Messages that wait for the disk count towards the subscription's limit of held messages.
    const bool is_good_message_missing =
        good_messages_ != good_messages_delivered_ &&
        world_.server().options().lane.message_limits.held_max > bad_message_count_;
    if (CountTasks("healthy") > 0 || is_good_message_missing) {
      if (full_for > kFullTimeMax) world_.Fail("healthy work does not drain on a full disk");
      return false;
    }
    RemoveDoomedQueue();
    world_.Trace("the disk has room");
    world_.server().LeaveFree(std::nullopt);
    has_room_ = true;
    return false;
  }

  void CheckFinalState() override {
    for (const auto& [name, queue] : queues_) {
      if (name != "doomed") CheckEnds(name, queue);
    }
    const std::uint64_t letters = Backlog("dead");
    if (letters < bad_message_count_ || letters > kBacklogSize)
      world_.Fail(fmt::format("{} bad messages made {} dead letters", bad_message_count_, letters));
  }

 private:
  static QueueName NameOf(const std::string& queue) { return {{"p", "l"}, queue}; }
  [[nodiscard]] std::uint64_t reserve() { return world_.server().options().reserve_bytes; }
  std::size_t LargeSize() { return random_.Below(reserve() / 40); }

  /// Returns nothing after a failure.
  std::optional<engine::Result> MustCall(const std::string& what, engine::Command command) {
    const std::optional<engine::Reply> reply = world_.Call(what, std::move(command));
    if (reply && reply->ok()) return **reply;
    world_.Fail(fmt::format("{}: {}", what, reply ? Message(reply->status()) : "no reply"));
    return std::nullopt;
  }

  // --- The disk ---

  void FillDisk(std::uint64_t free_bytes) {
    world_.Trace("another program leaves {} bytes free", free_bytes);
    world_.server().LeaveFree(free_bytes);
  }

  void ScheduleBallast(Duration within) {
    world_.loop().At(world_.now() + random_.UpTo(within), [this] {
      if (world_.now() > chaos_end_) return;
      if (!world_.server().is_running()) return ScheduleBallast(absl::Seconds(1));
      FillDisk(reserve() / 2 +
               random_.Below(random_.Pick(reserve() / 2, reserve(), 4 * reserve())));
      ScheduleBallast(absl::Seconds(60));
    });
  }

  // --- Tasks ---

  void CreateQueue(const std::string& name, FullDiskQueue queue,
                   std::optional<Duration> task_ttl = std::nullopt) {
    core::QueuePatch patch =
        core::testing::WithFlowControl(random_.Pick("off", "on", "ordered"),
                                       {.max_dispatches_per_second = random_.Pick<double>(5, 500),
                                        .max_concurrent_dispatches = random_.Pick(3, 1000),
                                        .max_attempts = queue.attempts_max,
                                        .min_backoff = absl::Seconds(1),
                                        .max_backoff = absl::Seconds(random_.Pick(1, 10)),
                                        .task_ttl = task_ttl});
    const auto targets = std::make_shared<core::TargetPatch>(*patch.targets);
    targets->headers->push_back(
        {std::string(kQueueOptionsHeader), fmt::format("history=full no-retry={}", kFinalStatus)});
    patch.targets = targets;
    queues_[name] = std::move(queue);
    MustCall("create queue " + name, engine::CreateQueue{NameOf(name), patch});
  }

  /// Its tasks become due within two minutes of `from`, in half of the runs all at once.
  void CreateBacklog(const std::string& name, Time from) {
    const Duration spread = absl::Seconds(random_.Pick(0, 60));
    const Time due = from + random_.UpTo(absl::Seconds(60));
    for (int i = 0; i < kBacklogSize; ++i)
      CreateTask(name, LargeSize(), due + random_.UpTo(spread));
  }

  /// Moves the time to shortly before the queue's backlog expires.
  void PrepareExpiringQueue() {
    CreateQueue("expiring", {.fates = {Fate::kFails}}, kTaskTtlShortest);
    if (random_.OneIn(2)) MustCall("pause expiring", engine::PauseQueue{NameOf("expiring")});
    const Time wake_up = world_.now() + kTaskTtlShortest - absl::Seconds(random_.Between(20, 120));
    CreateBacklog("expiring", wake_up);
    world_.RunUntil(world_.now() + kCreationTime);
    world_.loop().Suspend(wake_up - world_.now());
  }

  void CreateTask(const std::string& name, std::size_t bytes, Time due) {
    FullDiskQueue& queue = queues_.at(name);
    core::NewTask task = core::testing::TaskWithKey(fmt::format("k{}", random_.Below(4)));
    task.task_id = fmt::format("t{}", queue.tasks.size());
    task.schedule_time = due;
    task.request.body.assign(bytes, 'x');
    FullDiskTask& record = queue.tasks[task.task_id];
    record.fate = queue.fates[random_.Below(queue.fates.size())];
    world_.Send(fmt::format("create task {}/{}", name, task.task_id),
                engine::CreateTask{NameOf(name), task},
                [this, &record](const engine::Reply& reply) {
                  record.is_acknowledged = reply.ok();
                  if (absl::IsResourceExhausted(reply.status()))
                    ++world_.report().counts["tasks refused"];
                });
  }

  void ScheduleNewTask() {
    world_.loop().At(world_.now() + random_.UpTo(absl::Seconds(6)), [this] {
      if (world_.now() > chaos_end_) return;
      CreateTask(random_.Pick("healthy", "failing", "retrying"), 100, world_.now());
      ScheduleNewTask();
    });
  }

  void Serve(const core::StartAttempt& attempt) {
    const std::string what = attempt.queue.queue_id + "/" + attempt.task.body->task_id;
    world_.Trace("attempt {} of {}", attempt.task.progress.dispatch_count, what);
    ++world_.report().counts["attempts"];
    FullDiskQueue& queue = queues_.at(attempt.queue.queue_id);
    FullDiskTask& task = queue.tasks.at(attempt.task.body->task_id);
    ++task.attempts;
    if ((queue.attempts_max > 0 && task.attempts > queue.attempts_max) ||
        attempt.task.progress.previous_response == kFinalStatus) {
      world_.Fail(what + " gets an attempt too many");
    }
    core::AttemptOutcome outcome;
    if (task.fate == Fate::kSucceeds || (task.fate == Fate::kFailsUntilRoom && has_room_)) {
      task.has_succeeded = true;
      outcome.http_status = 200;
    } else {
      outcome.http_status = task.fate == Fate::kIsRefusedForGood ? kFinalStatus : 500;
      outcome.response = std::make_shared<core::KeptResponse>(
          core::KeptResponse{.body = std::string(random_.Below(500), 'e')});
    }
    world_.loop().At(world_.now() + random_.UpTo(absl::Milliseconds(200)),
                     [this, process_id = world_.process_id(), id = attempt.id, outcome] {
                       if (process_id == world_.process_id() && world_.server().is_running())
                         world_.server().FinishAttempt(id, outcome);
                     });
  }

  /// Counts the tasks of one queue, or of all.
  std::uint64_t CountTasks(const std::optional<std::string>& name) {
    const auto result = MustCall("count tasks", engine::CollectStats{});
    if (!result) return 0;
    std::uint64_t count = 0;
    for (const engine::NamedStats& queue : std::get<std::vector<engine::NamedStats>>(*result)) {
      if (!name || queue.name.queue_id == *name) count += queue.stats.task_count;
      world_.report().counts["queues seen waiting for the disk"] += queue.stats.waits_for_disk;
      world_.report().counts["queues seen slowed down"] +=
          queue.stats.paused_for_disk_until.has_value();
    }
    return count;
  }

  void RemoveDoomedQueue() {
    const QueueName name = NameOf("doomed");
    MustCall("purge", engine::PurgeQueue{name});
    if (CountTasks("doomed") > 0) world_.Fail("a purge on a full disk has left tasks");
    MustCall("delete dead letters", engine::DeleteDeadLetters{name, {.count_max = 1000}});
    MustCall("delete queue", engine::DeleteQueue{name});
    world_.RunUntil(world_.now() + absl::Seconds(20));  // for the writes that follow
  }

  void CheckEnds(const std::string& name, const FullDiskQueue& queue) {
    std::set<std::string> dead;
    core::DeadLetterSelection selection{.count_max = 1000};
    do {
      const auto result =
          MustCall("list dead letters", engine::ListDeadLetters{NameOf(name), selection});
      if (!result) return;
      const auto& step = std::get<core::DeadLetterStep>(*result);
      for (const core::DeadLetter& letter : step.letters) dead.insert(letter.task.body->task_id);
      selection.after = step.next;
    } while (selection.after);
    world_.report().counts["dead letters"] += dead.size();
    for (const auto& [id, task] : queue.tasks) {
      if (task.is_acknowledged && !task.has_succeeded && !dead.contains(id))
        world_.Fail(fmt::format("{}/{} has neither succeeded nor a dead letter", name, id));
    }
  }

  // --- Messages ---

  void CreateMessages() {
    const auto call = [this](const std::string& what, engine::MessageCommand command) {
      MustCall(what, std::move(command));
    };
    // The subscription `orders` keeps the messages in the log.
    for (const char* name : {"orders", "dead"}) {
      call("create topic", engine::CreateTopic{{"p", name}, {}});
      call("create subscription", engine::CreateSubscription{{"p", name}, {"p", name}, {}});
    }
    core::SubscriptionConfig config;
    config.dead_letters = {{"p", "dead"}, kDeliveriesMax};
    call("create subscription",
         engine::CreateSubscription{{"p", "failing"}, {"p", "orders"}, config});
    core::MessageWriter writer;
    for (int i = 0; i < kBacklogSize; ++i) {
      const bool is_good = random_.OneIn(6);
      const std::string data =
          is_good ? fmt::format("good {}", i) : std::string(3 * LargeSize(), 'x');
      if (is_good) good_messages_.insert(data);
      writer.Begin("");
      writer.End(data);
    }
    bad_message_count_ = kBacklogSize - good_messages_.size();
    call("publish", engine::Publish{{"p", "orders"}, writer.Take(), {}});
  }

  void SchedulePull(Duration within) {
    world_.loop().At(world_.now() + random_.UpTo(within), [this] {
      if (is_subscription_empty_) return;
      world_.Send("pull", engine::MessageCommand(engine::Pull{{"p", "failing"}, 100, {}}),
                  [this](const engine::Reply& reply) {
                    if (!reply.ok()) return;
                    const auto& result = std::get<engine::MessageResult>(*reply);
                    // In a new event: a reply must not call the lane.
                    world_.loop().At(world_.now(), [this, pulled = std::get<core::PulledMessages>(
                                                              result)] { Settle(pulled); });
                  });
      SchedulePull(absl::Seconds(4));
    });
  }

  void Settle(const core::PulledMessages& pulled) {
    engine::Acknowledge good{{"p", "failing"}, {}};
    engine::ModifyAckDeadlines bad{{"p", "failing"}, {}, {absl::ZeroDuration()}};
    for (const core::DeliveredMessage& message : pulled.messages) {
      if (message.attempt > kDeliveriesMax)
        world_.Fail(fmt::format("message {} gets an attempt too many", message.id));
      const std::string_view data = message.view().data();
      const bool is_good = data.starts_with("good");
      if (is_good) good_messages_delivered_.emplace(data);
      (is_good ? good.ids : bad.ids).push_back({pulled.subscription, message.token});
    }
    const auto ignore = [](const engine::Reply&) {};
    if (!good.ids.empty()) world_.Send("ack", engine::MessageCommand(good), ignore);
    if (!bad.ids.empty()) world_.Send("nack", engine::MessageCommand(bad), ignore);
  }

  std::uint64_t Backlog(const std::string& subscription) {
    const auto result = MustCall(
        "explain " + subscription,
        engine::MessageCommand(engine::ExplainSubscription{{"p", subscription}, std::nullopt}));
    if (!result) return 0;
    const std::uint64_t backlog =
        std::get<core::SubscriptionExplanation>(std::get<engine::MessageResult>(*result))
            .stats.backlog;
    if (subscription == "failing") is_subscription_empty_ = backlog == 0;
    return backlog;
  }

  World& world_;
  Random& random_;
  const Duration chaos_time_;
  Time chaos_end_;
  std::map<std::string, FullDiskQueue> queues_;
  std::set<std::string> good_messages_;
  std::set<std::string> good_messages_delivered_;
  std::uint64_t bad_message_count_ = 0;
  bool is_subscription_empty_ = false;
  std::optional<Time> full_since_;  // when the disk was filled for the last time
  bool has_room_ = false;
};

}  // namespace

std::unique_ptr<Workload> MakeFullDiskWorkload(World& world, Duration chaos_time) {
  return std::make_unique<FullDiskWorkload>(world, chaos_time);
}

}  // namespace sluice::sim
