// SPDX-License-Identifier: Apache-2.0
#pragma once

// Builds the error for a resource that does not exist. Its text starts like the text of Google's
// service, because clients search for those words.
//
// Threading: any thread may call the function.

#include <string_view>

#include "core/missing_name.h"
#include "sluice/status.h"

namespace sluice::core {

/// Returns a NOT_FOUND error for the resource, with `why` appended to the text. Only an error
/// without a `why` carries the name, with which the server looks for an explanation of its own.
[[nodiscard]] inline Status Missing(std::string_view name, std::string_view why = "") {
  if (!why.empty()) return NotFound("Resource not found (resource={}): {}", name, why);
  return WithMissingName(NotFound("Resource not found (resource={}).", name), name);
}

}  // namespace sluice::core
