// SPDX-License-Identifier: Apache-2.0
#include "sink_targets.h"

#include <algorithm>
#include <cstddef>

#include "runner/csv_header.h"
#include "runner/csv_row.h"
#include "runner/json_text.h"
#include "sluice/status.h"

namespace sluice::fuzz {
namespace {

void CheckCsvRows(const runner::CsvLayout& layout, std::string_view rows) {
  while (!rows.empty()) {
    runner::CsvScanner scanner({&layout.delimiter, 1});
    const std::string_view row = rows.substr(0, scanner.FindEnd(rows, 0));
    rows.remove_prefix(std::min(row.size() + 1, rows.size()));
    if (scanner.is_quoted() || scanner.is_malformed()) continue;
    const runner::CsvRecord record = runner::ReadCsvRow(layout, row);
    SLUICE_CHECK(record.kind != runner::CsvRecord::Kind::kRecord || runner::IsJson(record.text),
                 "a record must be JSON");
  }
}

}  // namespace

void FuzzCsv(std::string_view input) {
  using Verdict = runner::CsvDetection::Verdict;
  const runner::InputOptions options{.has_windows_1252 = input.size() % 2 == 0};
  const auto whole = runner::DetectCsv({"a.csv", input, true}, options);
  if (!whole.ok() || whole->verdict == Verdict::kNotCsv) return;
  SLUICE_CHECK(whole->verdict == Verdict::kCsv, "a complete text must have a verdict");
  CheckCsvRows(whole->layout, input.substr(whole->layout.rows_offset));

  const auto part = runner::DetectCsv({"a.csv", input.substr(0, input.size() / 2), false}, options);
  if (!part.ok() || part->verdict != Verdict::kCsv) return;
  SLUICE_CHECK(part->layout.names == whole->layout.names &&
                   part->layout.delimiter == whole->layout.delimiter &&
                   part->layout.rows_offset == whole->layout.rows_offset,
               "a restart must find the same header, however much text it has");
}

}  // namespace sluice::fuzz
