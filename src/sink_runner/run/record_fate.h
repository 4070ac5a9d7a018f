// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides what becomes of a record that has failed, for every source: whether the record is at
// fault or the run, and whether the record is held, goes to `on-failure`, or ends the run.
//
// Pure functions; any thread.

#include <cstdint>
#include <optional>
#include <string>

#include "sink_runner/mapping/task_template.h"
#include "sink_runner/options/options.h"
#include "sluice/sink/failure.h"
#include "sluice/sink/record_mapper.h"

namespace sluice::sink_runner {

/// Why a record has no task.
enum class Fault : std::uint8_t {
  kMalformed,      // it is not a record, whatever the options are
  kMisfit,         // it does not fit the templates
  kRefused,        // the service has found its task invalid
  kUnknownSecret,  // its task is valid once the server has a signing secret
  kOfRun,          // any other record could have failed in the same way
};

enum class Fate : std::uint8_t {
  kOpen,        // its task is being created
  kHeld,        // it has failed, and waits until a task shows that the options work
  kDiscarding,  // it is being dropped, or stored as a dead letter
  kGivenBack,   // it stays in its source, and the run ends
};

/// What `on-failure` does with a bad record.
enum class FailurePolicy : std::uint8_t { kFail, kDrop, kKeep };

/// The number of a record in its run, or the primary key of a row.
using RecordId = sink::RecordTag;

struct FailedRecord {
  RecordId id;
  /// If the service has refused the task, this has only the place, except for a row and for
  /// RecordTask::record.
  Record record;
  std::optional<TaskTemplate::Task> task;  // if it was sent
  sink::Failure cause;

  /// The error with the place of the record, and without its content.
  [[nodiscard]] Status ToStatus() const;
};

[[nodiscard]] FailurePolicy PolicyOf(const RunnerOptions& options);

/// Classifies the failure of a create that is no longer retried.
[[nodiscard]] Fault Classify(const sink::Failure& failure);
/// The same, but an unknown secret is the run's fault if the options name it and not the record.
[[nodiscard]] Fault Classify(const sink::Failure& failure, const TaskTemplate& mapper);

/// Returns kHeld, kDiscarding or kGivenBack. `is_guarded` says whether the startup guard is active.
[[nodiscard]] Fate FateOf(Fault fault, FailurePolicy policy, bool is_guarded);

}  // namespace sluice::sink_runner
