// SPDX-License-Identifier: Apache-2.0
#pragma once

// White space as JSON defines it.

#include <string_view>

namespace sluice::sink_runner {

inline constexpr std::string_view kBlank = " \t\r\n";
/// A line ends with LF, CR, or CR LF.
inline constexpr std::string_view kLineBreaks = "\r\n";

[[nodiscard]] inline bool IsBlank(std::string_view text) {
  return text.find_first_not_of(kBlank) == std::string_view::npos;
}

}  // namespace sluice::sink_runner
