// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/options/sink_settings.h"

#include <algorithm>
#include <cstdint>

namespace sluice::sink_runner {
namespace {

constexpr std::int64_t kIntervalsInWindow = 4;
// A checkpoint holds a batch, and needs space for the other data of its tasks and of the source.
constexpr std::int64_t kBatchBytesMax = kCheckpointBytesMax / 2;

}  // namespace

StatusOr<Duration> CheckpointInterval(const RunnerOptions& options) {
  if (!options.sink_options.is_exactly_once()) return options.checkpoint_interval;
  SLUICE_ASSIGN_OR_RETURN(const sink::StagedOptions staged, options.sink_options.staged.Build());
  return std::min(options.checkpoint_interval,
                  absl::Milliseconds(staged.window_millis()) / kIntervalsInWindow);
}

StatusOr<sink::SinkSettings> ToSinkSettings(const RunnerOptions& options) {
  sink::SinkDraft draft = options.sink_options;
  draft.writer.set_startup_guard(false);  // The run has its own.
  SLUICE_ASSIGN_OR_RETURN(sink::SinkSettings settings, draft.Build(options.tasks_at));
  SLUICE_RETURN_IF_ERROR(sink::CheckDeadlines(settings));
  if (settings.staged_options && settings.staged_options->max_staged_bytes() > kBatchBytesMax) {
    return InvalidArgument("{} must be at most {}gb: a larger checkpoint could not be restored",
                           sink::KeyOf(&sink::StagedOptions::Builder::set_max_staged_bytes),
                           kBatchBytesMax >> 30);
  }
  return settings;
}

}  // namespace sluice::sink_runner
