// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server's rules for the characters and the length of a URL or a relative URI. Pure function.

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "base/target_limits.h"
#include "base/text.h"
#include "sluice/status.h"

namespace sluice::sink {

/// Errors: INVALID_ARGUMENT with the violated rule, but without the URL.
[[nodiscard]] inline Status CheckUrlText(std::string_view url, bool allows_control_characters) {
  // This runs for every staged task, and one pass settles nearly all of them.
  const auto is_plain = [](unsigned char byte) { return byte > 0x20 && byte < 0x7F; };
  if (url.size() <= kUrlLengthMax && std::ranges::all_of(url, is_plain)) return {};

  if (!IsUtf8(url)) return InvalidArgument("the URL is not UTF-8");
  if (!allows_control_characters && HasControlCharacter(url)) {
    return InvalidArgument("the URL has a control character, such as a line break");
  }
  if (const std::size_t length = EncodedLength(url); length > kUrlLengthMax) {
    return InvalidArgument("the URL has {} characters when encoded; the limit is {}", length,
                           kUrlLengthMax);
  }
  return {};
}

}  // namespace sluice::sink
