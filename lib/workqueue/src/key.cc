// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/key.h"

#include <array>

#include "base/text.h"

namespace sluice::workqueue {
namespace {

constexpr std::array<std::string_view, 3> kPrefixes = {"queued/", "in-progress/", "dead-letter/"};

/// Whether the UTF-8 character is in U+0000 to U+001F or U+007F to U+009F.
bool IsControl(std::string_view character) {
  const auto first = static_cast<unsigned char>(character[0]);
  if (character.size() == 1) return first < 0x20 || first == 0x7f;
  return first == 0xc2 && static_cast<unsigned char>(character[1]) < 0xa0;
}

}  // namespace

Status ValidateKey(std::string_view key) {
  if (key.empty()) return InvalidArgument("the key is empty");
  if (key.size() > kKeyBytesMax) {
    return InvalidArgument("the key has {} bytes; the limit is {}", key.size(), kKeyBytesMax);
  }
  for (std::size_t at = 0; at < key.size();) {
    const std::size_t length = Utf8Length(key.substr(at));
    if (length == 0) return InvalidArgument("the key is not UTF-8 at byte {}", at);
    if (IsControl(key.substr(at, length))) {
      return InvalidArgument("the key has a control character at byte {}", at);
    }
    at += length;
  }
  return absl::OkStatus();
}

Status ValidateStoredKey(KeyState state, std::string_view key) {
  constexpr std::size_t kObjectNameBytesMax = 1024;
  const std::size_t bytes_max = kObjectNameBytesMax - PrefixOf(state).size();
  if (key.size() > bytes_max) {
    return InvalidArgument("the key has {} bytes; the limit is {}", key.size(), bytes_max);
  }
  if (!IsUtf8(key)) return InvalidArgument("the key is not UTF-8");
  if (const std::size_t at = key.find_first_of("\r\n"); at != std::string_view::npos) {
    return InvalidArgument("the key has a line break at byte {}", at);
  }
  return absl::OkStatus();
}

std::string_view PrefixOf(KeyState state) { return kPrefixes.at(static_cast<std::size_t>(state)); }

std::string ObjectName(KeyState state, std::string_view key) {
  std::string name(PrefixOf(state));
  name += key;
  return name;
}

std::string_view KeyOf(std::string_view object_name) {
  for (const std::string_view prefix : kPrefixes) {
    if (object_name.starts_with(prefix)) return object_name.substr(prefix.size());
  }
  return object_name;
}

}  // namespace sluice::workqueue
