// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the JSON of keys and tokens, which is untrusted. A pure function; any thread.

#include <nlohmann/json.hpp>
#include <string>

namespace sluice::access {

/// A member of an object; empty if it is missing or of another type.
[[nodiscard]] inline std::string TextIn(const nlohmann::json& json, const char* member) {
  const auto found = json.find(member);
  return found != json.end() && found->is_string() ? found->get<std::string>() : std::string();
}

}  // namespace sluice::access
