// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines the envelope, the unit of exactly-once delivery. An envelope holds a staged task, which
// is a task that the writer has built but the committer has not yet created. The writer builds
// tasks as records arrive, and the committer creates them once a checkpoint has saved them (see
// host.h). staged/envelope_codec.h serializes envelopes.
//
// Threading: an Envelope is a plain value.

#include <cstdint>
#include <string>

#include "sluice/sink/queue_destination.h"

namespace sluice::sink {

/// A complete, named task that a committer may create until its deadline. The deadline exists
/// because the name prevents a duplicate only while the queue remembers it. The host (the program
/// that runs the sink) stores envelopes in its checkpoints.
struct Envelope {
  QueueDestination queue;
  /// The time at which the task was staged, in milliseconds since the Unix epoch.
  std::int64_t origin_millis = 0;
  /// The time at which the envelope expires, in milliseconds since the Unix epoch. From then on,
  /// the ExpiredEnvelopePolicy decides what happens to the task.
  std::int64_t deadline_millis = 0;
  /// The serialized Task, including its name.
  std::string task;
  /// Whether this process validated the task when it staged it. The flag is not serialized, so the
  /// committer validates every task that was restored from a checkpoint.
  bool is_checked = false;
};

}  // namespace sluice::sink
