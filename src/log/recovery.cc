// SPDX-License-Identifier: Apache-2.0
// The steps of recovery, and the check of the segment files.
#include "log/recovery.h"

#include <algorithm>
#include <utility>

#include "log/growing_log.h"

namespace sluice::log {

Recovery::Recovery(env::FileSystem& fs, std::string dir, const Options& options, Position applied,
                   RecoveryReport* report)
    : fs_(fs), dir_(std::move(dir)), options_(options), applied_(applied), report_(report) {}

StatusOr<RecoveredLog> Recovery::Run(const FrameVisitor& replay) {
  SLUICE_RETURN_IF_ERROR(ListSegments());
  if (found_.empty()) {
    if (applied_ != kBeginning) {
      return DataLoss(
          "the log files in {} are missing. They hold all messages and the newest changes to "
          "tasks. Put them back if you still have them. Details: the store has applied frames up "
          "to position {}",
          dir_, applied_);
    }
    return RecoveredLog{.log_id = options_.new_log_id};
  }
  SLUICE_RETURN_IF_ERROR(CheckSegments());
  SLUICE_RETURN_IF_ERROR(Scan(/*is_growing=*/false));
  SLUICE_RETURN_IF_ERROR(Repair());
  SLUICE_RETURN_IF_ERROR(Replay(replay));
  return Finish();
}

Status Recovery::ReadGrowing(const FrameVisitor& visit) {
  SLUICE_RETURN_IF_ERROR(ListSegments());
  if (found_.empty()) return {};
  SLUICE_RETURN_IF_ERROR(CheckSegments());
  SLUICE_RETURN_IF_ERROR(Scan(/*is_growing=*/true));
  return Replay(visit);
}

Status ReadGrowingLog(env::FileSystem& fs, const std::string& dir, const Options& options,
                      Position applied, const FrameVisitor& visit) {
  RecoveryReport report;
  return Recovery(fs, dir, options, applied, &report).ReadGrowing(visit);
}

Status Recovery::CheckSegments() {
  for (Found& found : found_) SLUICE_RETURN_IF_ERROR(CheckHeader(found));
  report_->segments = found_.size();
  while (start_ + 1 < found_.size() && found_[start_ + 1].number <= SegmentOf(applied_)) ++start_;
  return CheckOlderSegments();
}

Status Recovery::ListSegments() {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs_.List(dir_));
  for (const std::string& name : names) {
    if (IsUnfinishedSegmentFileName(name)) {
      // It has no frames: a segment gets its final name before its first frame.
      SLUICE_RETURN_IF_ERROR(fs_.Remove(env::JoinPath(dir_, name)));
      continue;
    }
    const std::optional<std::uint32_t> number = ParseSegmentFileName(name);
    if (!number.has_value()) continue;
    SLUICE_ASSIGN_OR_RETURN(const env::FileStat stat, fs_.Stat(env::JoinPath(dir_, name)));
    const std::uint64_t bytes = stat.bytes / kFrameAlignment * kFrameAlignment;
    found_.push_back(Found{.number = *number, .bytes = bytes, .zeros_from = bytes});
  }
  std::sort(found_.begin(), found_.end(),
            [](const Found& a, const Found& b) { return a.number < b.number; });
  return absl::OkStatus();
}

Status Recovery::CheckHeader(Found& found) {
  const std::string path = PathOf(found.number);
  SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<env::File> file,
                          fs_.Open(path, env::OpenMode::kReadWrite));
  std::string area(kSegmentHeaderBytes, '\0');
  SLUICE_ASSIGN_OR_RETURN(const std::uint64_t got, file->ReadAt(0, area.size(), area.data()));
  const std::string_view view = std::string_view(area).substr(0, got);
  std::optional<SegmentHeader> first;
  std::optional<SegmentHeader> second;
  if (view.size() == kSegmentHeaderBytes) {
    first = DecodeSegmentHeader(view);
    second = DecodeSegmentHeader(view.substr(kSegmentHeaderCopyOffset));
  }
  if (!first.has_value() && !second.has_value()) {
    return DataLoss(
        "the log file {} is damaged at its beginning, so the messages and changes in it cannot be "
        "read. To give them up, move the file out of its folder. Details: neither copy of its "
        "header can be read",
        path);
  }
  const SegmentHeader header = first.has_value() ? *first : *second;
  if (header.version != kFormatVersion) {
    return FailedPrecondition(
        "the log file {} was written by a newer version of Sluice, so start that version instead. "
        "Details: it has log format version {}, this build knows version {}",
        path, header.version, kFormatVersion);
  }
  if (header.segment != found.number) {
    return DataLoss(
        "the log file {} was renamed or copied from {}. Give it that name again, or remove it if "
        "it is only a copy",
        path, SegmentFileName(header.segment));
  }
  if (header.log_id != log_id_.value_or(header.log_id)) {
    return DataLoss(
        "the log files {} and {} come from different data directories. Replace the one that does "
        "not belong here with this server's own file",
        PathOf(found_.front().number), path);
  }
  log_id_ = header.log_id;
  found.bytes_declared = header.bytes;
  if (first.has_value() && second.has_value()) return absl::OkStatus();
  Warn(fmt::format("{}: one copy of the segment's header was damaged and is written again", path));
  SLUICE_RETURN_IF_ERROR(file->WriteAt(0, EncodeSegmentHeader(header)));
  return file->SyncData();
}

/// Segments before the applied position are not read, but a missing one is noticed: the first frame
/// of each segment contains the position of a frame in the previous one.
Status Recovery::CheckOlderSegments() {
  for (std::size_t i = 1; i <= start_; ++i) {
    Found& older = found_[i - 1];
    older.last = PositionOf(found_[i].number, 0);  // at or after its last frame
    const Location location{i, kSegmentHeaderBytes};
    const Position at = PositionAt(location);
    SLUICE_ASSIGN_OR_RETURN(const std::optional<FoundFrame> first, ReadFrame(location));
    if (!first.has_value()) {
      if (i == start_) continue;  // the scan begins here and checks it
      const Damage damage{DamagedFile(at), "the first frame of the segment is damaged"};
      if (!IsAccepted(at)) return Loss(at, damage);
      WarnOfLoss(at, damage);
      continue;
    }
    const Position previous = first->header.previous;
    if (first->header.kind == FrameKind::kLost) continue;  // its `previous` may be unknown
    // The very first frame may have been too large for segment 1.
    const bool is_very_first = previous == kBeginning && older.number == 1;
    if (SegmentOf(previous) == older.number || is_very_first) {
      older.last = previous;
      continue;
    }
    const bool has_gap = older.number + 1 < found_[i].number;
    if (has_gap && options_.needed.Next(older.number + 1) >= found_[i].number)
      continue;  // reclaimed
    SLUICE_ASSIGN_OR_RETURN(const bool is_known, EndsInLostMark(i - 1));
    if (is_known) continue;
    const Damage damage{
        fmt::format("a log file is missing between {} and {}. It may hold messages that are "
                    "still needed",
                    PathOf(older.number), SegmentFileName(found_[i].number)),
        fmt::format("the missing frames reach to position {}", previous)};
    if (!IsAccepted(at)) return Loss(at, damage);
    WarnOfLoss(at, damage);
    report_->lost.push_back({PositionOf(older.number + 1, 0), PositionOf(found_[i].number, 0)});
  }
  return absl::OkStatus();
}

StatusOr<bool> Recovery::EndsInLostMark(std::size_t index) {
  bool is_mark = false;
  Location location{index, kSegmentHeaderBytes};
  for (;;) {
    SLUICE_ASSIGN_OR_RETURN(const std::optional<FoundFrame> frame, ReadFrame(location));
    if (!frame.has_value()) return is_mark;
    is_mark = frame->header.kind == FrameKind::kLost;
    location.offset = frame->end;
  }
}

StatusOr<SegmentReader*> Recovery::ReaderOf(std::size_t index) {
  if (reader_ == nullptr || reader_index_ != index) {
    const Found& found = found_[index];
    SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<env::File> file,
                            fs_.Open(PathOf(found.number), env::OpenMode::kReadWrite));
    reader_ = std::make_unique<SegmentReader>(std::move(file), found.number, found.bytes, *log_id_);
    reader_index_ = index;
  }
  return reader_.get();
}

StatusOr<std::uint64_t> Recovery::GarbageEnd(Location from) {
  Found& found = found_[from.index];
  if (from.offset >= found.zeros_from) return from.offset;
  SLUICE_ASSIGN_OR_RETURN(SegmentReader* const reader, ReaderOf(from.index));
  SLUICE_ASSIGN_OR_RETURN(const std::uint64_t end,
                          reader->NonzeroEnd(from.offset, found.zeros_from));
  found.zeros_from = end;
  return end;
}

Position Recovery::PositionAt(Location location) const {
  return PositionOf(found_[location.index].number, location.offset);
}

std::optional<Recovery::Location> Recovery::LocationOf(Position position) const {
  for (std::size_t i = start_; i < found_.size(); ++i) {
    if (found_[i].number != SegmentOf(position)) continue;
    if (OffsetOf(position) < found_[i].bytes) return Location{i, OffsetOf(position)};
  }
  return std::nullopt;
}

Recovery::Location Recovery::EndOfLog() const {
  return Location{found_.size() - 1, found_.back().bytes};
}

std::string Recovery::PathOf(std::uint32_t number) const {
  return env::JoinPath(dir_, SegmentFileName(number));
}

bool Recovery::IsAccepted(Position lost) const {
  const std::vector<Position>& accepted = options_.accept_loss_at;
  return std::find(accepted.begin(), accepted.end(), lost) != accepted.end();
}

std::string Recovery::DamagedFile(Position at) const {
  return fmt::format("the log file {} is damaged. {}", PathOf(SegmentOf(at)), kLossEffect);
}

std::string Recovery::MissingBeginning(Position oldest) const {
  const std::string path = PathOf(SegmentOf(oldest));
  if (applied_ == kBeginning) {
    return fmt::format(
        "the store beside {} is missing or empty, or the first log files are missing. Everything "
        "that was created before {} is gone, which may be nearly all of your data",
        dir_, path);
  }
  return fmt::format(
      "the log file before {} is missing, or the store was replaced by an older copy. All changes "
      "in between are gone, so tasks or messages may be missing, and finished work may be repeated",
      path);
}

Status Recovery::Loss(Position at, const Damage& damage) const {
  return DataLoss(
      "{}. To give up what is lost and keep the rest, add --accept-log-loss {} for one start. "
      "Details: {}, offset {}: {}",
      damage.summary, at, PathOf(SegmentOf(at)), OffsetOf(at), damage.details);
}

void Recovery::WarnOfLoss(Position at, const Damage& damage) {
  Warn(fmt::format("{}. The server has discarded what is lost. Details: {}, offset {}: {}",
                   damage.summary, PathOf(SegmentOf(at)), OffsetOf(at), damage.details));
}

}  // namespace sluice::log
