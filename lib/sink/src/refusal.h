// SPDX-License-Identifier: Apache-2.0
#pragma once

// Recognizes the failures of a create that concern one task and not the others. Statuses.java has
// the same rules for Apache Flink.
//
// Pure functions; any thread.

#include "base/error_texts.h"
#include "sluice/sink/failure.h"

namespace sluice::sink {

/// Whether the service has found the task invalid.
[[nodiscard]] inline bool IsInvalidTask(const Failure& failure) {
  return !failure.transient() && failure.code() == absl::StatusCode::kInvalidArgument;
}

/// Whether a Sluice server lacks a secret that the task's header Sluice-Sign names. The code is not
/// INVALID_ARGUMENT, so that no policy drops such a task: it is valid once the secret is added. The
/// message contains the name of the secret and nothing else of the task.
[[nodiscard]] inline bool IsUnknownSecret(const Failure& failure) {
  return failure.code() == absl::StatusCode::kFailedPrecondition &&
         UnknownSecretIn(failure.links().back().message).has_value();
}

}  // namespace sluice::sink
