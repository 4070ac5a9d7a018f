// SPDX-License-Identifier: Apache-2.0

// The part of FileSource that reads rows of CSV.

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/counted.h"
#include "sink_runner/sources/csv_header.h"
#include "sink_runner/sources/file_source.h"

namespace sluice::sink_runner {

namespace {

/// Whether each line of a quoted text would be a complete row of TSV by itself.
bool HasOnlyWholeRows(std::string_view text, std::size_t columns) {
  const auto lines = absl::StrSplit(absl::string_view(text.data(), text.size()),
                                    absl::ByAnyChar("\r\n"), absl::SkipEmpty());
  return columns > 1 && std::all_of(lines.begin(), lines.end(), [columns](absl::string_view line) {
           return std::cmp_equal(std::count(line.begin(), line.end(), '\t') + 1, columns);
         });
}

}  // namespace

/// A sentence with a comma, such as the error message of a program, looks like a header.
Status FileSource::CheckCsvEnd() const {
  const auto has_space = [](const std::string& name) {
    return name.find(' ') != std::string::npos;
  };
  const bool is_guessed =
      options_.format == InputFormat::kAuto && !input_->name().ends_with(".csv");
  if (!is_guessed || record_offset_ > 0 || !layout_.is_padded ||
      std::ranges::none_of(layout_.names, has_space)) {
    return {};
  }
  return FailedPrecondition(
      "source {} has a line of text, but no records; if that line is a header, use --format csv",
      input_->name());
}

Status FileSource::RowError(std::string_view what) const {
  return FailedPrecondition("{}:{}: {}", input_->name(), position_.line + 1, what);
}

/// Requires that the buffer has the rest of the header.
void FileSource::SkipHeader() {
  begin_ += layout_.rows_offset - position_.offset;
  position_.offset = layout_.rows_offset;
  position_.line = layout_.header_line;
  if (begin_ < buffer_.size()) {  // the LF of a CR LF is skipped as part of the empty lines
    ++begin_;
    ++position_.offset;
  }
  scanned_ = begin_;
  next_offset_ = position_.offset;
}

StatusOr<bool> FileSource::TakeRow(Record* record) {
  if (position_.offset <= layout_.rows_offset) {
    const std::uint64_t buffered = position_.offset + (buffer_.size() - begin_);
    if (buffered < layout_.rows_offset + (input_->is_end() ? 0 : 1)) return false;
    SkipHeader();
  }
  for (;;) {
    SkipEmptyLines();
    if (!is_overlong_ && begin_ < buffer_.size() && IsWithinLine()) {
      return FailedPrecondition(
          "{}:{}: this row has changed: an earlier run read it before it was complete, so its task "
          "may be wrong. Check that task, and start with the remaining rows and another checkpoint "
          "directory",
          input_->name(), position_.line);
    }
    std::size_t end = row_scanner_.FindEnd(buffer_, scanned_);
    const bool is_complete = end != std::string::npos || input_->is_end();
    if (end == std::string::npos) end = buffer_.size();
    scanned_ = end;
    if (row_scanner_.line_breaks() > 0 && (is_overlong_ || end - begin_ > kRecordBytesMax)) {
      return RowError(
          fmt::format("a quote in this row is not closed within {} MiB", kRecordBytesMax >> 20));
    }
    if (!is_complete) {
      DiscardIfOverlong(end);
      return false;
    }
    if (end == begin_ && !is_overlong_) return false;
    SLUICE_ASSIGN_OR_RETURN(const bool is_record, EmitRow(end, record));
    if (is_record) return true;
  }
}

StatusOr<bool> FileSource::EmitRow(std::size_t end, Record* record) {
  using Kind = CsvRecord::Kind;
  const CsvScanner scanned = std::exchange(row_scanner_, CsvScanner({&layout_.delimiter, 1}));
  const std::string_view row = std::string_view(buffer_).substr(begin_, end - begin_);
  // A quote without its partner ends at the next quoted field, and takes the rows up to it.
  if (scanned.is_quoted() || (scanned.is_malformed() && scanned.line_breaks() > 0)) {
    return RowError("a quote in this row is not closed; within quotes, write a quote as \"\"");
  }
  // Databases export TSV without quoting, so a quote at the beginning of a value may be data.
  if (layout_.delimiter == '\t' && scanned.line_breaks() > 0 &&
      HasOnlyWholeRows(row, layout_.names.size())) {
    return RowError(
        fmt::format("a quote in this row would join it with the next {}; put such a value in "
                    "quotes, and double the quotes within it",
                    Counted(scanned.line_breaks(), "row")));
  }
  if (options_.format == InputFormat::kAuto && IsObjectLine(row)) {
    return RowError(
        "this line is a JSON object, but the source began like CSV; choose with --format");
  }
  CsvRecord read;
  if (scanned.is_malformed()) {
    read = {Kind::kInvalid,
            "a field continues after its closing quote; within quotes, write a quote as \"\""};
  } else if (!is_overlong_ && row.size() <= kRecordBytesMax) {
    read = ReadCsvRow(layout_, row);
  }
  if (read.kind == Kind::kOtherHeader) {
    return RowError(
        "this row is a header with the columns in another order; give each file its "
        "own --from");
  }
  Emit(record, end, end < buffer_.size() ? 1 : 0);
  // If the first row is returned, nothing was read, and the header may still be corrected.
  if (record->begin.line == layout_.header_line) record->begin.offset = 0;
  position_.line += scanned.line_breaks();
  next_offset_ = position_.offset;
  if (read.kind == Kind::kEmpty) ++blank_lines_;
  if (read.kind == Kind::kHeader && warn_) {
    warn_(fmt::format("{}:{}: skipped a repeated header", input_->name(), record->begin.line + 1));
  }
  if (read.kind != Kind::kRecord && read.kind != Kind::kInvalid) return false;
  if (!record->is_too_long) {
    (read.kind == Kind::kRecord ? record->text : record->defect) = std::move(read.text);
  }
  return true;
}

}  // namespace sluice::sink_runner
