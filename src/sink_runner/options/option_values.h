// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parsers for durations, sizes and lists of headers in the forms that the SQL connector takes.
//
// Threading: pure. Failure: INVALID_ARGUMENT with the text.

#include <cstdint>
#include <string_view>

#include "sink_runner/options/options.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink_runner {

/// Accepts the durations of the other commands, such as `1m30s`, and Flink's, such as `5 min`.
StatusOr<Duration> ParseDuration(std::string_view text);
/// `X-A: 1, X-B: '2, with a comma'`: comma-separated pairs, names and values trimmed. A value
/// in quotes ('...' or "...") is taken as it is, the quote itself doubled.
StatusOr<HeaderList> ParseHeaderList(std::string_view text);
/// `64mb`, `1 gb`, `4096`: powers of 1024.
StatusOr<std::int64_t> ParseMemorySize(std::string_view text);

}  // namespace sluice::sink_runner
