// SPDX-License-Identifier: Apache-2.0
#pragma once

// A substring filter that ignores the case of ASCII letters. An empty filter matches everything.
//
// Threading: a filter is immutable, so threads may share it.

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"

namespace sluice::admin {

class TextFilter {
 public:
  TextFilter() = default;
  explicit TextFilter(std::string text) : text_(std::move(text)) {}

  [[nodiscard]] bool empty() const { return text_.empty(); }
  [[nodiscard]] const std::string& text() const { return text_; }
  [[nodiscard]] bool Matches(std::string_view text) const {
    return text_.empty() || std::search(text.begin(), text.end(), text_.begin(), text_.end(),
                                        [](unsigned char a, unsigned char b) {
                                          return absl::ascii_tolower(a) == absl::ascii_tolower(b);
                                        }) != text.end();
  }

 private:
  std::string text_;
};

}  // namespace sluice::admin
