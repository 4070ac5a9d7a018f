// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes the source that the options of a run select.
//
// Threading: one thread. Failure: invalid credentials, or a source that is given twice.

#include <functional>
#include <memory>
#include <string_view>

#include "sink_runner/options/options.h"
#include "sink_runner/sources/record_source.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// Whether the run ends by itself. Any other run goes on until it is stopped or its pipe is closed.
[[nodiscard]] bool HasEnd(const RunnerOptions& options);

/// Whether the source is regular files without checkpoints, which each run reads from the start.
[[nodiscard]] bool StartsOver(const RunnerOptions& options);

/// Does not read yet. `warn` receives warnings, on any thread. `expects_more` is for a
/// subscription; see SubscriptionSourceOptions.
StatusOr<std::unique_ptr<RecordSource>> MakeSource(const RunnerOptions& options,
                                                   std::function<void(std::string_view)> warn,
                                                   std::function<bool()> expects_more);

}  // namespace sluice::sink_runner
