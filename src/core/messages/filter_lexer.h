// SPDX-License-Identifier: Apache-2.0
#pragma once

// Splits the text of a subscription's filter (filter.h) into tokens, and tracks the position for
// error messages.
//
// Threading: one thread.
// Failure: errors are INVALID_ARGUMENT, and give the position in bytes.

#include <cstddef>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::core {

class FilterLexer {
 public:
  explicit FilterLexer(std::string_view text) : text_(text) {}

  // The functions that read or peek skip spaces first.

  /// Returns whether the whole text has been read.
  bool AtEnd();
  /// Returns the next byte without consuming it, or zero at the end of the text.
  char Peek();
  /// Returns the next unquoted word without consuming it. The result is empty if no word comes
  /// next.
  std::string_view PeekWord();

  /// Reads the symbol or the whole word if it comes next, and returns whether it did.
  bool TakeSymbol(std::string_view symbol);
  bool TakeWord(std::string_view word);

  /// Reads the key of an attribute: an unquoted word or a string.
  StatusOr<std::string> Key();
  /// Reads a string in double quotes and decodes its escapes.
  StatusOr<std::string> String();

  /// Returns an error that says that `wanted` was expected at the current position.
  [[nodiscard]] Status Expected(std::string_view wanted);
  [[nodiscard]] Status ErrorAt(std::size_t byte, std::string_view what) const;

 private:
  void SkipSpace();
  Status Escape(std::string* out);
  Status Character(std::size_t start, std::size_t digits, int base, std::string* out);

  std::string_view text_;
  std::size_t at_ = 0;
};

}  // namespace sluice::core
