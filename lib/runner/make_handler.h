// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes the handler that `on-failure` selects.
//
// Threading: one thread at a time. Failure: invalid settings of the dead-letter topic.

#include <functional>
#include <memory>

#include "env/file_system.h"
#include "runner/failure_policies.h"
#include "runner/options.h"

namespace sluice::runner {

/// `record` is as in dead_letter_file.h; for a table, it is called for every failure. `files` must
/// outlive the handler. Requires: the policy is not `fail`.
StatusOr<std::unique_ptr<sink::FailedTaskHandler>> MakeHandler(
    const RunnerOptions& options, env::FileSystem& files, const OriginOf& origin,
    std::function<const Record&()> record, const Warn& warn);

}  // namespace sluice::runner
