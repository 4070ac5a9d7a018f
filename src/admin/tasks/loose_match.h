// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds a text in a body as a person would read the body. People type `müller`, while the body has
// `MÜLLER`, or `M\u00fcller` because a JSON encoder has escaped it. So this search decodes the
// escapes of JSON strings, and ignores the case of Latin, Greek and Cyrillic letters.
//
// People also paste text from a page that has indented the JSON. So white space beside the
// punctuation of JSON is ignored, and any other run of white space counts as one space.
//
// Threading: a LooseText is immutable, so threads may share it.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace sluice::admin {

/// Returns the first part of `text` that equals `lower` if its ASCII letters are made small.
[[nodiscard]] std::optional<std::string_view> FindIgnoringAsciiCase(std::string_view text,
                                                                    std::string_view lower);

class LooseText {
 public:
  explicit LooseText(std::string_view text);

  /// Returns the part of `body` that is the first match. It may miss a match that a comparison of
  /// bytes would find, so use it through TextFilter, which tries that faster comparison first.
  [[nodiscard]] std::optional<std::string_view> FindIn(std::string_view body) const;

 private:
  /// The text as it was typed and, if it has escapes, also decoded. It is empty if the text has no
  /// white space, and only characters that nobody escapes.
  std::vector<std::string> folded_;
  /// The text's longest ASCII word, in small letters. It rules out most bodies cheaply.
  std::string word_;
};

}  // namespace sluice::admin
