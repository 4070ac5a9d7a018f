// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds a text in a body as a person would read the body. People type `müller`, while the body has
// `MÜLLER`, or `M\u00fcller` because a JSON encoder has escaped it. So this search decodes the
// escapes of JSON strings, and ignores the case of Latin, Greek and Cyrillic letters.
//
// Threading: a LooseText is immutable, so threads may share it.

#include <optional>
#include <string>
#include <string_view>

namespace sluice::admin {

class LooseText {
 public:
  explicit LooseText(std::string_view text);

  /// Returns the part of `body` that is the first match. It may miss a match that a comparison of
  /// bytes would find, so try TextFilter first, which is also much faster.
  [[nodiscard]] std::optional<std::string_view> FindIn(std::string_view body) const;

 private:
  std::string folded_;  // Empty if the text has only characters that nobody escapes.
};

}  // namespace sluice::admin
