// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tells whether a failed Pub/Sub call is worth retrying. A status code counts as transient if
// Google's clients retry a publish and reopen a stream after it. Acknowledgements and lease
// extensions are idempotent, so they are retried on the same codes.
//
// Threading: this is a pure function, which any thread may call.

#include "absl/status/status.h"

namespace sluice::gcp {

[[nodiscard]] bool IsTransient(absl::StatusCode code);

}  // namespace sluice::gcp
