// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks the simulated runs of `sluice sink`, from what their operator can see:
//
//   - Each record that a run has taken is a task or a dead letter, was dropped by the policy, is
//     back in its source, or is reported as lost. Exit code 0 means that none was lost.
//   - Only bad records are dropped or become dead letters, and the startup guard keeps it so when
//     an option is wrong. Failed records of a pipe become dead letters even then.
//   - A pipe loses nothing through an outage, or through a stop that also reaches its writer.
//   - A good message loses no delivery attempt through another key's bad message, or a stop.
//   - The tasks of each key of an ordered queue are created in order.
//   - A record becomes a second task only for a reason, and never with exactly-once delivery.
//     A bad record that the sink can see is not such a reason: after its correction and another
//     run, each record is one task.
//   - A run on a file without checkpoints outlasts an outage, and says what a new run would repeat.
//   - A stop ends a run in time.

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/consumer/source_plan.h"
#include "sim/consumer/world.h"
#include "sluice/status.h"

namespace sluice::sim::consumers {

/// How a run has ended.
struct RunEnd {
  Status status;
  bool dies_of_signal = false;
  /// Of a pipe: how many records its writer has written or buffered, and the first that is still
  /// in the pipe or in that buffer.
  std::size_t produced = 0;
  std::size_t first_unread = 0;
};

class SinkChecker {
 public:
  SinkChecker(World* world, const SinkPlan* plan);

  void OnStart(const RunPlan& run);
  void OnSignal();
  void OnTrouble();
  void OnDelivery(std::size_t number, int attempt);
  void OnTaken(std::size_t number, const std::string& place);
  /// The sink has processed the response that refuses this record's task.
  void OnRefusalSeen(std::size_t number);
  void OnTaskSeen() { has_seen_task_ = true; }
  void OnTask(std::size_t number);
  void OnLog(std::string_view line);
  /// The dead letter is durable.
  void OnDeadLetter(std::size_t number);
  void OnDeadLetterAt(const std::string& place) { OnDeadLetter(numbers_.at(place)); }
  void OnEnd(const RunEnd& end);
  /// After the last run of a file or a subscription. `moved` are the messages in the
  /// subscription's own dead letter topic.
  void CheckAllDone(const std::multiset<std::size_t>& moved);

  void Fail(std::string what);
  [[nodiscard]] const std::vector<std::string>& failures() const { return failures_; }

 private:
  struct Fate {
    int tasks = 0;
    bool is_dead_letter = false;
    bool is_dropped = false;
    /// The runs that may have cost it an attempt, or made its task again.
    int excuses = 0;
    /// It may come back with an earlier bad message of its ordering key.
    bool is_behind_bad = false;

    [[nodiscard]] bool is_done() const { return tasks > 0 || is_dead_letter || is_dropped; }
  };

  void Fail(std::size_t number, std::string_view what);
  [[nodiscard]] bool is_subscription() const;
  [[nodiscard]] bool IsBad(std::size_t number) const;
  [[nodiscard]] bool IsInOrderedKey(std::size_t number) const;
  void CheckGivenUp(std::size_t number);
  void CheckOutage(const RunEnd& end);
  void CheckPipe(const RunEnd& end);
  void CheckLostAttempts(std::size_t number, int lost);

  World& world_;
  const SinkPlan& plan_;
  const bool keeps_dead_letters_;  // from the first run on
  std::vector<Fate> fates_;
  std::map<std::string, std::size_t, std::less<>> numbers_;  // by place
  std::map<std::string, std::size_t> newest_of_key_;         // that has a task
  int abrupt_ends_ = 0;
  bool may_repeat_tasks_ = false;
  std::vector<std::string> failures_;

  // Of the current run.
  RunPlan run_;
  std::vector<std::size_t> taken_;
  std::map<std::string, std::size_t> refused_keys_;
  Time signalled_at_ = absl::InfiniteFuture();
  std::size_t reported_from_ = SIZE_MAX;  // the first record that the sink reports as lost
  bool has_named_repeats_ = false;
  bool has_trouble_ = false;
  bool has_seen_task_ = false;
  bool had_task_before_trouble_ = false;
};

}  // namespace sluice::sim::consumers
