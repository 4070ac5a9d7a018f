// SPDX-License-Identifier: Apache-2.0
#pragma once

// The counters of a lane for tasks and messages. They count from the start of the process.

#include <cstdint>

namespace sluice::engine {

/// New work that had waited too long (late_work.h).
struct LateStats {
  std::uint64_t dropped = 0;  // the client had gone
  std::uint64_t refused = 0;  // too little of the deadline was left
};

struct TaskStats {
  std::uint64_t commands_cold = 0;  // had to wait for a read from disk
  std::uint64_t attempts_started = 0;
  std::uint64_t attempts_succeeded = 0;
  std::uint64_t attempts_failed = 0;
  std::uint64_t tasks_created = 0;
  std::uint64_t events_published = 0;
  std::uint64_t events_dropped = 0;
  std::uint64_t tasks_ended[6] = {};  // indexed by core::TaskEnd
};

struct MessageStats {
  std::uint64_t published = 0;
  std::uint64_t published_bytes = 0;
  std::uint64_t delivered = 0;
  std::uint64_t loads = 0;  // reads of messages from the log
  std::uint64_t pushes = 0;
  std::uint64_t pushes_ended[4] = {};  // indexed by core::PushOutcome::Kind
};

}  // namespace sluice::engine
