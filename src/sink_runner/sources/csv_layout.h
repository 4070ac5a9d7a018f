// SPDX-License-Identifier: Apache-2.0
#pragma once

// The columns of a CSV text, and the conversion of its rows to records. All values are strings.
//
// Threading: values and pure functions. Failure: errors never contain a value.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace sluice::sink_runner {

/// What the header says about the rows below it (csv_header.h).
struct CsvLayout {
  char delimiter = ',';
  bool is_padded = false;          // a space follows each delimiter, and is not part of the value
  bool has_windows_1252 = false;   // the encoding of rows that are not UTF-8
  std::vector<std::string> names;  // may be empty, except for the last
  std::size_t rows_offset = 0;     // where the header ends, before its line break
  std::uint64_t header_line = 0;   // on which it ends
};

/// Returns `text` as UTF-8, or nothing if its encoding is unknown.
[[nodiscard]] std::optional<std::string> CsvTextToUtf8(std::string_view text,
                                                       bool has_windows_1252);
inline constexpr std::string_view kCsvEncodingRemedy =
    "save the file as UTF-8, or use --csv.encoding windows-1252 for Latin-1 and Western European "
    "Windows";

/// The fields of a row as names: without surrounding spaces, and without empty ones at the end.
[[nodiscard]] std::vector<std::string> ToCsvNames(std::vector<std::string> fields);

/// The delimiter of a line such as `sep=;`, which Excel accepts above the header.
[[nodiscard]] std::optional<char> DeclaredDelimiter(std::string_view row);

/// The meaning of a row below the header.
struct CsvRecord {
  enum class Kind : std::uint8_t {
    kRecord,
    kInvalid,
    kEmpty,        // also a repeated `sep=`
    kHeader,       // repeated, as in concatenated files
    kOtherHeader,  // the same names in another order
  };
  Kind kind = Kind::kRecord;
  std::string text;  // a JSON object, or why the row is invalid
};

/// `row` has no line break at its end, and its quotes are well-formed.
[[nodiscard]] CsvRecord ReadCsvRow(const CsvLayout& layout, std::string_view row);

}  // namespace sluice::sink_runner
