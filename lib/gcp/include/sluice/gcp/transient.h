// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tells whether a failed Pub/Sub call is worth retrying. The transient status codes are those on
// which Google's clients retry a publish and reopen a stream. Acknowledgements and lease extensions
// are idempotent, so they are retried on the same codes.
//
// Threading: this is a pure function, which any thread may call.

#include "absl/status/status.h"

namespace sluice::gcp {

[[nodiscard]] bool IsTransient(absl::StatusCode code);

}  // namespace sluice::gcp
