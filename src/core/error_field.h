// SPDX-License-Identifier: Apache-2.0
#pragma once

// Attaches the name of a request field to an error, without the types of Google's APIs. The APIs
// (src/front and src/admin) turn the field into an error detail for the client.
//
// Pure functions; any thread.

#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::core {

/// Returns `status` with the path of the invalid field attached, spelled as in the API.
[[nodiscard]] Status WithField(Status status, std::string_view field);
template <typename T>
[[nodiscard]] StatusOr<T> WithField(StatusOr<T> result, std::string_view field) {
  if (result.ok()) return result;
  return WithField(result.status(), field);
}
/// Removes the field path from `status` and returns it. Returns an empty string if there is none.
std::string TakeField(Status* status);

}  // namespace sluice::core
