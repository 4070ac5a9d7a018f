// SPDX-License-Identifier: Apache-2.0
#pragma once

// Validates the tasks that are staged for exactly-once delivery, which means built by the writer
// and not yet created (see envelope.h). A task's name must consist of its own queue and an id of
// the form that this library generates. Its target (the method, URL and headers) must be acceptable
// to the service. The writer checks each task that it stages, and the committer checks a task again
// if it was restored after a restart, because it does not trust the content of a checkpoint.
//
// Threading: these are pure functions, which any thread may call.
// Failure: error messages never contain a name, URL, header or body.

#include <cstdint>
#include <string_view>

#include "sluice/status.h"

namespace google::cloud::tasks::v2 {
class Task;
}

namespace sluice::sink {

/// Returns whether `id` consists of 32 or 64 lower-case hexadecimal characters. Random ids have 32
/// characters, and ids that are the SHA-256 digest of a key have 64.
[[nodiscard]] bool IsStagedTaskId(std::string_view id);

/// Checks that the task has a valid HTTP or App Engine request.
/// Errors: INVALID_ARGUMENT, whose message mentions "target constraints" but not the invalid value.
Status CheckTaskTarget(const google::cloud::tasks::v2::Task& task);

/// Parses `bytes`, the task of an envelope for `queue`, into `task`, and checks its name and
/// target.
/// Errors: DATA_LOSS if `bytes` is empty, too large or not a serialized Task; INVALID_ARGUMENT if
/// the name or the target is invalid.
Status ReadStagedTask(std::string_view queue, std::string_view bytes,
                      google::cloud::tasks::v2::Task* task);

}  // namespace sluice::sink
