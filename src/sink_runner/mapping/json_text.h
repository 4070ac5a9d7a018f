// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses and validates records as JSON. If no fields are needed, the text is only validated with
// simdjson, which is much faster, since the sink processes every byte of its input. Both accept
// exactly the same texts.
//
// Threading: any thread.

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"

namespace sluice::sink_runner {

/// The nesting limit of objects and arrays. Serializing a value is recursive.
inline constexpr std::size_t kJsonDepthMax = 1000;

/// Returns nothing if `text` is not JSON or is nested too deeply. Numbers other than 64-bit
/// integers become `binary` values with their text: as doubles, 10.10 would lose a digit and long
/// ids could become equal. Half of a surrogate pair becomes three bytes that are not valid UTF-8.
/// Unless `names` is null, it receives the keys of the outermost object in their order.
[[nodiscard]] std::optional<nlohmann::json> ParseJson(const std::string& text,
                                                      std::vector<std::string>* names = nullptr);

/// Whether a string of ParseJson has half of a surrogate pair. Only DumpJson can write it.
[[nodiscard]] bool HasHalfCharacter(std::string_view text);
/// The error for such a string in any other place.
[[nodiscard]] Status HalfCharacterIn(std::string_view field);

/// Serializes a value of ParseJson. Numbers keep their original text.
[[nodiscard]] std::string DumpJson(const nlohmann::json& value);

/// Whether ParseJson would return a value.
[[nodiscard]] bool IsJson(const std::string& text);

/// Bulk APIs take one value on each line, also under the type `application/json`.
[[nodiscard]] bool IsJsonOrJsonLines(const std::string& text);

}  // namespace sluice::sink_runner
