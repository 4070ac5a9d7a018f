// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds impossible timestamps in a JSON request. Protobuf 22 and later accept them, and read
// "2026-02-30" as the second of March.
//
// Threading: thread-safe.

#include <string_view>

#include "front/json/json_types.h"
#include "sluice/status.h"

namespace sluice::front {

/// INVALID_ARGUMENT for the first one. Ignores everything else, including text that is not strict
/// JSON or is longer than kJsonReaderBytesMax.
Status CheckJsonTimestamps(std::string_view json, const JsonType& type);

}  // namespace sluice::front
