// SPDX-License-Identifier: Apache-2.0
#pragma once

// The headers of an attempt: the task's headers, overridden by those of the queue and without those
// reserved for the service; then the service's headers with the names for the type of target. The
// HTTP client adds the framing (Host, Content-Length).
//
// Pure functions; any thread.

#include "base/names.h"
#include "core/tasks/effects.h"
#include "dispatch/header_lines.h"
#include "sluice/status.h"

namespace sluice::dispatch {

/// Appends the headers of an attempt, which its dispatch_count includes, except for Authorization
/// with a token. Errors: INVALID_ARGUMENT for a header of the task that is not valid.
Status AddAttemptHeaders(const core::StartAttempt& attempt, HeaderLines* headers);

}  // namespace sluice::dispatch
