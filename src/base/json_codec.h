// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses and prints JSON. Use these functions instead of `parse` and `dump` of nlohmann::json,
// which add several seconds to the compilation of every library that calls them.
//
// `Json` is nlohmann::json or nlohmann::ordered_json.
//
// Threading: any thread may call these functions.

#include <string>
#include <string_view>

namespace sluice {

/// Returns a discarded value if `text` is not JSON, or is nested more deeply than kJsonNestingMax.
template <typename Json>
[[nodiscard]] Json ParseBoundedJson(std::string_view text);

/// The same without a limit, for text that we wrote or whose nesting the caller has checked.
template <typename Json>
[[nodiscard]] Json ParseUnboundedJson(std::string_view text);

/// Prints `value`, on one line unless `indent` is given. Its strings must be UTF-8.
template <typename Json>
[[nodiscard]] std::string SerializeJson(const Json& value, int indent = -1);

/// The same for any strings. Bytes that are not UTF-8 become U+FFFD.
template <typename Json>
[[nodiscard]] std::string SerializeJsonLossy(const Json& value, int indent = -1);

/// Returns a member of `object`, or an empty string if that member is missing or is not a string.
template <typename Json>
[[nodiscard]] std::string StringMember(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->template get<std::string>() : "";
}

}  // namespace sluice
