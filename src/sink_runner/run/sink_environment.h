// SPDX-License-Identifier: Apache-2.0
#pragma once

// Everything outside the process that a run needs to create tasks and store dead letters. The
// simulator supplies its own, and so runs the same code as `sluice sink`.
//
// Ownership: whatever the members point to must outlive the run.

#include <functional>
#include <memory>

#include "env/executor.h"
#include "env/file_system.h"
#include "env/warnings.h"
#include "sink_runner/options/options.h"
#include "sluice/sink/client.h"
#include "sluice/sink/host.h"
#include "sluice/sink/pubsub_dead_letter_queue.h"

namespace sluice::sink_runner {

struct SinkEnvironment {
  /// Returns the services for one writer or committer, with a mailbox of its own.
  [[nodiscard]] sink::HostServices HostFor(sink::MetricGroup* metrics) const {
    return {.mailbox = make_mailbox(),
            .metrics = metrics,
            .wall_clock = wall_clock,
            .monotonic_clock = clock,
            .random = random};
  }

  sink::SinkClient client;
  std::function<std::unique_ptr<sink::DeadLetterQueue>(sink::PubSubDeadLetterSettings,
                                                       sink::OriginalRecord)>
      make_topic;
  std::function<std::shared_ptr<sink::Mailbox>()> make_mailbox;
  /// Returns a thread for slow jobs, whose destructor waits for the job that is running.
  std::function<std::unique_ptr<env::Executor>()> make_thread;
  std::shared_ptr<env::FileSystem> files;
  const env::MonotonicClock* clock = nullptr;
  const env::Clock* wall_clock = nullptr;  // null: the system's
  env::Random* random = nullptr;           // null: the system's
};

/// Opens no connection yet. `warn` receives warnings, on any thread. Errors: INVALID_ARGUMENT for
/// invalid options.
StatusOr<SinkEnvironment> RealSinkEnvironment(const RunnerOptions& options,
                                              const env::Warnings::Receiver& warn);

}  // namespace sluice::sink_runner
