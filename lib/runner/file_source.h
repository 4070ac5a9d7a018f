// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads records from files or standard input: one for each line, or one for each JSON value
// (framing.h).
//
// Positions are byte offsets in the text, so that a later run can continue from a checkpoint. It
// opens a file at the offset. Input that cannot seek (standard input, a pipe) or that must be
// decoded (text_input.h) is read from the beginning, and the bytes before the offset are skipped. A
// digest of the text before the position detects a file that has replaced the one that was read.
//
// Records are not parsed here. A line ends with LF, CR or CR LF. Blank lines are counted and
// skipped.
//
// Threading and failure: see RecordSource.

#include <memory>
#include <string>
#include <vector>

#include "runner/framing.h"
#include "runner/record_source.h"
#include "runner/text_input.h"

namespace sluice::runner {

/// The size limit of a record. No task could carry a larger one.
inline constexpr std::size_t kRecordBytesMax = std::size_t{4} << 20;
/// How much of a longer record is kept.
inline constexpr std::size_t kOverlongHeadBytes = 256;
/// The limit of decoded text without a record: a few compressed bytes can expand to an endless
/// line.
inline constexpr std::size_t kBytesWithoutRecordMax = std::size_t{64} << 20;

/// The source for `--from FILE` and `--from -`.
class FileSource final : public RecordSource {
 public:
  /// `names` are paths, or "-" for standard input. Errors: INVALID_ARGUMENT if there are none or
  /// "-" occurs twice.
  static StatusOr<std::unique_ptr<FileSource>> Make(std::vector<std::string> names);
  ~FileSource() override;

  /// Errors, from this call or the first `Next`: FAILED_PRECONDITION if the source is shorter than
  /// the position or its text has changed.
  Status Seek(const SourcePosition& position) override;
  StatusOr<Outcome> Next(Duration timeout, Record* record) override;
  /// Includes blank lines after the last record.
  [[nodiscard]] SourcePosition position() override;
  void Return(const SourcePosition& begin) override;
  [[nodiscard]] std::uint64_t blank_lines() const override { return blank_lines_; }

 private:
  explicit FileSource(std::vector<std::string> names);
  /// Checks all names at the start, so that a wrong one is reported before the first record.
  [[nodiscard]] Status CheckNames() const;
  Status OpenCurrent();
  void CloseCurrent();
  StatusOr<bool> Skip(Duration timeout);  // to the position; false: more input is needed
  StatusOr<bool> Fill(Duration timeout);  // false: no input within the timeout
  bool Take(Record* record);              // false: no complete record in the buffer
  void SkipEmptyLines();
  bool TakeLine(Record* record);
  bool TakeValue(Record* record);
  void Emit(Record* record, std::size_t end, std::size_t break_bytes);
  void DiscardIfOverlong(std::size_t end);
  /// The digest that identifies the text before `offset`; empty if that text is no longer in the
  /// buffer.
  [[nodiscard]] std::string Digest(std::uint64_t offset) const;
  [[nodiscard]] Status CheckIdentity() const;
  [[nodiscard]] Status TooShort() const;
  [[nodiscard]] Status CheckProgress() const;
  [[nodiscard]] Status CheckEnd() const;

  std::vector<std::string> names_;
  bool has_begun_ = false;
  SourcePosition position_;
  std::uint64_t next_offset_ = 0;    // the beginning of the next record
  std::uint64_t record_offset_ = 0;  // the end of the last returned record
  std::uint64_t blank_lines_ = 0;
  std::unique_ptr<TextInput> input_;  // null: the source is not open
  Framing framing_ = Framing::kUnknown;
  ValueScanner scanner_;
  std::string head_;  // the first bytes of the text
  std::string buffer_;
  std::uint64_t skip_left_ = 0;  // bytes to skip before the position
  std::size_t begin_ = 0;        // of the unread text; the text before it is for the digest
  std::size_t scanned_ = 0;      // the current record does not end before this offset
  bool is_overlong_ = false;
  std::string overlong_head_;
};

}  // namespace sluice::runner
