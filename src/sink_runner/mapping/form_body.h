// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts a record to application/x-www-form-urlencoded: its top-level fields in their order,
// which must be strings, numbers, booleans or arrays of these. Null fields are omitted.
//
// Threading: pure functions.

#include <nlohmann/json.hpp>
#include <string>

#include "sluice/status.h"

namespace sluice::sink_runner {

inline constexpr std::string_view kFormContentType = "application/x-www-form-urlencoded";

/// Takes the text of the record, because a parsed object does not preserve the order of its fields.
/// Errors: INVALID_ARGUMENT with the name of a field of another type or with a null element.
StatusOr<std::string> FormBody(std::string_view text);

}  // namespace sluice::sink_runner
