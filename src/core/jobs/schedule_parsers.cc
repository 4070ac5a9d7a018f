// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/schedule_parsers.h"

#include <absl/strings/ascii.h>

#include <algorithm>

#include "base/status.h"

namespace sluice::core {

StatusOr<Schedule> Schedule::Parse(std::string_view text) {
  constexpr std::size_t kScheduleBytesMax = 1000;
  if (text.size() > kScheduleBytesMax)
    return InvalidArgument("a schedule has at most {} characters", kScheduleBytesMax);
  std::string words = absl::AsciiStrToLower(std::string(text));
  std::ranges::replace_if(words, absl::ascii_isspace, ' ');
  absl::RemoveExtraAsciiWhitespace(&words);
  const bool is_english = words.starts_with("every") || words.find(':') != std::string::npos ||
                          words.find(" of ") != std::string::npos;
  return is_english ? ParseGroc(words) : ParseCron(words);
}

}  // namespace sluice::core
