// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds impossible timestamps and durations in a JSON request. Protobuf 22 and later read
// "2026-02-30" as the second of March, and earlier versions read 2^64 - 1 seconds as -1.
//
// Threading: thread-safe.

#include <string_view>

#include "front/json/json_types.h"
#include "sluice/status.h"

namespace sluice::front {

inline constexpr std::string_view kDurationOverflows = "the duration exceeds 10,000 years";

/// INVALID_ARGUMENT for the first one. Ignores everything else, including text that is not strict
/// JSON or is longer than kJsonReaderBytesMax.
Status CheckJsonTimestamps(std::string_view json, const JsonType& type);

}  // namespace sluice::front
