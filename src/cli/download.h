// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads a small document over HTTP, such as the keys of an issuer.
//
// Threading: blocks the calling thread, for ten seconds at most. Failure: NOT_FOUND for the
// statuses 404 and 410, otherwise UNAVAILABLE with the cause.

#include <atomic>
#include <cstddef>
#include <string>

#include "sluice/status.h"

namespace sluice::cli {

/// The body of a response with status 200. Follows no redirects. Ends early when `is_stopping`
/// becomes true.
StatusOr<std::string> Download(const std::string& url, std::size_t bytes_max,
                               const std::atomic<bool>& is_stopping);

}  // namespace sluice::cli
