// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state of a run of `sluice sink`: the fate of each record that it has taken and not finished,
// the startup guard, and the table that says how each cause ends the run. The sink reports results
// here, and the loop asks here whether to read, to checkpoint or to end.
//
// The startup guard holds failed records until a task exists, because until then a wrong option may
// be the cause. The run fails if the guard reaches a limit, or still holds records at the end.
//
// Threading: one thread. It does no I/O and reads no clock.

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sink_runner/run/record_fate.h"
#include "sink_runner/sources/record_source.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// A run only moves down this list.
enum class Phase : std::uint8_t {
  kReading,
  kDraining,    // it reads only the records that are already on their way to it
  kFinishing,   // it reads nothing, finishes the open records, and writes a last checkpoint
  kAbandoning,  // it gives the open records back, and neither checkpoints nor acknowledges any
};

enum class Ending : std::uint8_t { kEndOfInput, kStop, kBadRecord, kFailedSource, kFailedRun };

struct RunRules {
  FailurePolicy policy = FailurePolicy::kFail;
  bool has_guard = true;
  /// The user has set no limit for retries, so the run may wait out an outage.
  bool may_wait = true;
  /// A later run would read the same records again, including those that this run finishes.
  bool starts_over = false;
  bool has_task_ids = false;
  std::int64_t open_max = 1000;
  /// The guard's limit for tasks that the service has refused. Open records count towards it,
  /// because refusals arrive sooner than successes, which wait for a sync.
  std::int64_t refusals_max = 100;
  /// The limit of the failed records in memory, which is also the guard's second limit.
  std::size_t failed_bytes_max = std::size_t{32} << 20;
};

class RunState {
 public:
  explicit RunState(const RunRules& rules);

  /// What giving a record back costs can change as the source learns more about itself.
  void set_return_cost(ReturnCost cost) { cost_ = cost; }

  /// Returns the number under which the record's results are reported. Results that arrive for an
  /// abandoned record are ignored. Requires: has_room, and a phase in which the run reads.
  [[nodiscard]] std::uint64_t Open(const Record& record);
  /// The record's task exists.
  void OnTask(std::uint64_t number);
  /// The record's task is staged, or `on-failure` is through with the record.
  void OnDone(std::uint64_t number);
  /// Requires: `failed.id` is a number. The place of its record is filled in.
  void OnFailure(Fault fault, FailedRecord failed);
  /// The record's dead letter could not be stored.
  void OnNotStored(std::uint64_t number, const Status& error);
  /// Some task exists, which shows that the options work.
  void EndGuard();
  /// The source delivers no more records until some are settled.
  void OnSourceFull();

  /// Moves the run to the phase that the table gives for the cause, unless it is further already.
  /// The first error becomes that of the run.
  void End(Ending cause, const Status& error = {});

  /// The records that have become kDiscarding or kGivenBack since the last call.
  [[nodiscard]] std::vector<FailedRecord> TakeDiscarding() { return std::exchange(to_store_, {}); }
  [[nodiscard]] std::vector<SourcePosition> TakeGivenBack() {
    return std::exchange(to_return_, {});
  }

  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] const Status& error() const { return error_; }
  [[nodiscard]] bool has_room() const;
  /// The number of records that have ended the run through their own fault.
  [[nodiscard]] std::uint64_t bad_records() const { return bad_records_; }
  [[nodiscard]] bool has_task() const { return has_task_; }
  /// Whether the record will be read again in any case, because it or an earlier record of its
  /// sequence was given back. Its task would then be a duplicate, and overtake that record's task.
  [[nodiscard]] bool ComesAgain(std::uint64_t number) const;
  /// The number of records that are open or failing.
  [[nodiscard]] std::int64_t busy() const { return std::ssize(entries_) - held(); }
  [[nodiscard]] std::int64_t held() const { return std::ssize(held_); }
  /// The error of the first held record. Requires: there is one.
  [[nodiscard]] Status first_held() const { return held_.front().ToStatus(); }
  [[nodiscard]] std::uint64_t given_back() const { return given_back_; }
  /// The place of the earliest record that was given back.
  [[nodiscard]] std::optional<std::string> first_given_back() const;
  /// Whether creates and dead letters are retried beyond their attempts. That is so if no later run
  /// could continue this one, but a wrong address must still end the run, and so must a stop.
  [[nodiscard]] bool outlasts_outage() const {
    return rules_.may_wait && (cost_ == ReturnCost::kRecord || rules_.starts_over) && has_task_ &&
           !is_stopped_;
  }
  /// Whether a later run would create tasks of this run a second time.
  [[nodiscard]] bool has_tasks_to_repeat() const {
    return rules_.starts_over && !rules_.has_task_ids && has_task_;
  }

  /// Recounts the state, and ends the process if it is inconsistent.
  void Verify() const;

 private:
  struct Entry {
    Fate fate = Fate::kOpen;
    SourcePosition begin;
    std::string place;
    std::optional<std::size_t> sequence;
    std::size_t failed_bytes = 0;
  };

  void GiveBack(std::uint64_t number);
  void ReleaseHeld();
  /// Fails the run if the guard holds records, and no task can release them any more.
  void ReviewGuard(bool is_source_full = false);
  void Abandon();
  [[nodiscard]] bool keeps_held_records() const {
    return cost_ == ReturnCost::kRecord && rules_.policy == FailurePolicy::kKeep;
  }

  const RunRules rules_;
  ReturnCost cost_ = ReturnCost::kNothing;
  Phase phase_ = Phase::kReading;
  Status error_;
  bool is_stopped_ = false;
  bool has_task_ = false;
  bool is_guarding_;
  bool has_unstored_ = false;
  std::uint64_t bad_records_ = 0;
  std::uint64_t given_back_ = 0;

  std::uint64_t next_number_ = 0;
  absl::flat_hash_map<std::uint64_t, Entry> entries_;  // open, held and failing
  std::int64_t open_ = 0;
  std::size_t failed_bytes_ = 0;
  std::vector<FailedRecord> held_;
  std::int64_t held_refusals_ = 0;
  std::vector<FailedRecord> to_store_;
  std::vector<SourcePosition> to_return_;
  absl::flat_hash_map<std::size_t, std::uint64_t> first_of_sequence_;      // that was given back
  std::optional<std::pair<std::uint64_t, std::string>> first_given_back_;  // number and place
};

}  // namespace sluice::sink_runner
