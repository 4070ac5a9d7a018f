// SPDX-License-Identifier: Apache-2.0
#pragma once

// Errors that are about one field of a request and can be found only by the state machine. The
// front turns the field into an error detail.
//
// Threading: pure functions.

#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::core {

/// `status` with the path of the field that is at fault, as the API spells it.
[[nodiscard]] Status WithField(Status status, std::string_view field);
/// Removes that path from `status` and returns it; empty: there was none.
std::string TakeField(Status* status);

}  // namespace sluice::core
