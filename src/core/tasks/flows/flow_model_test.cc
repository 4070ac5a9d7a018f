// SPDX-License-Identifier: Apache-2.0
//
// Checks the rules of flow control over random histories, with crashes, cold reads, late answers
// and a cache of very few flows. The model knows only what clients and receivers see. The variables
// of machine_model_test.cc select the seeds.

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "base/testing/rounds.h"
#include "core/tasks/testing/flow_requests.h"
#include "core/tasks/testing/machine_harness.h"

namespace sluice::core::flow_model_test {
namespace {

constexpr Duration kBackoff = absl::Seconds(2);
constexpr double kQueueRate = 8;

struct Settings {
  std::string text;
  KeyLimits limits = {};
  bool is_ordered = false;
};

struct KnownTask {
  std::string id;
  Time due;
  int open = 0;
};

struct KnownKey {
  std::map<Sequence, KnownTask> tasks;
  KeyLimits limits;
  bool is_ordered = false;
  int open = 0;
  std::vector<Time> starts;  // since its limits last changed
  Time last_start = absl::InfinitePast();
  Time paused_until = absl::InfinitePast();
  bool may_be_throttled = false;
  bool is_failing = false;  // it has had a failure in this process, but no success
  bool has_succeeded = false;
  std::set<std::string> overtaken_by;  // while it could have sent
};

class History {
 public:
  explicit History(std::uint64_t seed) : random_(seed), limits_(RandomLimits()), h_(limits_) {
    if (Pick(2) == 0) h_.ledger().MakeReadsCold();
    concurrency_ = OneOf<int>({2, 5, 10});
    may_turn_off_ = Pick(5) == 0;
    shares_host_ = Pick(3) == 0;
    Configure();
  }

  void Run() {
    for (int step = 0; step < 400 && !::testing::Test::HasFailure(); ++step) {
      Step();
      Observe();
    }
    Drain();
  }

  [[nodiscard]] int fair_turns() const { return fair_turns_; }

 private:
  int Pick(std::size_t n) { return static_cast<int>(random_() % n); }
  template <typename T>
  T OneOf(const std::vector<T>& all) {
    return all[random_() % all.size()];
  }
  static const std::string& KeyOf(const TaskBody& body) { return body.request.headers[0].value; }

  TaskLimits RandomLimits() {
    TaskLimits limits;
    limits.window_rows_max = OneOf<std::size_t>({1, 2, 4, 64});
    limits.window_rows_low = OneOf<std::size_t>({0, 2});
    limits.prefetch_rows_max = OneOf<std::size_t>({1, 4});
    limits.purge_rows_max = OneOf<std::size_t>({1, 4});
    limits.flow_cache_bytes = OneOf<std::size_t>({0, 2500, 1 << 20});
    limits.in_flight_max = OneOf<int>({10, 5000});
    return limits;
  }

  void Step() {
    const int dice = Pick(200);
    if (dice < 50) return Create();
    if (dice < 85) return Finish(OneOf<int>({200, 200, 200, 200, 200, 500, 500, 429}));
    if (dice < 120) return h_.SkipTo(h_.now() + absl::Milliseconds(125) * Pick(12));
    if (dice < 140) return h_.Advance();
    if (dice < 160) return Answer();
    if (dice < 178) return Settle();
    if (dice < 188) return DeleteOrRun();
    if (dice < 191) return h_.ledger().EvictAll();
    if (dice < 194) return Configure();
    if (dice < 196) return Resume();
    if (dice < 199) return Crash();
    ASSERT_TRUE(h_.PurgeQueue("q").ok());
    for (auto& [name, key] : keys_) key.tasks.clear();
  }

  void Configure() {
    const Settings before = settings_;
    settings_ = OneOf<Settings>({{""},
                                 {"on"},
                                 {"ordered", {}, true},
                                 {"concurrency=2", {0, 0, 2}},
                                 {"rate=15/m", {0.25}},
                                 {"rate=1/s burst=3", {1, 3}},
                                 {"ordered rate=1/s", {1}, true}});
    if (may_turn_off_ && Pick(2) == 0) {
      settings_ = {OneOf<std::string>({"off", "throttle=queue"})};
      was_off_ = true;
    }
    const QueuePatch patch{.max_dispatches_per_second = kQueueRate,
                           .max_concurrent_dispatches = concurrency_,
                           .max_attempts = -1,
                           .min_backoff = kBackoff,
                           .max_backoff = kBackoff};
    const bool has_tasks =
        std::ranges::any_of(keys_, [](const auto& each) { return !each.second.tasks.empty(); });
    const bool is_refused =
        has_tasks && settings_.is_ordered && !before.is_ordered && !may_restore_order_;
    ASSERT_EQ(h_.UpdateQueue("q", testing::WithFlowControl(settings_.text, patch)).ok(),
              !is_refused);
    if (is_refused) {
      settings_ = before;
      return;
    }
    may_restore_order_ |= before.is_ordered;
    for (auto& [name, key] : keys_) key.starts.clear();
    is_rescanning_ = true;
  }

  void Create() {
    const std::string name(1, static_cast<char>('a' + std::min(Pick(7), Pick(7))));
    const Settings own =
        name == "c" && Pick(4) > 0 ? Settings{"rate=30/m concurrency=1", {0.5, 0, 1}} : Settings{};
    NewTask task = testing::TaskWithKey(name, own.text);
    if (!shares_host_) task.request.url = "http://" + name;
    if (Pick(4) == 0) task.schedule_time = h_.now() + absl::Seconds(Pick(30) - 10);
    const StatusOr<Task> created = h_.CreateTask("q", task);
    ASSERT_TRUE(created.ok()) << created.status();
    if (settings_.is_ordered) {
      ASSERT_TRUE(created->body->is_ordered);
    }
    may_restore_order_ &= created->body->is_ordered;
    KnownKey& key = keys_[name];
    if (key.tasks.empty()) key.is_ordered = settings_.is_ordered;
    if (std::exchange(key.limits, own.limits) != own.limits) key.starts.clear();
    key.tasks[created->body->sequence] = {created->body->task_id, created->body->schedule_time};
  }

  void DeleteOrRun() {
    KnownKey& key = keys_[std::string(1, static_cast<char>('a' + Pick(7)))];
    if (key.tasks.empty()) return;
    const auto task = std::next(key.tasks.begin(), Pick(key.tasks.size()));
    ASSERT_TRUE(h_.ExplainTask("q", task->second.id).ok());
    if (Pick(3) == 0) {
      ASSERT_TRUE(h_.DeleteTask("q", task->second.id).ok());
      key.tasks.erase(task);
    } else if (Pick(2) == 0) {
      ASSERT_TRUE(h_.RunTask("q", task->second.id).ok());
      forced_.insert(h_.open().back().id);
      task->second.due = h_.now();
    }
  }

  void Finish(int status) {
    if (h_.open().empty()) return;
    const StartAttempt attempt = h_.open()[random_() % h_.open().size()];
    const Duration retry_after = absl::Seconds(status == 429 ? 1 + Pick(20) : 0);
    h_.Finish(attempt.id, {.http_status = status, .retry_after = retry_after});
    KnownKey& key = keys_[KeyOf(*attempt.task.body)];
    --key.open;
    --open_;
    key.has_succeeded |= status == 200;
    key.is_failing = !key.has_succeeded;
    const auto task = key.tasks.find(attempt.task.body->sequence);
    if (task == key.tasks.end()) return;
    if (status == 429) {
      key.paused_until = std::max(key.paused_until, h_.now() + retry_after);
      key.may_be_throttled = true;
    }
    if (status == 200) {
      key.tasks.erase(task);
      if (forced_.contains(attempt.id)) key.paused_until = absl::InfinitePast();
    } else if (--task->second.open == 0) {
      task->second.due = h_.GetTask("q", task->second.id)->progress.schedule_time;
    }
  }

  void Answer() {
    if (h_.pending().empty()) return;
    const std::size_t index = random_() % h_.pending().size();
    Pick(2) == 0 ? h_.Read(h_.pending()[index]) : h_.Deliver(index);
  }

  void EndBackoffs(bool is_rate_restored) {
    for (auto& [name, key] : keys_) {
      key.paused_until = absl::InfinitePast();
      if (is_rate_restored) key.may_be_throttled = false;
    }
    is_rescanning_ = true;
  }

  void Resume() {
    const StatusOr<Queue> queue = h_.ResumeQueue("q");
    EndBackoffs(queue->takes_turns);
  }

  void Crash() {
    h_.Restart();
    may_restore_order_ = false;
    EndBackoffs(true);
    forced_.clear();
    last_seen_ = 0;
    open_ = 0;
    for (auto& [name, key] : keys_) {
      key.open = 0;
      key.is_failing = key.has_succeeded = false;
      for (auto& [sequence, task] : key.tasks) task.open = 0;
    }
  }

  /// Afterwards no key may be waiting without a reason.
  void Settle() {
    h_.Settle();
    Observe();
    is_rescanning_ = false;
    const StatusOr<QueueStats> stats = h_.machine().Stats(testing::TestQueue("q"), h_.now());
    for (const auto& [name, key] : keys_) {
      if (!CanSend(key)) continue;
      EXPECT_TRUE(stats->next_schedule_time || stats->keys.count == 0) << "it would count as idle";
      EXPECT_LE(stats->next_schedule_time.value_or(h_.now()), h_.now());
      EXPECT_TRUE(stats->tokens < 1 || open_ >= std::min(concurrency_, limits_.in_flight_max - 1))
          << name << " is stranded";
    }
  }

  [[nodiscard]] KeyLimits LimitsOf(const KnownKey& key) const {
    KeyLimits limits = settings_.limits;
    if (key.limits.rate > 0) limits = {key.limits.rate, limits.burst, key.limits.concurrency};
    limits.burst = std::max(limits.burst, 1);
    if (limits.concurrency == 0) limits.concurrency = concurrency_;
    if (key.is_ordered) limits.concurrency = 1;
    return limits;
  }

  /// The sequence of the task that must be sent next, or zero if none is due.
  [[nodiscard]] Sequence NextTask(const KnownKey& key) const {
    ScheduleKey next{absl::InfiniteFuture(), 0};
    for (const auto& [sequence, task] : key.tasks) {
      if (task.open == 0) next = std::min(next, {task.due, sequence});
      if (key.is_ordered) break;
    }
    return next.time <= h_.now() ? next.sequence : 0;
  }

  /// False in case of doubt.
  [[nodiscard]] bool CanSend(const KnownKey& key) const {
    const KeyLimits limits = LimitsOf(key);
    const double rate = key.may_be_throttled ? 0.09 : limits.rate;
    const bool may_be_held = shares_host_ || open_ >= concurrency_ - concurrency_ / 5;
    return !was_off_ && !is_rescanning_ && !may_be_held && NextTask(key) != 0 &&
           key.open < limits.concurrency && key.paused_until <= h_.now() &&
           (rate == 0 || key.last_start + absl::Seconds(1 / rate) <= h_.now());
  }

  void CheckStart(const std::string& name, KnownKey& key, Sequence sequence) {
    const KeyLimits limits = LimitsOf(key);
    EXPECT_EQ(sequence, NextTask(key)) << name << " is out of order";
    EXPECT_LT(key.open, limits.concurrency) << name;
    EXPECT_LE(key.paused_until, h_.now()) << name;
    key.starts.push_back(h_.now());
    for (std::size_t i = 0; i < key.starts.size() && limits.rate > 0; ++i) {
      EXPECT_LE(key.starts.size() - i,
                limits.burst + limits.rate * absl::ToDoubleSeconds(h_.now() - key.starts[i]) + 1e-6)
          << name << " exceeds its rate";
    }
    key.last_start = h_.now();
    key.overtaken_by.clear();
    for (auto& [other_name, other] : keys_) {
      // Keys take turns within their class. Eviction moves them to another.
      const bool shares_class =
          key.is_failing && other.is_failing && limits_.flow_cache_bytes > 10'000;
      if (other_name == name || !shares_class || !CanSend(other)) continue;
      EXPECT_TRUE(other.overtaken_by.insert(name).second)
          << name << " has overtaken " << other_name << " twice";
      ++fair_turns_;
    }
  }

  void Observe() {
    for (const StartAttempt& attempt : h_.open()) {
      if (attempt.id <= last_seen_) continue;
      last_seen_ = attempt.id;
      const TaskBody& body = *attempt.task.body;
      KnownKey& key = keys_[KeyOf(body)];
      if (!forced_.contains(attempt.id)) {
        EXPECT_LT(open_, concurrency_);
        if (!was_off_) CheckStart(KeyOf(body), key, body.sequence);
      }
      ++key.tasks.at(body.sequence).open;
      ++key.open;
      ++open_;
    }
    for (auto& [name, key] : keys_) {
      if (!CanSend(key)) key.overtaken_by.clear();
    }
  }

  /// All tasks must succeed, and no record of a flow may remain.
  void Drain() {
    const Time end = h_.now() + absl::Hours(2);
    while (h_.now() < end && !::testing::Test::HasFailure()) {
      Settle();
      if (h_.open().empty()) h_.SkipTo(std::min(end, h_.machine().NextDeadline()));
      Finish(200);
      Observe();
    }
    if (::testing::Test::HasFailure()) return;
    for (const auto& [name, key] : keys_) EXPECT_TRUE(key.tasks.empty()) << name;
    EXPECT_TRUE(h_.ledger().queues().begin()->second.flows.empty());
  }

  std::mt19937_64 random_;
  TaskLimits limits_;
  testing::MachineHarness h_;
  int concurrency_ = 0;
  Settings settings_;
  std::map<std::string, KnownKey> keys_;
  std::set<AttemptId> forced_;
  AttemptId last_seen_ = 0;
  int open_ = 0;
  int fair_turns_ = 0;
  bool may_turn_off_ = false;
  bool shares_host_ = false;  // then any key may have to wait for it
  bool was_off_ = false;      // from then on, only the loss of tasks is checked
  bool may_restore_order_ = false;
  bool is_rescanning_ = false;  // stored turns may be late until the loads are answered
};

TEST(FlowModel, RandomHistoriesKeepTheRules) {
  const SeedRange seeds(500);
  std::uint64_t fair_turns = 0;
  for (std::uint64_t seed = seeds.first; seed < seeds.end; ++seed) {
    History history(seed);
    history.Run();
    ASSERT_FALSE(HasFailure()) << "run again with SLUICE_SEED=" << seed
                               << " core_machine_model_test";
    fair_turns += static_cast<std::uint64_t>(history.fair_turns());
  }
  EXPECT_GE(fair_turns, (seeds.count() - 1) / 10);
}

}  // namespace
}  // namespace sluice::core::flow_model_test
