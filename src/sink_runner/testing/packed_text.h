// SPDX-License-Identifier: Apache-2.0
#pragma once

// For tests: encodes text as gzip and UTF-16.

#include <string>
#include <string_view>

#include "base/testing/compress.h"

namespace sluice::sink_runner {

/// Encodes ASCII text as little-endian UTF-16 with a byte-order mark.
inline std::string Utf16(std::string_view text) {
  std::string wide = "\xff\xfe";
  for (const char c : text) wide += {c, '\0'};
  return wide;
}

}  // namespace sluice::sink_runner
