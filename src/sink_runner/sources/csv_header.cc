// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/csv_header.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/text.h"
#include "base/text_encoding.h"
#include "sink_runner/options/blank.h"
#include "sink_runner/sources/csv_row.h"

namespace sluice::sink_runner {
namespace {

using Verdict = CsvDetection::Verdict;
using Fields = std::vector<std::string>;

constexpr std::string_view kDelimiters = "\t;,";
// The number of rows in which a header is looked for below a title.
constexpr std::size_t kSampleRows = 20;
// After this many lines without a JSON object, an ambiguous text is not a log with JSON lines.
constexpr std::ptrdiff_t kAmbiguousLinesMax = 100;

struct SampleRow {
  std::string_view text;
  std::uint64_t line = 0;
  std::uint64_t last_line = 0;
};

/// The header and the complete rows below it, without blank ones.
struct Sample {
  std::optional<char> delimiter;  // if the options or a `sep=` line name it
  std::vector<SampleRow> rows;
  std::uint64_t open_line = 0;  // of a row at the end whose quote is not closed
};

bool HasCharacter(std::string_view text, char c) { return text.find(c) != std::string_view::npos; }

Sample ReadSample(std::string_view text, bool is_whole, const InputOptions& options) {
  Sample sample;
  sample.delimiter = options.delimiter;
  for (std::uint64_t line = 1; !text.empty() && sample.rows.size() < kSampleRows; ++line) {
    const std::string delimiters =
        sample.delimiter ? std::string(1, *sample.delimiter) : std::string(kDelimiters);
    CsvScanner scanner(delimiters);
    const bool is_skipped = line < options.header_line;  // its quotes need not match
    const std::size_t end = is_skipped ? text.find_first_of(kLineBreaks) : scanner.FindEnd(text, 0);
    if (scanner.is_quoted()) sample.open_line = line;
    if (end == std::string_view::npos && (!is_whole || scanner.is_quoted())) break;
    const std::string_view row = text.substr(0, end);
    const std::optional<char> declared =
        sample.rows.empty() ? DeclaredDelimiter(row) : std::nullopt;
    if (!sample.delimiter) sample.delimiter = declared;
    const bool is_blank = row.find_first_not_of(delimiters + " \t\"") == std::string_view::npos;
    if (!is_skipped && !declared && !is_blank) {
      sample.rows.push_back({row, line, line + scanner.line_breaks()});
    }
    line += scanner.line_breaks();
    text.remove_prefix(row.size());
    text.remove_prefix(std::min<std::size_t>(text.size(), text.starts_with("\r\n") ? 2 : 1));
  }
  return sample;
}

/// The delimiters that occur outside quotes.
std::string DelimitersOf(std::string_view row) {
  std::string found;
  CsvScanner scanner(kDelimiters);
  for (const char c : row) {
    if (scanner.Read(c) == CsvScanner::Token::kDelimiter && !HasCharacter(found, c)) found += c;
  }
  return found;
}

/// Of several candidates, the one that gives the header and the first row the same width.
StatusOr<char> ChooseDelimiter(const Sample& sample) {
  if (sample.delimiter) return *sample.delimiter;
  const std::string_view header = sample.rows.front().text;
  const auto rank = [&](char delimiter) {
    const Fields names = SplitCsvRow(header, delimiter, false);
    const bool is_regular =
        sample.rows.size() > 1 &&
        SplitCsvRow(sample.rows[1].text, delimiter, false).size() == names.size();
    CsvScanner scanner({&delimiter, 1});
    scanner.FindEnd(header, 0);
    const auto has_quote = [](const std::string& name) { return HasCharacter(name, '"'); };
    const bool is_clean = !scanner.is_malformed() && std::ranges::none_of(names, has_quote);
    return std::tuple(is_clean, is_regular, delimiter == '\t', names.size());
  };
  std::string candidates = DelimitersOf(header);
  if (candidates.empty()) return HasCharacter(header, '|') ? '|' : ',';
  std::ranges::sort(candidates, std::ranges::greater(), rank);
  if (candidates.size() > 1 && sample.rows.size() > 1 &&
      rank(candidates[0]) == rank(candidates[1])) {
    return FailedPrecondition(
        "has both commas and semicolons in its header on line {}; choose one with --csv.delimiter",
        sample.rows.front().line);
  }
  return candidates.front();
}

/// Numbers other than years, and email addresses.
bool LooksLikeValue(std::string_view name) {
  if (IsEmailAddress(name)) return true;
  if (name.find_first_not_of("0123456789.,-+") != std::string_view::npos) return false;
  const bool has_year = name.size() >= 4 && (name.starts_with("19") || name.starts_with("20")) &&
                        (name.size() == 4 || name[4] == '-');
  return !has_year && std::ranges::any_of(name, absl::ascii_isdigit);
}

Fields NamesOf(const SampleRow& row, char delimiter) {
  return ToCsvNames(SplitCsvRow(row.text, delimiter, false));
}

/// The index of a later row that is the real header: it has more names than the first row, and the
/// row below it is as wide. It may be the last row of the sample.
std::optional<std::size_t> FindHeaderBelowTitle(const Sample& sample, char delimiter) {
  const Fields title = NamesOf(sample.rows.front(), delimiter);
  const std::size_t width = CountFilled(title);
  const std::string candidates =
      sample.delimiter ? std::string(1, delimiter) : std::string(kDelimiters);
  for (std::size_t i = 1; i < sample.rows.size(); ++i) {
    const Fields fields = SplitCsvRow(sample.rows[i].text, delimiter, false);
    if (width > 1 && fields.size() >= title.size() && CountFilled(fields) <= width) continue;
    for (const char candidate : candidates) {
      const Fields names = NamesOf(sample.rows[i], candidate);
      if (CountFilled(names) <= width || std::ranges::any_of(names, LooksLikeValue)) continue;
      if (i + 1 == sample.rows.size()) return i;
      const Fields below = SplitCsvRow(sample.rows[i + 1].text, candidate, false);
      const bool is_padded = candidate == delimiter && width > 1 && CountFilled(below) <= width;
      if (below.size() >= names.size() && !is_padded) return i;
    }
  }
  return std::nullopt;
}

Status CheckCsvNames(const Fields& names, std::uint64_t line, bool is_named_as_header) {
  if (names.empty() || names.size() > kCsvFieldsMax) {
    return FailedPrecondition("must have 1 to {} names in its header on line {}", kCsvFieldsMax,
                              line);
  }
  const auto value = std::ranges::find_if(names, LooksLikeValue);
  if (value != names.end() && !is_named_as_header) {
    return FailedPrecondition(
        "seems to have no header: column {} of line {} is a value, not a name. Add a row that "
        "names the fields, or say where it is with --csv.header-line",
        value - names.begin() + 1, line);
  }
  std::unordered_map<std::string_view, std::size_t> columns;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto [first, is_new] = columns.emplace(names[i], i);
    if (is_new || names[i].empty()) continue;
    return FailedPrecondition(
        "has the name \"{}\" twice in its header on line {}, in columns {} and {}; rename one",
        names[i], line, first->second + 1, i + 1);
  }
  return {};
}

/// Whether each delimiter between names is followed by a space, as people type it.
bool IsPadded(std::string_view header, char delimiter) {
  CsvScanner scanner({&delimiter, 1});
  bool is_padded = false;
  for (std::size_t i = 0; i + 1 < header.size(); ++i) {
    if (scanner.Read(header[i]) != CsvScanner::Token::kDelimiter) continue;
    if (header[i + 1] != ' ' && header[i + 1] != delimiter) return false;
    is_padded = is_padded || header[i + 1] == ' ';
  }
  return is_padded;
}

StatusOr<CsvDetection> ReadHeader(std::string_view text, const SampleRow& row, char delimiter,
                                  const InputOptions& options) {
  const std::optional<std::string> header = CsvTextToUtf8(row.text, options.has_windows_1252);
  if (!header) {
    return FailedPrecondition("is not UTF-8 on line {}; {}", row.line, kCsvEncodingRemedy);
  }
  CsvScanner scanner({&delimiter, 1});
  if (scanner.FindEnd(*header, 0) != std::string_view::npos || scanner.is_quoted() ||
      scanner.is_malformed()) {
    return FailedPrecondition("has a misplaced quote in its header on line {}", row.line);
  }
  CsvLayout layout{
      .delimiter = delimiter,
      .is_padded = IsPadded(*header, delimiter),
      .has_windows_1252 = options.has_windows_1252,
      .names = ToCsvNames(SplitCsvRow(*header, delimiter, false)),
      .rows_offset = static_cast<std::size_t>(row.text.data() - text.data()) + row.text.size(),
      .header_line = row.last_line};
  SLUICE_RETURN_IF_ERROR(CheckCsvNames(layout.names, row.line, options.header_line > 0));
  return CsvDetection{Verdict::kCsv, std::move(layout)};
}

bool HasCsvExtension(std::string_view name) {
  std::string lower(name);
  absl::AsciiStrToLower(&lower);
  if (lower.ends_with(".gz")) lower.resize(lower.size() - 3);
  return lower.ends_with(".csv") || lower.ends_with(".tsv");
}

/// Whether a text that is not declared to be CSV is JSON, or binary data.
bool RulesOutCsv(std::string_view text, bool has_extension) {
  const std::size_t begin = text.find_first_not_of(kBlank);
  if (begin == std::string_view::npos) return false;
  if (text[begin] == '{' || text[begin] == '\x1e') return true;
  if (text[begin] == '[') {
    const std::size_t next = text.find_first_not_of(kBlank, begin + 1);
    const bool is_array =
        next != std::string_view::npos && (text[next] == '{' || text[next] == ']');
    if (is_array || !has_extension) return true;
  }
  if (!has_extension && (text[begin] == '<' || HasCharacter(text, '\0'))) return true;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find_first_of(kLineBreaks));
    if (IsObjectLine(line)) return true;
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  return false;
}

/// Whether the first row may as well be a sentence above JSON lines.
bool MayBeProse(const Sample& sample, std::string_view text) {
  const std::string_view first = sample.rows.front().text;
  return !sample.delimiter && (HasCharacter(first, ' ') || DelimitersOf(first).empty()) &&
         std::ranges::count(text, '\n') < kAmbiguousLinesMax;
}

/// For a text without a complete row.
StatusOr<CsvDetection> WithoutHeader(const Sample& sample, bool is_whole, bool must_have_header,
                                     const InputOptions& options) {
  if (!must_have_header) return CsvDetection{Verdict::kNotCsv};
  if (sample.open_line > 0) {
    return FailedPrecondition("has a quote on line {} that is not closed", sample.open_line);
  }
  if (!is_whole) {
    return FailedPrecondition("has no header within its first {} KiB", kCsvHeadBytes >> 10);
  }
  if (options.header_line > 0) {
    return FailedPrecondition("has no header on line {}", options.header_line);
  }
  return FailedPrecondition("has no header: all its rows are blank");
}

}  // namespace

bool IsObjectLine(std::string_view line) {
  line = Trimmed(line);
  if (!line.starts_with('{') || !line.ends_with('}')) return false;
  line = Trimmed(line.substr(1));
  return line == "}" || (line.starts_with('"') && !line.starts_with("\"\""));
}

StatusOr<CsvDetection> DetectCsv(const SourceHead& head, const InputOptions& options) {
  if (options.format == InputFormat::kJson) return CsvDetection{Verdict::kNotCsv};
  const bool is_whole = head.is_whole && head.text.size() < kCsvHeadBytes;
  const bool may_grow = !head.is_whole && head.text.size() < kCsvHeadBytes;
  std::string_view text = head.text.substr(0, kCsvHeadBytes);
  if (text.starts_with(kUtf8ByteOrderMark)) text.remove_prefix(kUtf8ByteOrderMark.size());
  const bool is_auto = options.format == InputFormat::kAuto;
  const bool is_declared = !is_auto || HasCsvExtension(head.name);
  if (is_auto && RulesOutCsv(text, is_declared)) return CsvDetection{Verdict::kNotCsv};

  const Sample sample = ReadSample(text, is_whole, options);
  if (sample.rows.empty()) {
    if (may_grow) return CsvDetection{};
    return WithoutHeader(sample, is_whole, is_declared && !(is_whole && IsBlank(text)), options);
  }
  const auto has_columns = [](const SampleRow& row) { return !DelimitersOf(row.text).empty(); };
  const bool may_be_one_column = is_declared || sample.delimiter.has_value();
  if (!may_be_one_column && std::ranges::none_of(sample.rows, has_columns)) {
    return CsvDetection{Verdict::kNotCsv};
  }
  if (may_grow && sample.rows.size() < 2) return CsvDetection{};
  if (may_grow && !is_declared && options.skips_failures && MayBeProse(sample, text)) {
    return CsvDetection{Verdict::kAmbiguous};
  }
  const SampleRow& first = sample.rows.front();
  SLUICE_ASSIGN_OR_RETURN(const char delimiter, ChooseDelimiter(sample));
  if (options.header_line > 0) return ReadHeader(head.text, first, delimiter, options);
  if (const std::optional<std::size_t> header = FindHeaderBelowTitle(sample, delimiter)) {
    const bool is_last = *header + 1 == sample.rows.size();
    if (is_last && may_grow && sample.rows.size() < kSampleRows) return CsvDetection{};
    // Otherwise it is a row with too many fields.
    if (!is_last || (*header == 1 && CountFilled(NamesOf(first, delimiter)) == 1)) {
      return FailedPrecondition(
          "seems to have a title on line {0}, above a header on line {1}. Remove the lines above "
          "the header, or use --csv.header-line {1}; if line {0} is the header, use "
          "--csv.header-line {0}",
          first.line, sample.rows[*header].line);
    }
  }
  if (!may_be_one_column && !has_columns(first)) return CsvDetection{Verdict::kNotCsv};
  return ReadHeader(head.text, first, delimiter, options);
}

}  // namespace sluice::sink_runner
