// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts the options of a run to the settings of the library. Pure functions; any thread.
// Failure: errors name the keys of the invalid options.

#include "sink_runner/options/options.h"
#include "sluice/sink/sink_settings.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink_runner {

/// Without the handler for failed tasks, which needs the current record.
StatusOr<sink::SinkSettings> ToSinkSettings(const RunnerOptions& options);

/// The time between checkpoints: the configured one, but with exactly-once at most a quarter of the
/// time in which a staged task may be sent.
StatusOr<Duration> CheckpointInterval(const RunnerOptions& options);

}  // namespace sluice::sink_runner
