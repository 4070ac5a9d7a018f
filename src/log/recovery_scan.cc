// SPDX-License-Identifier: Apache-2.0
// Reads the frames and distinguishes damage from an incomplete last frame.
#include <algorithm>
#include <limits>

#include "log/recovery.h"

namespace sluice::log {

Status Recovery::Scan(bool is_growing) {
  Location location{start_, kSegmentHeaderBytes};
  end_ = location;
  // Only segment 1 has no predecessor.
  if (found_[start_].number == 1) last_ = kBeginning;
  for (;;) {
    SLUICE_ASSIGN_OR_RETURN(const std::optional<FoundFrame> frame, ReadFrame(location));
    if (frame.has_value()) {
      SLUICE_RETURN_IF_ERROR(TakeFrame(*frame));
      location.offset = frame->end;
      // After lost bytes the log continues at the position in their mark.
      const std::optional<Location> resume = LocationOf(resume_);
      if (resume.has_value() && *resume != location) {
        jumps_[PositionAt(location)] = *resume;
        location = *resume;
      }
      continue;
    }
    std::optional<FoundFrame> next;
    if (location.index + 1 < found_.size() && last_.has_value()) {
      // Usually the next frame is in the next segment. If it follows the last frame, nothing is
      // missing, and the rest of this segment need not be searched.
      SLUICE_ASSIGN_OR_RETURN(next, ReadFrame(Location{location.index + 1, kSegmentHeaderBytes}));
      if (next.has_value() && next->header.previous != *last_) next.reset();
    }
    if (!next.has_value()) {
      if (is_growing && PositionAt(location) > applied_) break;
      SLUICE_ASSIGN_OR_RETURN(next, FindNext(location));
      if (!next.has_value()) {
        SLUICE_RETURN_IF_ERROR(HandleEnd(location));
        break;
      }
      bool is_cut = false;
      SLUICE_RETURN_IF_ERROR(HandleGap(location, *next, &is_cut));
      if (is_cut) break;
    } else {
      jumps_[PositionAt(location)] = next->location;
    }
    location = next->location;
  }
  return CheckAppliedIsAFrame();
}

Status Recovery::TakeFrame(const FoundFrame& frame) {
  const FrameHeader& header = frame.header;
  const Position position = header.position;
  std::optional<Damage> broken;
  if (resume_ != kBeginning && position >= resume_ && header.previous < resume_) {
    last_ = header.previous;  // its predecessors are lost
  } else if (!first_.has_value() && header.previous > applied_) {
    broken =
        Damage{MissingBeginning(position),
               fmt::format("this is the oldest frame of the log, but the store has applied only "
                           "position {} of the frames before it, which reach to position {}",
                           applied_, header.previous)};
  } else if (last_.has_value() && header.kind != FrameKind::kLost && header.previous != *last_) {
    broken = Damage{DamagedFile(position),
                    fmt::format("this frame was written after a frame at position {}, but in the "
                                "log it follows position {}",
                                header.previous, *last_)};
  }
  if (broken.has_value()) {
    if (!IsAccepted(position)) return Loss(position, *broken);
    WarnOfLoss(position, *broken);
    RecordLossFrom(last_.value_or(applied_) + 1);
  }
  if (!report_->lost.empty()) {
    RecoveryReport::Lost& lost = report_->lost.back();
    lost.to = std::min(lost.to, position);
  }
  if (!first_.has_value()) first_ = position;
  resume_ = kBeginning;

  Found& found = found_[frame.location.index];
  switch (header.kind) {
    case FrameKind::kData:
      last_ = position;
      found.last = position;
      is_sealed_ = false;
      if (position == applied_) has_applied_ = true;
      if (position > applied_) ++frames_to_replay_;
      break;
    case FrameKind::kSeal:
      is_sealed_ = true;
      break;
    case FrameKind::kLost:
      last_ = position;
      found.last = position;
      is_sealed_ = false;
      resume_ = header.synced;
      RecordLossFrom(position);
      Warn(fmt::format("{}, offset {}: {} damaged bytes were discarded at an earlier start",
                       PathOf(found.number), frame.location.offset, header.payload_bytes));
      // Written again, since it may exist only in the page cache: as older frames follow it, it is
      // not among the last frames.
      marks_.push_back(
          Mark{header.kind, frame.location, frame.end, header.previous, header.synced});
      break;
    case FrameKind::kTorn:
      is_sealed_ = false;
      break;
  }
  if (header.kind != FrameKind::kLost) {
    synced_ = std::max(synced_, header.synced);
    if (header.kind != FrameKind::kTorn) is_last_strict_ = header.is_strict;
  }
  end_ = Location{frame.location.index, frame.end};
  return absl::OkStatus();
}

/// There is no frame at `location`, but an intact one after it.
Status Recovery::HandleGap(Location location, const FoundFrame& next, bool* is_cut) {
  SLUICE_ASSIGN_OR_RETURN(const Location damage, LocationOfDamage(location, next));
  if (damage != location) jumps_[PositionAt(location)] = damage;
  location = damage;
  const Position at = PositionAt(location);
  if (next.header.previous < at) {
    // No data frame is missing: the unreadable bytes were a seal or unused.
    SLUICE_ASSIGN_OR_RETURN(const std::optional<Location> garbage,
                            LastGarbage(location, next.location));
    if (garbage.has_value() || location.index == next.location.index) {
      Warn(
          fmt::format("log {}, offset {}: a seal or unused bytes were damaged; no frame is missing",
                      PathOf(SegmentOf(at)), location.offset));
    }
    jumps_[at] = next.location;
    return absl::OkStatus();
  }

  SLUICE_ASSIGN_OR_RETURN(const bool is_proven, IsProvenAfter(next, at));
  Damage what{DamagedFile(at),
              fmt::format("the frames after position {} up to position {} are unreadable, and the "
                          "intact frame at position {} proves that they had been written to disk",
                          last_.value_or(applied_), next.header.previous, next.header.position)};
  if (const std::uint32_t following = SegmentOf(at) + 1;
      location.index < next.location.index && found_[location.index + 1].number != following &&
      SegmentOf(next.header.previous) >= following) {
    what.summary = fmt::format("the log file {} is missing. {}", PathOf(following), kLossEffect);
  }
  if (is_proven && !IsAccepted(at)) return Loss(at, what);
  if (!is_proven) {
    // Written without waiting for syncs (Durability::kOs): a power failure may lose one frame and
    // keep a later one, which is useless alone.
    report_->cut_reason = fmt::format(
        "log {}, offset {}: some writes that had not been synced to disk were lost, so the log now "
        "ends here",
        PathOf(SegmentOf(at)), location.offset);
    *is_cut = true;
    if (applied_ < at) return CutAt(location);
    if (options_.has_all_applied) return Loss(at, what);
    EndBelowApplied(location, {what.summary, "these writes had not been synced to disk"});
    return absl::OkStatus();
  }
  const bool is_same = location.index == next.location.index;
  GiveUp(location, is_same ? next.location.offset : found_[location.index].bytes,
         next.header.position, what);
  jumps_[at] = next.location;
  return absl::OkStatus();
}

/// The position to report for the damage. A segment that ends in zeros was complete, so a frame
/// that is missing after it was the first of the next segment.
StatusOr<Recovery::Location> Recovery::LocationOfDamage(Location location, const FoundFrame& next) {
  while (location.index < next.location.index) {
    const Found& found = found_[location.index];
    const Location head{location.index + 1, kSegmentHeaderBytes};
    const bool is_next_there = found_[head.index].number == found.number + 1;
    if (!is_next_there || next.header.previous < PositionAt(head)) break;
    SLUICE_ASSIGN_OR_RETURN(const std::optional<Location> garbage,
                            LastGarbage(location, Location{location.index, found.bytes}));
    if (garbage.has_value()) break;
    location = head;
  }
  return location;
}

/// There is no frame at `location` and no intact one after it.
Status Recovery::HandleEnd(Location location) {
  const Position at = PositionAt(location);
  SLUICE_ASSIGN_OR_RETURN(const std::optional<Location> garbage, LastGarbage(location, EndOfLog()));

  Damage lost;
  bool is_expected = false;
  if (applied_ >= at) {
    lost = {fmt::format("the log file {} is damaged or cut short, or a newer one is missing. {}",
                        PathOf(SegmentOf(at)), kLossEffect),
            fmt::format("the readable log ends here, but the store has applied frames up to "
                        "position {}",
                        applied_)};
    // Under kOs the store may be ahead after a power failure; its own content is consistent.
    is_expected =
        !options_.has_all_applied && (!is_last_strict_ || options_.durability == Durability::kOs);
  } else if (!first_.has_value() && found_[start_].number > 1) {
    lost = {fmt::format("the log file before {} is missing, or that file itself is damaged. {}",
                        PathOf(SegmentOf(at)), kLossEffect),
            "the oldest segment has no readable frame, but the server deletes the segments before "
            "it only when it has one"};
  } else if (resume_ != kBeginning) {
    lost = {DamagedFile(resume_),
            fmt::format("an earlier start discarded bytes and continued at position {}, but no "
                        "frame is there",
                        resume_)};
  } else if (garbage.has_value()) {
    // The torn frame begins here or at the start of the next segment.
    Location tear = location;
    SLUICE_ASSIGN_OR_RETURN(
        const std::optional<Location> here,
        LastGarbage(location, Location{location.index, found_[location.index].bytes}));
    if (!here.has_value()) tear = Location{garbage->index, kSegmentHeaderBytes};
    SLUICE_ASSIGN_OR_RETURN(lost.details, ProofOfTornFrame(tear, *garbage));
    if (lost.details.empty()) {
      report_->cut_reason = fmt::format(
          "log {}, offset {}: the last write was not completed, so it was never acknowledged",
          PathOf(found_[tear.index].number), tear.offset);
      return CutAt(location);
    }
    if (tear != location) jumps_[at] = tear;
    location = tear;
    lost.summary = DamagedFile(PositionAt(tear));
  } else {
    return absl::OkStatus();
  }

  if (!is_expected && !IsAccepted(PositionAt(location))) return Loss(PositionAt(location), lost);
  EndBelowApplied(location, lost);
  return absl::OkStatus();
}

/// Why the damaged frame at `tear` must have been on disk; empty if a crash during its write is
/// enough to explain the damage.
StatusOr<std::string> Recovery::ProofOfTornFrame(Location tear, Location garbage_end) {
  if (garbage_end.index != tear.index) {
    return fmt::format(
        "a damaged frame, with a frame begun in segment {} behind it, which proves that it had "
        "been written to disk; both are lost",
        found_[garbage_end.index].number);
  }
  SLUICE_ASSIGN_OR_RETURN(SegmentReader* const reader, ReaderOf(tear.index));
  SLUICE_ASSIGN_OR_RETURN(const std::string_view head,
                          reader->Peek(tear.offset, kFrameHeaderBytes));
  // Kind, flags and length are one aligned word, which a crash writes completely or not at all.
  const std::optional<FrameHeader> header = DecodeFrameHeader(head);
  if (!header.has_value() || !header->is_strict) return std::string();
  if (garbage_end.offset <= tear.offset + FrameBytes(header->payload_bytes)) return std::string();
  return fmt::format(
      "a damaged frame of {} bytes, with a frame begun behind it, which proves that it had been "
      "written to disk; both are lost",
      header->payload_bytes);
}

void Recovery::RecordLossFrom(Position from) {
  report_->lost.push_back({from, std::numeric_limits<Position>::max()});
}

void Recovery::GiveUp(Location location, std::uint64_t end, Position resume, const Damage& damage) {
  const Position at = PositionAt(location);
  WarnOfLoss(at, damage);
  RecordLossFrom(at);
  if (end - location.offset >= kFrameHeaderBytes) {
    marks_.push_back(Mark{FrameKind::kLost, location, end, last_.value_or(kBeginning), resume});
    last_ = at;
    found_[location.index].last = at;
  }
  resume_ = resume;
  is_sealed_ = false;
}

/// Ends the log at `location`, although the store has applied later positions. The next frame needs
/// a position after those, so it goes into a new segment.
void Recovery::EndBelowApplied(Location location, const Damage& damage) {
  GiveUp(location, found_[location.index].bytes, kBeginning, damage);
  end_ = location;
  needs_new_segment_ = true;
}

/// Ends the log at `location`: a mark will cover the following bytes of the segment, and later
/// segments that are not empty will be removed.
Status Recovery::CutAt(Location location) {
  for (std::size_t i = location.index; i < found_.size(); ++i) {
    const std::uint64_t from = i == location.index ? location.offset : kSegmentHeaderBytes;
    SLUICE_ASSIGN_OR_RETURN(const std::uint64_t to, GarbageEnd(Location{i, from}));
    report_->bytes_cut += to - from;
    if (i != location.index || to == from) continue;
    // Too short for a header, so it cannot be mistaken for a frame.
    if (found_[i].bytes - from < kFrameHeaderBytes) continue;
    const std::uint64_t end = std::max(AlignFrame(to), from + kFrameHeaderBytes);
    const Position last = last_.value_or(kBeginning);
    marks_.push_back(Mark{FrameKind::kTorn, location, end, last, last});
    end_ = Location{location.index, end};
    is_sealed_ = false;
  }
  return absl::OkStatus();
}

Status Recovery::CheckAppliedIsAFrame() const {
  const bool is_in_range = first_.has_value() && applied_ >= *first_;
  if (!is_in_range || has_applied_ || !report_->lost.empty()) return absl::OkStatus();
  return DataLoss(
      "the log in {} and the store beside it do not belong together, so the server cannot tell "
      "which work is still to do. Use both folders from the same copy of the data. Details: the "
      "store has applied frames up to position {}, where the log has no frame",
      dir_, applied_);
}

StatusOr<std::optional<Recovery::FoundFrame>> Recovery::ReadFrame(Location location) {
  SLUICE_ASSIGN_OR_RETURN(SegmentReader* const reader, ReaderOf(location.index));
  SLUICE_ASSIGN_OR_RETURN(const std::optional<SegmentReader::Frame> frame,
                          reader->FrameAt(location.offset));
  if (!frame.has_value()) return std::optional<FoundFrame>();
  return std::optional<FoundFrame>(FoundFrame{location, frame->header, frame->end});
}

StatusOr<std::optional<Recovery::FoundFrame>> Recovery::FindNext(Location from) {
  for (; from.index < found_.size(); from = Location{from.index + 1, kSegmentHeaderBytes}) {
    SLUICE_ASSIGN_OR_RETURN(const std::uint64_t end, GarbageEnd(from));
    if (end == from.offset) continue;
    SLUICE_ASSIGN_OR_RETURN(SegmentReader* const reader, ReaderOf(from.index));
    SLUICE_ASSIGN_OR_RETURN(const std::optional<std::uint64_t> offset,
                            reader->FindFrame(from.offset));
    if (offset.has_value()) return ReadFrame(Location{from.index, *offset});
  }
  return std::optional<FoundFrame>();
}

StatusOr<bool> Recovery::IsProvenAfter(FoundFrame frame, Position lost) {
  for (;;) {
    const FrameHeader& header = frame.header;
    if (header.kind != FrameKind::kLost && header.synced >= lost) return true;
    SLUICE_ASSIGN_OR_RETURN(const std::optional<FoundFrame> next,
                            FindNext(Location{frame.location.index, frame.end}));
    if (!next.has_value()) return false;
    frame = *next;
  }
}

StatusOr<std::optional<Recovery::Location>> Recovery::LastGarbage(Location from, Location to) {
  std::optional<Location> last;
  for (; from.index <= to.index; from = Location{from.index + 1, kSegmentHeaderBytes}) {
    std::uint64_t end = from.offset;
    if (from.index < to.index || to.offset == found_[to.index].bytes) {
      SLUICE_ASSIGN_OR_RETURN(end, GarbageEnd(from));
    } else {
      SLUICE_ASSIGN_OR_RETURN(SegmentReader* const reader, ReaderOf(from.index));
      SLUICE_ASSIGN_OR_RETURN(end, reader->NonzeroEnd(from.offset, to.offset));
    }
    if (end > from.offset) last = Location{from.index, end};
  }
  return last;
}

}  // namespace sluice::log
