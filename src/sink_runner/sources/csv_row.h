// SPDX-License-Identifier: Apache-2.0
#pragma once

// The syntax of CSV: RFC 4180 with any delimiter and any line break. As in spreadsheets, a quote
// is special only at the beginning of a field. Spaces around a quoted field are ignored.
//
// Threading: a scanner belongs to one thread; the functions are pure.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace sluice::sink_runner {

/// Finds the end of a row in text that arrives in parts.
class CsvScanner {
 public:
  /// Each character of `delimiters` separates fields. The text must outlive the scanner.
  explicit CsvScanner(std::string_view delimiters = {}) : delimiters_(delimiters) {}

  enum class Token : std::uint8_t { kText, kMarkup, kOpeningQuote, kDelimiter, kEnd };
  /// Advances by one character, and returns its meaning.
  Token Read(char c);
  /// Returns the position of the line break that ends the row, or npos if the row continues after
  /// `text`; the next call then continues it. Each row needs a new scanner.
  std::size_t FindEnd(std::string_view text, std::size_t at);

  [[nodiscard]] bool is_quoted() const { return state_ == State::kQuoted; }
  /// The number of line breaks within quotes.
  [[nodiscard]] std::uint64_t line_breaks() const { return line_breaks_; }
  /// Whether a field continues after its closing quote.
  [[nodiscard]] bool is_malformed() const { return is_malformed_; }

 private:
  enum class State : std::uint8_t { kFieldStart, kPlain, kQuoted, kAfterQuote, kClosed };
  Token ReadQuoted(char c);

  std::string_view delimiters_;
  State state_ = State::kFieldStart;
  bool is_after_cr_ = false;
  bool is_malformed_ = false;
  std::uint64_t line_breaks_ = 0;
};

/// The limit of fields in a row, which is that of Excel's columns.
inline constexpr std::size_t kCsvFieldsMax = 16'384;

/// The fields of a row without its line break. Line breaks within quotes become LF. With `trims`,
/// fields without quotes lose the spaces at their ends. Fields after the limit are joined into one.
[[nodiscard]] std::vector<std::string> SplitCsvRow(std::string_view row, char delimiter,
                                                   bool trims);

/// The number of fields that are not blank.
[[nodiscard]] std::size_t CountFilled(const std::vector<std::string>& fields);

}  // namespace sluice::sink_runner
