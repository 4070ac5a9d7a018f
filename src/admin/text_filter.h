// SPDX-License-Identifier: Apache-2.0
#pragma once

// A substring filter that ignores the case of ASCII letters. An empty filter matches everything.
//
// Threading: a filter is immutable, so threads may share it.

#include <cstddef>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"

namespace sluice::admin {

class TextFilter {
 public:
  TextFilter() = default;
  explicit TextFilter(std::string text)
      : text_(std::move(text)), lower_(absl::AsciiStrToLower(text_)) {}

  [[nodiscard]] bool empty() const { return text_.empty(); }
  [[nodiscard]] const std::string& text() const { return text_; }
  [[nodiscard]] bool Matches(std::string_view text) const { return Find(text).has_value(); }

  /// Returns the offset of the first match in `text`.
  [[nodiscard]] std::optional<std::size_t> Find(std::string_view text) const {
    if (lower_.empty()) return 0;
    if (text.size() < lower_.size()) return std::nullopt;
    const std::string lower = absl::AsciiStrToLower({text.data(), text.size()});
    // Unlike std::search, memmem stays fast if both texts are repetitive.
    const void* const found = ::memmem(lower.data(), lower.size(), lower_.data(), lower_.size());
    if (found == nullptr) return std::nullopt;
    return static_cast<std::size_t>(static_cast<const char*>(found) - lower.data());
  }

 private:
  std::string text_;
  std::string lower_;
};

}  // namespace sluice::admin
