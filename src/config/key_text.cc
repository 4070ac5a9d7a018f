// SPDX-License-Identifier: Apache-2.0
#include "config/key_text.h"

#include <absl/strings/ascii.h>

#include "base/nearest.h"

namespace sluice::config {

std::string SnakeCase(std::string_view key) {
  std::string snake;
  for (const char c : key) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isupper(byte) && !snake.empty() && snake.back() != '.') snake += '_';
    snake += absl::ascii_tolower(byte);
  }
  return snake;
}

std::string_view NearestKey(std::string_view key, const std::vector<std::string_view>& known) {
  const std::string leaf = "." + SnakeCase(key.substr(key.rfind('.') + 1));
  for (const std::string_view each : known) {
    if (("." + SnakeCase(each)).ends_with(leaf)) return each;
  }
  return Nearest(key, known);
}

}  // namespace sluice::config
