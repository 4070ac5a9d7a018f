// SPDX-License-Identifier: Apache-2.0
#include "base/text_digest.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <string>
#include <vector>

#include "base/codec.h"
#include "base/hmac.h"

namespace sluice {

std::uint64_t DigestOf(std::string_view text) {
  thread_local Hmac hmac;
  return ByteReader(hmac.Of("sluice", {text})).U64();
}

std::uint64_t DigestOfLines(std::string_view file) {
  std::uint64_t sum = 0;
  for (const absl::string_view line : absl::StrSplit(std::string(file), '\n')) {
    const std::vector<std::string> words =
        absl::StrSplit(line.substr(0, line.find('#')), absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
    if (!words.empty()) sum += DigestOf(absl::StrJoin(words, " "));
  }
  return sum;
}

}  // namespace sluice
