// SPDX-License-Identifier: Apache-2.0
// Repairs the end of the log on disk as the scan decided, then replays.
#include <algorithm>
#include <utility>

#include "log/recovery.h"

namespace sluice::log {
namespace {

constexpr std::uint64_t kCopyBytes = 1u << 20;

}  // namespace

/// No frame may be used before this has returned: after a kill or a failed sync, bytes that can be
/// read may never have reached the disk.
Status Recovery::Repair() {
  SLUICE_RETURN_IF_ERROR(RewriteTail());
  SLUICE_RETURN_IF_ERROR(WriteMarks());
  SLUICE_RETURN_IF_ERROR(ZeroTornBytes());
  SLUICE_RETURN_IF_ERROR(RemoveUselessSegments());
  reader_.reset();  // its window has the bytes from before the repair
  return fs_.SyncDirectory(dir_);
}

/// Rewrites and syncs the frames that may exist only in the page cache. That is the last frame, or
/// with Durability::kOs, every frame since the last sync. Earlier segments need no rewrite, because
/// the writer synced them before it left them.
Status Recovery::RewriteTail() {
  if (!first_.has_value()) return absl::OkStatus();
  SLUICE_ASSIGN_OR_RETURN(SegmentReader* const reader, ReaderOf(end_.index));
  std::uint64_t offset = kSegmentHeaderBytes;
  if (SegmentOf(synced_) == reader->segment()) offset = OffsetOf(synced_);
  while (offset < end_.offset) {
    SLUICE_ASSIGN_OR_RETURN(const std::string_view bytes,
                            reader->Peek(offset, std::min(kCopyBytes, end_.offset - offset)));
    SLUICE_RETURN_IF_ERROR(reader->file().WriteAt(offset, bytes));
    offset += bytes.size();
  }
  return reader->file().SyncData();
}

Status Recovery::WriteMarks() {
  for (const Mark& mark : marks_) {
    const std::uint64_t payload_bytes = mark.end - mark.location.offset - kFrameHeaderBytes;
    const FrameHeader header{.kind = mark.kind,
                             .payload_bytes = static_cast<std::uint32_t>(payload_bytes),
                             .position = PositionAt(mark.location),
                             .previous = mark.previous,
                             .synced = mark.synced};
    std::string encoded;
    EncodeFrame(header, {}, *log_id_, &encoded);
    SLUICE_ASSIGN_OR_RETURN(SegmentReader* const reader, ReaderOf(mark.location.index));
    SLUICE_RETURN_IF_ERROR(reader->file().WriteAt(mark.location.offset, encoded));
    SLUICE_RETURN_IF_ERROR(reader->file().SyncData());
    reader_.reset();
  }
  return absl::OkStatus();
}

/// Overwrites the rest of each torn frame with zeros. Its mark already hides these bytes, but if
/// the mark is damaged later, recovery will search them and must not mistake them for a frame.
Status Recovery::ZeroTornBytes() {
  for (const Mark& mark : marks_) {
    if (mark.kind != FrameKind::kTorn) continue;
    const std::uint64_t from = mark.location.offset + kFrameHeaderBytes;
    SLUICE_ASSIGN_OR_RETURN(SegmentReader* const reader, ReaderOf(mark.location.index));
    SLUICE_RETURN_IF_ERROR(reader->file().ZeroAt(from, mark.end - from));
    SLUICE_RETURN_IF_ERROR(reader->file().SyncData());
  }
  return absl::OkStatus();
}

/// Looks at the segments after the end of the log. It removes a segment that contains parts of a
/// cut frame, and keeps a segment with only zeros for the writer. Such a segment is safe to use: it
/// lies after the applied position, since the scan began at or after that position.
Status Recovery::RemoveUselessSegments() {
  for (std::size_t i = end_.index + 1; i < found_.size(); ++i) {
    Found& found = found_[i];
    SLUICE_ASSIGN_OR_RETURN(const std::uint64_t end, GarbageEnd(Location{i, kSegmentHeaderBytes}));
    if (end == kSegmentHeaderBytes) continue;
    SLUICE_RETURN_IF_ERROR(fs_.Remove(PathOf(found.number)));
    found.is_removed = true;
  }
  return absl::OkStatus();
}

Status Recovery::Replay(const FrameVisitor& visit) {
  std::uint64_t frames = 0;
  for (Location location{start_, kSegmentHeaderBytes}; location != end_;) {
    if (const auto jump = jumps_.find(PositionAt(location)); jump != jumps_.end()) {
      location = jump->second;
      continue;
    }
    SLUICE_ASSIGN_OR_RETURN(SegmentReader* const reader, ReaderOf(location.index));
    SLUICE_ASSIGN_OR_RETURN(const std::optional<SegmentReader::Frame> frame,
                            reader->FrameAt(location.offset));
    if (!frame.has_value()) {
      return Internal("log {}, offset {}: a frame that was just read cannot be read again",
                      PathOf(found_[location.index].number), location.offset);
    }
    location.offset = frame->end;
    if (frame->header.kind != FrameKind::kData || frame->header.position <= applied_) continue;
    ++frames;
    report_->bytes_replayed += frame->payload.size();
    if (visit) SLUICE_RETURN_IF_ERROR(visit(frame->header.position, frame->payload));
  }
  SLUICE_CHECK(frames == frames_to_replay_, "replay must visit the frames the scan found");
  report_->frames_replayed = frames;
  return absl::OkStatus();
}

StatusOr<RecoveredLog> Recovery::Finish() {
  RecoveredLog log{.log_id = *log_id_, .last = last_.value_or(kBeginning), .is_sealed = is_sealed_};
  for (std::size_t i = 0; i <= end_.index; ++i) {
    const Found& found = found_[i];
    const bool is_unknown = i < end_.index && found.last == kBeginning;
    log.segments.push_back(
        Segment{.number = found.number,
                .bytes = found.bytes,
                .last = is_unknown ? PositionOf(found.number + 1, 0) : found.last});
  }

  SLUICE_ASSIGN_OR_RETURN(SegmentReader* const reader, ReaderOf(end_.index));
  log.file = reader->ReleaseFile();
  reader_.reset();
  Segment& current = log.segments.back();
  log.offset = needs_new_segment_ ? current.bytes : end_.offset;
  // A segment from a backup ends after its last frame and is extended to its usual size.
  const std::uint64_t room = is_sealed_ ? kSegmentTailBytes - kFrameHeaderBytes : kSegmentTailBytes;
  const std::uint64_t bytes = std::max(found_[end_.index].bytes_declared, log.offset + room);
  if (!needs_new_segment_ && current.bytes < bytes) {
    SLUICE_RETURN_IF_ERROR(log.file->ZeroAt(current.bytes, bytes - current.bytes));
    SLUICE_RETURN_IF_ERROR(log.file->SyncData());
    current.bytes = bytes;
  }

  log.next_segment = found_.back().number + 1;
  if (needs_new_segment_) log.next_segment = std::max(log.next_segment, SegmentOf(applied_) + 1);
  for (std::size_t i = end_.index + 1; i < found_.size(); ++i) {
    const Found& found = found_[i];
    if (found.is_removed) continue;
    SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<env::File> file,
                            fs_.Open(PathOf(found.number), env::OpenMode::kReadWrite));
    log.reserve.push_back(
        FreshSegment{.number = found.number, .bytes = found.bytes, .file = std::move(file)});
  }
  return log;
}

}  // namespace sluice::log
