// SPDX-License-Identifier: Apache-2.0
#pragma once

// A substring filter that ignores the case of ASCII letters. An empty filter matches everything.
// A loose filter also finds what LooseText finds.
//
// Threading: a filter is immutable, so threads may share it.

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "admin/tasks/loose_match.h"

namespace sluice::admin {

class TextFilter {
 public:
  TextFilter() = default;
  explicit TextFilter(std::string text, bool is_loose = false)
      : text_(std::move(text)), lower_(absl::AsciiStrToLower(text_)) {
    if (is_loose) loose_.emplace(text_);
  }
  /// The filter of a request that has the fields `filter` and `loose`.
  template <typename Fields>
  static TextFilter Of(const Fields& fields) {
    return TextFilter(fields.filter.value_or(""), fields.loose.value_or(false));
  }

  [[nodiscard]] bool empty() const { return text_.empty(); }
  [[nodiscard]] bool is_loose() const { return loose_.has_value(); }
  [[nodiscard]] const std::string& text() const { return text_; }
  [[nodiscard]] bool Matches(std::string_view text) const { return Find(text).has_value(); }

  /// Returns the part of `text` that is the first match.
  [[nodiscard]] std::optional<std::string_view> Find(std::string_view text) const {
    if (const auto match = FindIgnoringAsciiCase(text, lower_)) return match;
    return loose_ ? loose_->FindIn(text) : std::nullopt;
  }

 private:
  std::string text_;
  std::string lower_;
  std::optional<LooseText> loose_;
};

}  // namespace sluice::admin
