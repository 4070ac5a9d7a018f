// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/csv_row.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "sink_runner/options/blank.h"

namespace sluice::sink_runner {

CsvScanner::Token CsvScanner::ReadQuoted(char c) {
  const bool completes_crlf = std::exchange(is_after_cr_, c == '\r') && c == '\n';
  if (completes_crlf) return Token::kMarkup;
  if (c == '\r' || c == '\n') ++line_breaks_;
  if (c != '"') return Token::kText;
  state_ = State::kAfterQuote;
  return Token::kMarkup;
}

CsvScanner::Token CsvScanner::Read(char c) {
  if (state_ == State::kQuoted) return ReadQuoted(c);
  if (c == '\n' || c == '\r') return Token::kEnd;
  if (std::ranges::find(delimiters_, c) != delimiters_.end()) {
    state_ = State::kFieldStart;
    return Token::kDelimiter;
  }
  if (state_ == State::kPlain) return Token::kText;
  if (c == '"' && state_ != State::kClosed) {
    const bool is_doubled = std::exchange(state_, State::kQuoted) == State::kAfterQuote;
    return is_doubled ? Token::kText : Token::kOpeningQuote;
  }
  if (state_ == State::kFieldStart) {
    if (c != ' ') state_ = State::kPlain;
    return Token::kText;
  }
  if (c == ' ') {
    state_ = State::kClosed;
    return Token::kMarkup;
  }
  is_malformed_ = true;
  state_ = State::kPlain;
  return Token::kText;
}

std::size_t CsvScanner::FindEnd(std::string_view text, std::size_t at) {
  for (; at < text.size(); ++at) {
    if (Read(text[at]) == Token::kEnd) return at;
  }
  return std::string_view::npos;
}

std::vector<std::string> SplitCsvRow(std::string_view row, char delimiter, bool trims) {
  std::vector<std::string> fields(1);
  bool has_quotes = false;
  const auto end_field = [&] {
    if (trims && !has_quotes) fields.back() = std::string(Trimmed(fields.back()));
    has_quotes = false;
  };
  CsvScanner scanner({&delimiter, 1});
  for (const char c : row) {
    const CsvScanner::Token token = scanner.Read(c);
    if (token == CsvScanner::Token::kText) {
      fields.back().push_back(c == '\r' ? '\n' : c);
    } else if (fields.size() > kCsvFieldsMax) {
      continue;
    } else if (token == CsvScanner::Token::kOpeningQuote) {
      fields.back().clear();  // the spaces before it
      has_quotes = true;
    } else if (token == CsvScanner::Token::kDelimiter) {
      end_field();
      fields.emplace_back();
    }
  }
  end_field();
  return fields;
}

std::size_t CountFilled(const std::vector<std::string>& fields) {
  return fields.size() - static_cast<std::size_t>(std::ranges::count_if(fields, IsBlank));
}

}  // namespace sluice::sink_runner
