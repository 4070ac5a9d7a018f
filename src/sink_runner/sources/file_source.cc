// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/file_source.h"

#define XXH_INLINE_ALL
#include <absl/cleanup/cleanup.h>
#include <unistd.h>
#include <xxhash.h>

#include <algorithm>
#include <cerrno>
#include <tuple>
#include <utility>

#include "base/codec.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "sink_runner/options/blank.h"
#include "sink_runner/sources/csv_header.h"
#include "sluice/env/system.h"

namespace sluice::sink_runner {
namespace {

// The digest covers this many bytes at the beginning of the text and before the position. Both are
// needed: log files may have the same last lines, but rarely the same first ones.
constexpr std::size_t kHeadBytes = 4096;
constexpr std::size_t kTailBytes = 256;

/// As `find_first_of(kLineBreaks, from)`, at the speed of memchr. The window keeps the search for
/// one character short in a text that has only the other.
std::size_t FindLineBreak(std::string_view text, std::size_t from) {
  constexpr std::size_t kWindowBytes = 1024;
  for (; from < text.size(); from += kWindowBytes) {
    const std::string_view window = text.substr(from, kWindowBytes);
    const std::size_t line_feed = window.find('\n');
    const std::size_t first = std::min(line_feed, window.substr(0, line_feed).find('\r'));
    if (first != std::string_view::npos) return from + first;
  }
  return std::string_view::npos;
}

}  // namespace

StatusOr<std::unique_ptr<FileSource>> FileSource::Make(std::vector<std::string> names,
                                                       InputOptions options, Warn warn,
                                                       const env::MonotonicClock* clock) {
  static const env::SteadyClock kSystemClock;
  if (names.empty()) return InvalidArgument("no source of records was given");
  for (const std::string& name : names) {
    if (name.empty()) return InvalidArgument("a source of records has an empty name");
  }
  if (std::count(names.begin(), names.end(), "-") > 1) {
    return InvalidArgument("standard input can be read only once");
  }
  return std::unique_ptr<FileSource>(new FileSource(std::move(names), options, std::move(warn),
                                                    clock != nullptr ? clock : &kSystemClock));
}

FileSource::FileSource(std::vector<std::string> names, InputOptions options, Warn warn,
                       const env::MonotonicClock* clock)
    : names_(std::move(names)), options_(options), warn_(std::move(warn)), clock_(*clock) {
  for (const std::string& name : names_) {
    const std::optional<std::uint64_t> bytes = RegularFileBytes(name);
    if (!bytes) {
      bytes_before_.clear();
      return;
    }
    bytes_before_.push_back(bytes_before_.back() + *bytes);
  }
}

FileSource::~FileSource() = default;

void FileSource::CloseCurrent() {
  input_.reset();
  framing_ = Framing::kUnknown;
  scanner_ = {};
  buffer_.clear();
  head_.clear();
  begin_ = scanned_ = 0;
  skip_left_ = 0;
  checksum_ = {};
}

Status FileSource::OpenCurrent() {
  SLUICE_ASSIGN_OR_RETURN(input_, TextInput::Open(names_[position_.source]));
  return {};
}

Status FileSource::TooShort() const {
  return FailedPrecondition(
      "source {} is shorter than the {} bytes that were read before; was it replaced?",
      input_->name(), position_.offset);
}

std::string FileSource::Digest(std::uint64_t offset) const {
  const std::uint64_t tail = std::min<std::uint64_t>(offset, kTailBytes);
  const std::uint64_t head = std::min<std::uint64_t>(offset, kHeadBytes);
  if (offset == 0 || begin_ < tail || head_.size() < head) return {};
  const std::string bytes = head_.substr(0, head) + buffer_.substr(begin_ - tail, tail);
  std::string digest;
  ByteWriter(&digest).U64(XXH3_64bits(bytes.data(), bytes.size()));
  return digest;
}

Status FileSource::CheckIdentity() const {
  const bool has_same_ends = position_.held.empty() || position_.held == Digest(position_.offset);
  if (has_same_ends && position_.crc.value_or(checksum_.crc) == checksum_.crc) return {};
  return FailedPrecondition(
      "source {} has changed: its first {} bytes differ from those that were read before. Restore "
      "the file, or start with another checkpoint directory",
      input_->name(), position_.offset);
}

Status FileSource::Seek(const SourcePosition& position) {
  CloseCurrent();
  position_ = position;
  next_offset_ = record_offset_ = position.offset;
  finished_ = position.finished;
  SLUICE_RETURN_IF_ERROR(CheckFinishedSources());
  if (position.source >= names_.size()) return {};  // all sources are read
  if (position.offset == 0) return {};
  SLUICE_RETURN_IF_ERROR(OpenCurrent());
  SLUICE_ASSIGN_OR_RETURN(const bool can_seek, input_->CanSeek());
  if (!can_seek) {
    skip_left_ = position.offset;  // skipped in Next, since the input may be slow
    return {};
  }
  const std::size_t tail = std::min<std::uint64_t>(position.offset, kTailBytes);
  SLUICE_ASSIGN_OR_RETURN(head_, input_->ReadAt(0, kCsvHeadBytes));
  SLUICE_ASSIGN_OR_RETURN(buffer_, input_->ReadAt(position.offset - tail, tail));
  if (buffer_.size() < tail) return TooShort();
  begin_ = scanned_ = tail;
  SLUICE_RETURN_IF_ERROR(ReadChecksum());
  SLUICE_RETURN_IF_ERROR(CheckIdentity());
  SLUICE_RETURN_IF_ERROR(Detect(true));
  head_.resize(std::min<std::uint64_t>(position.offset, head_.size()));  // Fill continues it
  return input_->Seek(position.offset);
}

SourcePosition FileSource::position() {
  if (skip_left_ > 0) return position_;
  UpdateChecksum();
  SourcePosition position = position_;
  position.crc = checksum_.crc;
  position.finished = finished_;
  position.held = Digest(position.offset);
  if (is_overlong_) {  // the current line has not been returned yet
    position.offset = next_offset_;
    position.held.clear();
    position.crc = next_crc_;
  }
  if (position.source == 0 && position.offset == 0) position.crc.reset();  // nothing was read
  return position;
}

void FileSource::Return(const SourcePosition& begin) {
  if (std::tie(begin.source, begin.offset) >= std::tie(position_.source, position_.offset)) return;
  const std::uint64_t bytes = position_.offset - begin.offset;
  begin_ = begin.source == position_.source && begin_ > bytes ? begin_ - bytes : 0;
  position_ = begin;
  next_offset_ = begin.offset;
  checksum_ = {begin.offset, begin.offset == 0 ? 0 : begin.crc.value_or(0)};
  std::erase_if(finished_, [&](const FinishedSource& each) { return each.index >= begin.source; });
  if (begin.offset == 0) position_.line = 0;  // the first row of CSV begins with its header
  is_overlong_ = false;
}

StatusOr<bool> FileSource::Skip(Duration timeout) {
  while (skip_left_ > 0) {
    SLUICE_ASSIGN_OR_RETURN(const bool has_more, Fill(timeout));
    if (!has_more) return false;
    if (input_->is_end()) return TooShort();
    const std::uint64_t bytes = std::min<std::uint64_t>(skip_left_, buffer_.size() - begin_);
    checksum_.Add(std::string_view(buffer_).substr(begin_, bytes));
    skip_left_ -= bytes;
    begin_ += bytes;
    scanned_ = begin_;
    if (skip_left_ == 0) SLUICE_RETURN_IF_ERROR(CheckIdentity());
  }
  return true;
}

StatusOr<bool> FileSource::Fill(Duration timeout) {
  UpdateChecksum();
  if (begin_ > kTailBytes) {
    const std::size_t consumed = begin_ - kTailBytes;
    buffer_.erase(0, consumed);
    scanned_ -= consumed;
    begin_ -= consumed;
  }
  const std::size_t old_size = buffer_.size();
  SLUICE_ASSIGN_OR_RETURN(const bool has_more, input_->Read(timeout, &buffer_));
  has_new_text_ = has_new_text_ || has_more;
  if (head_.size() < kCsvHeadBytes) head_.append(buffer_, old_size, kCsvHeadBytes - head_.size());
  return has_more;
}

StatusOr<bool> FileSource::FillWhileDraining(Duration timeout) {
  is_over_ =
      buffered_offset() >= drain_->offset || (clock_.Now() >= drain_->end && input_->has_writer());
  if (is_over_) return false;
  const env::MonotonicTime began = drain_->empty_since.value_or(clock_.Now());
  SLUICE_ASSIGN_OR_RETURN(const bool has_more, Fill(std::clamp(drain_->wait, Duration(), timeout)));
  const env::MonotonicTime now = clock_.Now();
  drain_->wait -= absl::FromChrono(now - began);
  drain_->empty_since = has_more ? std::nullopt : std::optional(now);
  is_over_ = !has_more && drain_->wait <= absl::ZeroDuration();
  return has_more;
}

Status FileSource::Detect(bool is_whole) {
  StatusOr<CsvDetection> csv =
      DetectCsv({.name = input_->name(), .text = head_, .is_whole = is_whole}, options_);
  if (!csv.ok()) return FailedPrecondition("source {} {}", input_->name(), Message(csv.status()));
  is_ambiguous_ = csv->verdict == CsvDetection::Verdict::kAmbiguous;
  if (csv->verdict == CsvDetection::Verdict::kNotCsv) framing_ = FramingOf(head_, is_whole);
  if (csv->verdict == CsvDetection::Verdict::kCsv) {
    framing_ = Framing::kCsv;
    layout_ = std::move(csv->layout);
    row_scanner_ = CsvScanner({&layout_.delimiter, 1});
  }
  return {};
}

void FileSource::WarnIfAmbiguous() {
  if (!is_ambiguous_ || !warn_ || std::exchange(has_warned_, true)) return;
  warn_(fmt::format("{} may be CSV or JSON lines; waiting for more input, which --format avoids",
                    input_->name()));
}

StatusOr<bool> FileSource::Take(Record* record) {
  if (framing_ == Framing::kUnknown && std::exchange(has_new_text_, false)) {
    SLUICE_RETURN_IF_ERROR(Detect(input_->is_end()));
  }
  if (framing_ == Framing::kUnknown) return false;
  if (framing_ == Framing::kCsv) return TakeRow(record);
  while (framing_ == Framing::kLines ? TakeLine(record) : TakeValue(record)) {
    if (!IsBlank(record->text) || record->is_too_long) return true;
    ++blank_lines_;
  }
  return false;
}

/// All at once, since a few compressed kilobytes may hold millions.
void FileSource::SkipEmptyLines() {
  if (is_overlong_) return;  // the next line break ends that record
  std::size_t end = begin_;
  std::size_t lines = 0;
  for (; end < buffer_.size() && (buffer_[end] == '\n' || buffer_[end] == '\r'); ++end) {
    // The CR may be from an earlier read or run: the text before the position stays in the buffer.
    const bool completes_crlf = buffer_[end] == '\n' && end > 0 && buffer_[end - 1] == '\r';
    if (!completes_crlf) ++lines;
  }
  if (end == begin_) return;
  // An earlier run has counted a last line whose line break was appended later.
  if (position_.line > 0 && IsWithinLine()) --lines;
  blank_lines_ += lines;
  position_.line += lines;
  position_.offset += end - begin_;
  next_offset_ = position_.offset;
  begin_ = scanned_ = end;
}

bool FileSource::TakeLine(Record* record) {
  SkipEmptyLines();
  std::size_t end = FindLineBreak(buffer_, scanned_);
  const bool has_break = end != std::string::npos;
  if (!has_break) {
    end = buffer_.size();
    scanned_ = end;
    if (!input_->is_end()) {
      DiscardIfOverlong(end);
      return false;
    }
    if (end == begin_ && !is_overlong_) return false;
  }
  const bool is_crlf = std::string_view(buffer_).substr(end).starts_with("\r\n");
  Emit(record, end, (has_break ? 1U : 0U) + (is_crlf ? 1U : 0U));
  next_offset_ = position_.offset;
  if (record->begin.offset == 0 && record->text.starts_with(kUtf8ByteOrderMark)) {
    record->text.erase(0, kUtf8ByteOrderMark.size());
  }
  return true;
}

bool FileSource::TakeValue(Record* record) {
  if (!scanner_.is_inside()) {
    const bool has_mark = position_.offset == 0 &&
                          std::string_view(buffer_).substr(begin_).starts_with(kUtf8ByteOrderMark);
    const std::size_t begin =
        std::min(buffer_.find_first_not_of(kBetweenValues,
                                           begin_ + (has_mark ? kUtf8ByteOrderMark.size() : 0)),
                 buffer_.size());
    position_.offset += begin - begin_;
    next_offset_ = position_.offset;
    begin_ = scanned_ = begin;
    if (begin == buffer_.size()) return false;
  }
  std::size_t end = scanner_.FindEnd(buffer_, scanned_);
  if (end == std::string::npos) {
    end = buffer_.size();
    scanned_ = end;
    if (!input_->is_end()) {
      DiscardIfOverlong(end);
      return false;
    }
    scanner_ = {};
  }
  Emit(record, end, 0);
  return true;
}

/// Discards the rest of a record above the size limit. The position still advances.
void FileSource::DiscardIfOverlong(std::size_t end) {
  if (end - begin_ <= kRecordBytesMax) return;
  if (!is_overlong_) overlong_head_ = buffer_.substr(begin_, kOverlongHeadBytes);
  is_overlong_ = true;
  position_.offset += end - begin_;
  begin_ = end;
}

void FileSource::Emit(Record* record, std::size_t end, std::size_t break_bytes) {
  const std::size_t length = end - begin_;
  UpdateChecksum();
  record->defect.clear();
  record->is_too_long = is_overlong_ || length > kRecordBytesMax;
  record->text = is_overlong_
                     ? overlong_head_
                     : buffer_.substr(begin_, record->is_too_long ? kOverlongHeadBytes : length);
  is_overlong_ = false;
  record->begin = {.source = position_.source,
                   .offset = next_offset_,
                   .line = position_.line,
                   .held = {},
                   .crc = next_crc_};
  position_.offset += length + break_bytes;
  position_.line += 1;
  begin_ = scanned_ = end + break_bytes;
}

void FileSource::CountInputBytes(const Record& record) {
  if (bytes_before_.empty()) return;
  const auto on_disk = [this](std::uint64_t offset) {
    return bytes_before_[position_.source] + input_->FileOffset(offset, buffered_offset());
  };
  if (input_bytes_.total == 0) input_bytes_ = {bytes_before_.back(), on_disk(record.begin.offset)};
  input_bytes_.read = std::max(input_bytes_.read, on_disk(position_.offset));
}

Status FileSource::CheckNames() const {
  for (std::size_t i = position_.source; i < names_.size(); ++i) {
    if (names_[i] == "-" || ::access(names_[i].c_str(), R_OK) == 0) continue;
    return ReadError(names_[i], errno);
  }
  return {};
}

Status FileSource::CheckProgress() const {
  if (!input_->is_decoded() || position_.offset - record_offset_ <= kBytesWithoutRecordMax)
    return {};
  return FailedPrecondition(
      "source {} has more than {} MiB of decoded text without a record after {} {}", input_->name(),
      kBytesWithoutRecordMax >> 20, framing_ == Framing::kValues ? "record" : "line",
      position_.line);
}

bool FileSource::IsWithinLine() const {
  return begin_ > 0 && buffer_[begin_ - 1] != '\n' && buffer_[begin_ - 1] != '\r';
}

bool FileSource::IsHalfWritten(const Record& record) const {
  if (!input_->is_end() || begin_ < buffer_.size() || position_.source + 1 < names_.size() ||
      framing_ == Framing::kValues || record.is_too_long || !IsWithinLine()) {
    return false;
  }
  return framing_ == Framing::kCsv
             ? !record.defect.empty()
             : Trimmed(record.text).starts_with('{') &&
                   ValueScanner().FindEnd(Trimmed(record.text), 0) == std::string::npos;
}

bool FileSource::MayBeCutOff(const Record& record) const {
  if (!input_->is_end() || begin_ < buffer_.size()) return false;
  if (framing_ == Framing::kCsv) return IsWithinLine();
  const std::string_view text = Trimmed(record.text);
  return (framing_ == Framing::kValues || IsWithinLine()) &&
         !(text.starts_with('{') && ValueScanner().FindEnd(text, 0) != std::string::npos);
}

std::string FileSource::PlaceOf(std::uint64_t lines_before) const {
  return fmt::format("{}{}{}", input_->name(), framing_ == Framing::kValues ? ", record " : ":",
                     lines_before + 1);
}

/// Detects an array without its closing bracket.
Status FileSource::CheckEnd() const {
  if (framing_ == Framing::kCsv) return CheckCsvEnd();
  if (framing_ != Framing::kValues) return {};
  const std::string_view head = head_;
  const std::size_t first = head.find_first_not_of(
      kBlank, head.starts_with(kUtf8ByteOrderMark) ? kUtf8ByteOrderMark.size() : 0);
  const std::size_t last = buffer_.find_last_not_of(kBlank);
  if (first == std::string::npos || head[first] != '[') return {};
  if (last == std::string::npos || buffer_[last] == ']') return {};
  return FailedPrecondition(
      "source {} ends within its array: it is truncated, or is still being written",
      input_->name());
}

StatusOr<FileSource::Outcome> FileSource::Next(Duration timeout, Record* record) {
  if (!std::exchange(has_begun_, true)) SLUICE_RETURN_IF_ERROR(CheckNames());
  // The last checkpoint is worth more than the rest of an input that can be resumed.
  if (drain_ && options_.is_resumable && clock_.Now() >= drain_->end) is_over_ = true;
  while (position_.source < names_.size() && !is_over_) {
    if (input_ == nullptr) SLUICE_RETURN_IF_ERROR(OpenCurrent());
    SLUICE_ASSIGN_OR_RETURN(const bool is_there, Skip(timeout));
    if (!is_there) return Outcome::kNotYet;
    const StatusOr<bool> has_record = Take(record);
    // A signal may have ended the writer within a quoted value. That row stays unread.
    if (!has_record.ok())
      return drain_ && input_->is_end() ? StatusOr<Outcome>(Outcome::kEnd) : has_record.status();
    if (*has_record) {
      record->place = PlaceOf(record->begin.line);
      record_offset_ = position_.offset;
      CountInputBytes(*record);
      const bool is_cut_off = drain_ && MayBeCutOff(*record);
      // The failure policy gets a half-written record, but the next run reads its line again.
      is_over_ = is_cut_off || IsHalfWritten(*record);
      if (is_over_) Return(record->begin);
      return is_cut_off ? Outcome::kEnd : Outcome::kRecord;
    }
    if (input_->is_end()) {
      if (drain_) return Outcome::kEnd;
      SLUICE_RETURN_IF_ERROR(CheckEnd());
      // Keeps the position in the last source, so that a later run can read appended text.
      if (position_.source + 1 == names_.size()) return Outcome::kEnd;
      UpdateChecksum();
      finished_.push_back({position_.source, checksum_.bytes, checksum_.crc});
      CloseCurrent();
      position_ =
          SourcePosition{.source = position_.source + 1, .offset = 0, .line = 0, .held = {}};
      next_offset_ = record_offset_ = 0;
      continue;
    }
    SLUICE_RETURN_IF_ERROR(CheckProgress());
    SLUICE_ASSIGN_OR_RETURN(const bool has_more,
                            drain_ ? FillWhileDraining(timeout) : Fill(timeout));
    // A signal may have ended the writer within a line, so the loop must look for a stop first.
    if (input_->is_end() && bytes_before_.empty() && begin_ < buffer_.size() &&
        buffer_.back() != '\n')
      return Outcome::kNotYet;
    if (has_more || is_over_) continue;
    WarnIfAmbiguous();
    return Outcome::kNotYet;
  }
  return Outcome::kEnd;
}

bool FileSource::Drain() {
  if (position_.source >= names_.size() || IsRegularFile(names_[position_.source]) ||
      skip_left_ > 0) {
    is_over_ = true;
    return false;
  }
  const bool is_open = input_ != nullptr;
  // After Ctrl-C, nobody expects the sink to wait for more typing.
  drain_ = DrainLimits{.offset = buffered_offset() + kDrainBytesMax,
                       .wait = is_open && input_->is_terminal() ? Duration() : kDrainWaitMax,
                       .end = env::After(clock_.Now(), kDrainTimeMax)};
  return is_open && input_->has_waiting_bytes();
}

std::optional<std::string> FileSource::FirstUnread() {
  if (input_ == nullptr)
    return position_.source < names_.size() ? std::optional(names_[position_.source])
                                            : std::nullopt;
  const absl::Cleanup close = [this] { input_->Close(); };
  std::string place = PlaceOf(position_.line);
  const auto has_text = [this] {
    return is_overlong_ || !IsBlank(std::string_view(buffer_).substr(begin_));
  };
  if (position_.source + 1 < names_.size() || input_->has_waiting_bytes() || has_text())
    return place;
  // The decoder may have more text, and the end may show that the input is truncated.
  if (!input_->is_end() && !Fill(absl::ZeroDuration()).ok()) return place;
  return has_text() || (input_->is_end() && !CheckEnd().ok()) ? std::optional(place) : std::nullopt;
}

}  // namespace sluice::sink_runner
