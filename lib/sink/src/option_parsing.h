// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the option tables of the sink, `sluice sink` and the bridge share: parsers of plain values,
// and the inclusion of one table in another.
//
// Threading: pure functions. Failure: INVALID_ARGUMENT, which the caller prefixes with the key.

#include <limits>
#include <string_view>
#include <vector>

#include "base/option_row.h"
#include "base/text.h"
#include "sluice/status.h"

namespace sluice::sink {

[[nodiscard]] inline StatusOr<bool> ParseBool(std::string_view text) {
  if (text == "true" || text == "false") return text == "true";
  return InvalidArgument("\"{}\" is neither true nor false", text);
}

template <typename Integer>
[[nodiscard]] StatusOr<Integer> ParseInteger(std::string_view text) {
  if (const auto number = ParseNumber<Integer>(text)) return *number;
  return InvalidArgument("\"{}\" is not an integer of at most {}", text,
                         std::numeric_limits<Integer>::max());
}

/// Appends `rows` to `table`, so that they set the member `part` of its target.
template <typename Target, typename Part>
void AppendRows(const std::vector<OptionRow<Part>>& rows, Part Target::* part,
                std::vector<OptionRow<Target>>* table) {
  for (const OptionRow<Part>& row : rows) {
    const auto set = [part, set_part = row.set](Target& target, std::string_view text) {
      return set_part(target.*part, text);
    };
    table->push_back({row.key, row.kind, row.value_form, row.help, set, row.default_value});
  }
}

}  // namespace sluice::sink
