// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads records from files or standard input: one for each line, one for each JSON value
// (framing.h), or one for each row of CSV (csv_header.h).
//
// Positions are byte offsets in the text, so that a later run can continue from a checkpoint. It
// opens a file at the offset. Input that cannot seek (standard input, a pipe) or that must be
// decoded (text_input.h) is read from the beginning, and the bytes before the offset are skipped. A
// checksum of all text before the position detects a file that has been edited or replaced.
//
// JSON is not parsed here. A line ends with LF, CR or CR LF. Blank lines are counted and skipped.
// An invalid row of CSV is a record with a defect, unless it is unknown where the next row begins:
// that is an error of the source, since skipping the row could lose others.
//
// Threading and failure: see RecordSource.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sink_runner/options/input_options.h"
#include "sink_runner/sources/csv_layout.h"
#include "sink_runner/sources/csv_row.h"
#include "sink_runner/sources/framing.h"
#include "sink_runner/sources/record_source.h"
#include "sink_runner/sources/text_input.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::sink_runner {

/// The size limit of a record. No task could carry a larger one.
inline constexpr std::size_t kRecordBytesMax = std::size_t{4} << 20;
/// How much of a longer record is kept.
inline constexpr std::size_t kOverlongHeadBytes = 256;
/// The limit of decoded text without a record: a few compressed bytes can expand to an endless
/// line.
inline constexpr std::size_t kBytesWithoutRecordMax = std::size_t{64} << 20;

/// After a stop, a pipe is read to its end, because its writer often gets the same signal and then
/// flushes its buffer. A writer that lives on must not delay the stop by more than these limits:
/// the time in which the pipe is empty, all time, and the text that is read.
inline constexpr Duration kDrainWaitMax = absl::Seconds(2);
inline constexpr Duration kDrainTimeMax = absl::Seconds(5);
inline constexpr std::uint64_t kDrainBytesMax = std::uint64_t{1} << 20;

/// The source for `--from FILE` and `--from -`.
class FileSource final : public RecordSource {
 public:
  using Warn = std::function<void(std::string_view)>;

  /// `names` are paths, or "-" for standard input. Errors: INVALID_ARGUMENT if there are none or
  /// "-" occurs twice. A null `clock` is the system's.
  static StatusOr<std::unique_ptr<FileSource>> Make(std::vector<std::string> names,
                                                    InputOptions options = {}, Warn warn = nullptr,
                                                    const env::MonotonicClock* clock = nullptr);
  ~FileSource() override;

  /// Errors, from this call or the first `Next`: FAILED_PRECONDITION if the source is shorter than
  /// the position or its text has changed.
  Status Seek(const SourcePosition& position) override;
  StatusOr<Outcome> Next(Duration timeout, Record* record) override;
  /// Includes blank lines after the last record.
  [[nodiscard]] SourcePosition position() override;
  void Return(const SourcePosition& begin) override;
  [[nodiscard]] ReturnCost return_cost() const override {
    return bytes_before_.empty() ? ReturnCost::kRecord : ReturnCost::kNothing;
  }
  bool Drain() override;
  std::optional<std::string> FirstUnread() override;
  [[nodiscard]] std::uint64_t blank_lines() const override { return blank_lines_; }
  [[nodiscard]] InputBytes input_bytes() const override { return input_bytes_; }

 private:
  struct TextChecksum {
    std::uint64_t bytes = 0;
    std::uint32_t crc = 0;
    void Add(std::string_view text);
  };

  /// What is left of the limits of a drain.
  struct DrainLimits {
    std::uint64_t offset = 0;  // of the text after which nothing is read
    Duration wait;
    env::MonotonicTime end;
    std::optional<env::MonotonicTime> empty_since = std::nullopt;
  };

  FileSource(std::vector<std::string> names, InputOptions options, Warn warn,
             const env::MonotonicClock* clock);
  /// Checks all names at the start, so that a wrong one is reported before the first record.
  [[nodiscard]] Status CheckNames() const;
  Status OpenCurrent();
  void CloseCurrent();
  StatusOr<bool> Skip(Duration timeout);  // to the position; false: more input is needed
  StatusOr<bool> Fill(Duration timeout);  // false: no input within the timeout
  /// Fills the buffer within the limits of the drain, and ends the source once they are reached.
  StatusOr<bool> FillWhileDraining(Duration timeout);
  Status Detect(bool is_whole);  // sets the framing, unless more input is needed
  void WarnIfAmbiguous();
  StatusOr<bool> Take(Record* record);  // false: no complete record in the buffer
  void SkipEmptyLines();
  bool TakeLine(Record* record);
  bool TakeValue(Record* record);
  void SkipHeader();
  StatusOr<bool> TakeRow(Record* record);
  /// Consumes the row up to `end`. Returns whether it is a record.
  StatusOr<bool> EmitRow(std::size_t end, Record* record);
  [[nodiscard]] Status RowError(std::string_view what) const;
  void Emit(Record* record, std::size_t end, std::size_t break_bytes);
  void CountInputBytes(const Record& record);
  void DiscardIfOverlong(std::size_t end);
  /// The digest that identifies the text before `offset`; empty if that text is no longer in the
  /// buffer.
  [[nodiscard]] std::string Digest(std::uint64_t offset) const;
  /// Extends the checksum to the position. The text up to there must still be in the buffer.
  void UpdateChecksum();
  /// Does the same from the file, at a restart.
  Status ReadChecksum();
  [[nodiscard]] Status CheckFinishedSources() const;
  /// Whether the record that was just taken is an invalid last line that its writer may complete.
  [[nodiscard]] bool IsHalfWritten(const Record& record) const;
  /// Whether the record that was just taken may be the beginning of a longer one, whose writer a
  /// signal has ended.
  [[nodiscard]] bool MayBeCutOff(const Record& record) const;
  [[nodiscard]] std::string PlaceOf(std::uint64_t lines_before) const;
  /// The offset of the end of the buffer.
  [[nodiscard]] std::uint64_t buffered_offset() const {
    return position_.offset + buffer_.size() - begin_;
  }
  /// Whether text precedes the position on the same line.
  [[nodiscard]] bool IsWithinLine() const;
  [[nodiscard]] Status CheckCsvEnd() const;
  [[nodiscard]] Status CheckIdentity() const;
  [[nodiscard]] Status TooShort() const;
  [[nodiscard]] Status CheckProgress() const;
  [[nodiscard]] Status CheckEnd() const;

  std::vector<std::string> names_;
  const InputOptions options_;
  const Warn warn_;
  const env::MonotonicClock& clock_;
  /// The bytes on disk before each source, and then their total. Empty unless all are regular
  /// files.
  std::vector<std::uint64_t> bytes_before_ = {0};
  InputBytes input_bytes_;
  bool has_begun_ = false;
  std::optional<DrainLimits> drain_;
  bool is_over_ = false;  // no further record is returned
  SourcePosition position_;
  std::uint64_t next_offset_ = 0;    // the beginning of the next record
  std::uint64_t record_offset_ = 0;  // the end of the last returned record
  TextChecksum checksum_;
  std::uint32_t next_crc_ = 0;  // of the text before `next_offset_`
  std::vector<FinishedSource> finished_;
  std::uint64_t blank_lines_ = 0;
  std::unique_ptr<TextInput> input_;  // null: the source is not open
  Framing framing_ = Framing::kUnknown;
  bool has_new_text_ = false;  // since the last attempt to detect it
  bool is_ambiguous_ = false;  // the framing is unknown although records may have arrived
  bool has_warned_ = false;    // about that
  ValueScanner scanner_;
  CsvLayout layout_;
  CsvScanner row_scanner_;
  std::string head_;  // the first bytes of the text
  std::string buffer_;
  std::uint64_t skip_left_ = 0;  // bytes to skip before the position
  std::size_t begin_ = 0;        // of the unread text; the text before it is for the digest
  std::size_t scanned_ = 0;      // the current record does not end before this offset
  bool is_overlong_ = false;
  std::string overlong_head_;
};

}  // namespace sluice::sink_runner
