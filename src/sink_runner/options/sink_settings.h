// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts the options of a run to the settings of the library. Pure functions; any thread.
// Failure: errors name the keys of the invalid options.

#include <cstdint>

#include "sink_runner/options/options.h"
#include "sluice/sink/sink_settings.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink_runner {

/// The size limit for reading a checkpoint.
inline constexpr std::int64_t kCheckpointBytesMax = std::int64_t{4} << 30;

/// Without the handler for failed tasks, which needs the current record.
StatusOr<sink::SinkSettings> ToSinkSettings(const RunnerOptions& options);

/// The time between checkpoints: the configured one, but with exactly-once at most a quarter of the
/// time in which a staged task may be sent.
StatusOr<Duration> CheckpointInterval(const RunnerOptions& options);

}  // namespace sluice::sink_runner
