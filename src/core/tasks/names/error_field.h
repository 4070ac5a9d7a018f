// SPDX-License-Identifier: Apache-2.0
#pragma once

// Attaches the name of a request field to an error that only the state machine can detect. The API
// layer (src/front) turns the field into an error detail for the client.
//
// Pure functions; any thread.

#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::core {

/// Returns `status` with the path of the invalid field attached, spelled as in the API.
[[nodiscard]] Status WithField(Status status, std::string_view field);
/// Removes the field path from `status` and returns it. Returns an empty string if there is none.
std::string TakeField(Status* status);

}  // namespace sluice::core
