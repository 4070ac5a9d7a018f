// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/csv_layout.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/text.h"
#include "base/text_encoding.h"
#include "sink_runner/options/blank.h"
#include "sink_runner/sources/csv_row.h"

namespace sluice::sink_runner {
namespace {

/// The characters 0x80 to 0x9f. All others are those of Unicode with the same number.
constexpr std::u16string_view kWindows1252 =
    u"\x20ac\x81\x201a\x192\x201e\x2026\x2020\x2021\x2c6\x2030\x160\x2039\x152\x8d\x17d\x8f"
    u"\x90\x2018\x2019\x201c\x201d\x2022\x2013\x2014\x2dc\x2122\x161\x203a\x153\x9d\x17e\x178";
static_assert(kWindows1252.size() == 32);

std::string FromWindows1252(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    AppendUtf8(byte >= 0x80 && byte < 0xa0 ? kWindows1252[byte - 0x80U] : char16_t{byte}, &out);
  }
  return out;
}

std::string_view TrimmedName(std::string_view name) {
  constexpr std::string_view kNoBreakSpace = "\xc2\xa0";
  for (;;) {
    name = Trimmed(name);
    if (name.starts_with(kNoBreakSpace)) {
      name.remove_prefix(kNoBreakSpace.size());
    } else if (name.ends_with(kNoBreakSpace)) {
      name.remove_suffix(kNoBreakSpace.size());
    } else {
      return name;
    }
  }
}

/// `text` is UTF-8.
void AppendJsonString(std::string_view text, std::string* out) {
  out->push_back('"');
  for (const char c : text) {
    if (c == '"' || c == '\\') {
      out->append({'\\', c});
    } else if (c == '\n' || c == '\t') {
      out->append(c == '\n' ? "\\n" : "\\t");
    } else if (static_cast<unsigned char>(c) < ' ') {
      *out += fmt::format("\\u{:04x}", static_cast<int>(c));
    } else {
      out->push_back(c);
    }
  }
  out->push_back('"');
}

std::optional<CsvRecord::Kind> KindOfHeader(const std::vector<std::string>& fields,
                                            const std::vector<std::string>& names) {
  // Excludes nearly all rows quickly.
  const std::string_view first = TrimmedName(fields.front());
  if (!first.empty() && std::ranges::find(names, first) == names.end()) return std::nullopt;
  std::vector<std::string> found = ToCsvNames(fields);
  if (found == names) return CsvRecord::Kind::kHeader;
  if (found.size() != names.size()) return std::nullopt;
  std::vector<std::string> known = names;
  std::ranges::sort(known);
  std::ranges::sort(found);
  return found == known ? std::optional(CsvRecord::Kind::kOtherHeader) : std::nullopt;
}

/// Why the fields do not match the names; empty if they do.
std::string ColumnMismatch(const std::vector<std::string>& fields,
                           const std::vector<std::string>& names) {
  if (fields.size() < names.size()) {
    return fmt::format("the row has only {} of the header's {} fields", fields.size(),
                       names.size());
  }
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if ((i < names.size() && !names[i].empty()) || IsBlank(fields[i])) continue;
    if (i < names.size()) {
      return fmt::format("column {} has a value, but no name in the header", i + 1);
    }
    return fmt::format(
        "the row has {} fields, but the header has {}; put values that contain the delimiter in "
        "quotes, or see --csv.delimiter and --csv.header-line",
        fields.size(), names.size());
  }
  return {};
}

}  // namespace

std::optional<std::string> CsvTextToUtf8(std::string_view text, bool has_windows_1252) {
  if (IsUtf8(text)) return std::string(text);
  if (has_windows_1252) return FromWindows1252(text);
  return std::nullopt;
}

std::vector<std::string> ToCsvNames(std::vector<std::string> fields) {
  for (std::string& field : fields) {
    field = IsBlank(field) ? std::string() : std::string(TrimmedName(field));
  }
  while (!fields.empty() && fields.back().empty()) fields.pop_back();
  return fields;
}

std::optional<char> DeclaredDelimiter(std::string_view row) {
  if (row.starts_with("\"sep=") && row.ends_with('"')) row = row.substr(1, row.size() - 2);
  if (!row.starts_with("sep=") && !row.starts_with("SEP=")) return std::nullopt;
  row.remove_prefix(4);
  // A spreadsheet that does not know this line pads it with delimiters.
  if (row.empty() || row.find_first_not_of(row.front()) != std::string_view::npos) return {};
  const bool is_usable = row.front() != '"' && static_cast<unsigned char>(row.front()) < 0x80;
  return is_usable ? std::optional(row.front()) : std::nullopt;
}

CsvRecord ReadCsvRow(const CsvLayout& layout, std::string_view row) {
  using Kind = CsvRecord::Kind;
  const bool begins_file = row.starts_with(kUtf8ByteOrderMark);
  if (begins_file) row.remove_prefix(kUtf8ByteOrderMark.size());
  if (DeclaredDelimiter(row) == layout.delimiter) return {Kind::kEmpty, {}};
  const std::optional<std::string> text = CsvTextToUtf8(row, layout.has_windows_1252);
  if (!text) return {Kind::kInvalid, fmt::format("the row is not UTF-8; {}", kCsvEncodingRemedy)};
  const std::vector<std::string> fields = SplitCsvRow(*text, layout.delimiter, layout.is_padded);
  if (CountFilled(fields) == 0) return {Kind::kEmpty, {}};
  if (const std::optional<Kind> kind = KindOfHeader(fields, layout.names)) {
    if (*kind != Kind::kHeader || begins_file || CountFilled(fields) > 1) return {*kind, {}};
    return {Kind::kInvalid,
            "the value equals the name of the only column. If it is a repeated header, remove it "
            "or give each file its own --from; otherwise rename the column"};
  }
  if (std::string why = ColumnMismatch(fields, layout.names); !why.empty()) {
    return {Kind::kInvalid, std::move(why)};
  }
  std::string object;
  for (std::size_t i = 0; i < layout.names.size(); ++i) {
    if (layout.names[i].empty()) continue;
    object.push_back(object.empty() ? '{' : ',');
    AppendJsonString(layout.names[i], &object);
    object.push_back(':');
    AppendJsonString(fields[i], &object);
  }
  object.push_back('}');
  return {Kind::kRecord, std::move(object)};
}

}  // namespace sluice::sink_runner
