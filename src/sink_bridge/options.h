// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options of an open request. Each role has a table of the keys that it accepts.
//
// Threading: pure functions.
// Failure: INVALID_ARGUMENT with the key and the reason.

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/option_row.h"
#include "base/printable.h"
#include "sink/src/option_parsing.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink_bridge {

/// Keys and values. They refer to the payload of the request.
using Options = std::vector<std::pair<std::string_view, std::string_view>>;

template <typename Draft>
[[nodiscard]] Status SetOptions(const std::vector<OptionRow<Draft>>& table, const Options& options,
                                Draft* draft) {
  for (const auto& [key, value] : options) {
    const OptionRow<Draft>* const row = FindRow(table, key);
    if (row == nullptr) return InvalidArgument("unknown option '{}'", Printable(key));
    const Status set = row->set(*draft, value);
    if (!set.ok()) return InvalidArgument("option '{}': {}", key, Printable(Message(set)));
  }
  return {};
}

/// A row without help, which the protocol does not have.
template <typename Draft>
[[nodiscard]] OptionRow<Draft> Row(std::string_view key,
                                   std::function<Status(Draft&, std::string_view)> set) {
  return {key, OptionKind::kValue, "", "", std::move(set)};
}

[[nodiscard]] inline StatusOr<Duration> ParseNanoseconds(std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(const std::int64_t count, sink::ParseInteger<std::int64_t>(text));
  return absl::Nanoseconds(count);
}

}  // namespace sluice::sink_bridge
