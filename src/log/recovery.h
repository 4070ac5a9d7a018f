// SPDX-License-Identifier: Apache-2.0
#pragma once

// Opening a log: reads the segments, distinguishes damage from an incomplete last frame, repairs
// the end of the log on disk, and then replays frames.
//
// The writer starts a frame only after the previous frame is on disk, and the frame says so
// (`synced`). Therefore:
//   - An intact frame proves that everything up to its `synced` was on disk. If a part of that
//     cannot be read, the disk lost it: DATA_LOSS.
//   - A crash can tear at most one frame, the last. It was never acknowledged, so it is cut: a mark
//     that covers its bytes replaces its header, and the log continues after them.
//   - Each frame contains the position of the previous data frame, so a frame that left no trace (a
//     missing file, or sectors that read as zeros) is noticed.
//
// What recovery reads may exist only in the page cache: after a kill, an earlier process's writes
// and file names are visible but may never reach the disk, which still has the older bytes.
// Therefore the last frames are written again. For the same reason a torn frame is never cleared by
// zeros alone: zeros that exist only in the page cache would hide its bytes from the next recovery,
// and a later power failure would bring them back. A mark is a frame, and the last frame is always
// written again.
//
// docs/format/log.md describes the procedure.
//
// Threading: one thread, inside Log::Open.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/file_system.h"
#include "log/format.h"
#include "log/log.h"
#include "log/reserve.h"
#include "log/segment_reader.h"
#include "sluice/status.h"

namespace sluice::log {

/// A segment with frames.
struct Segment {
  std::uint32_t number = 0;
  std::uint64_t bytes = 0;
  Position last = kBeginning;  // of its last data frame, or a later one
};

/// The state in which the writer continues.
struct RecoveredLog {
  std::uint64_t log_id = 0;
  std::vector<Segment> segments;    // oldest first; the writer continues in the last
  std::unique_ptr<env::File> file;  // of the last segment
  std::uint64_t offset = 0;         // where its next frame begins
  std::vector<FreshSegment> reserve;
  std::uint32_t next_segment = 1;  // the number of the next segment to create
  Position last = kBeginning;      // the last data frame
  bool is_sealed = false;
};

class Recovery {
 public:
  Recovery(env::FileSystem& fs, std::string dir, const Options& options, Position applied,
           RecoveryReport* report);

  /// Errors: as Log::Open.
  StatusOr<RecoveredLog> Run(const FrameVisitor& replay);
  /// Does the work of ReadGrowingLog, instead of Run.
  Status ReadGrowing(const FrameVisitor& visit);

 private:
  struct Found {
    std::uint32_t number = 0;
    std::uint64_t bytes = 0;           // of the file
    std::uint64_t bytes_declared = 0;  // in its header; a copy in a backup may be shorter
    Position last = kBeginning;        // kBeginning: unknown, or no frame
    std::uint64_t zeros_from = 0;      // only zeros follow; `bytes` until known
    bool is_removed = false;
  };
  /// A location in the log, as an index into `found_` and an offset.
  struct Location {
    std::size_t index = 0;
    std::uint64_t offset = 0;
    friend bool operator==(const Location&, const Location&) = default;
  };
  struct FoundFrame {
    Location location;
    FrameHeader header;
    std::uint64_t end = 0;
  };
  /// Bytes that are not a frame, and the frame that will cover them.
  struct Mark {
    FrameKind kind = FrameKind::kLost;
    Location location;
    std::uint64_t end = 0;
    Position previous = kBeginning;
    Position synced = kBeginning;  // of kLost: the frame at which the log continues
  };
  static constexpr std::string_view kLossEffect =
      "Some saved changes cannot be read, so tasks or messages may be missing, and finished work "
      "may be repeated";
  /// Describes lost frames to an operator.
  struct Damage {
    std::string summary;  // which file is damaged, and what that means for the data
    std::string details;  // the evidence, in frames and positions
  };

  // 1. Lists the files and checks their headers. (recovery.cc)
  Status ListSegments();
  Status CheckHeader(Found& found);
  Status CheckSegments();
  Status CheckOlderSegments();
  StatusOr<bool> EndsInLostMark(std::size_t index);

  // 2. Reads the frames and finds damage. (recovery_scan.cc)
  /// In a growing log, a missing frame after the applied position is the end. A search for damage
  /// would find the frames that the writer adds meanwhile.
  Status Scan(bool is_growing);
  Status TakeFrame(const FoundFrame& frame);
  Status HandleGap(Location location, const FoundFrame& next, bool* is_cut);
  StatusOr<Location> LocationOfDamage(Location location, const FoundFrame& next);
  Status HandleEnd(Location location);
  Status CheckAppliedIsAFrame() const;
  StatusOr<std::optional<FoundFrame>> ReadFrame(Location location);
  StatusOr<std::optional<FoundFrame>> FindNext(Location from);
  StatusOr<bool> IsProvenAfter(FoundFrame frame, Position lost);
  /// The last location in [from, to) with a byte that is not zero.
  StatusOr<std::optional<Location>> LastGarbage(Location from, Location to);
  StatusOr<std::string> ProofOfTornFrame(Location tear, Location garbage_end);
  void GiveUp(Location location, std::uint64_t end, Position resume, const Damage& damage);
  /// Adds to the report that the frames from `from` up to the next intact one are lost.
  void RecordLossFrom(Position from);
  void EndBelowApplied(Location location, const Damage& damage);
  Status CutAt(Location location);

  // 3. Repairs the end of the log on disk. 4. Replays the frames. (recovery_repair.cc)
  Status Repair();
  Status RewriteTail();
  Status WriteMarks();
  Status ZeroTornBytes();
  Status RemoveUselessSegments();
  Status Replay(const FrameVisitor& visit);
  StatusOr<RecoveredLog> Finish();

  StatusOr<SegmentReader*> ReaderOf(std::size_t index);
  /// As SegmentReader::NonzeroEnd up to the end of the segment, but reads the unused part, which is
  /// most of what a start reads, only once.
  StatusOr<std::uint64_t> GarbageEnd(Location from);
  [[nodiscard]] Position PositionAt(Location location) const;
  [[nodiscard]] std::optional<Location> LocationOf(Position position) const;
  [[nodiscard]] Location EndOfLog() const;
  [[nodiscard]] std::string PathOf(std::uint32_t number) const;
  [[nodiscard]] bool IsAccepted(Position lost) const;
  /// The summary for unreadable frames in the segment that contains `at`.
  [[nodiscard]] std::string DamagedFile(Position at) const;
  /// The summary for a log that lacks frames between the applied position and its oldest frame.
  [[nodiscard]] std::string MissingBeginning(Position oldest) const;
  /// DATA_LOSS with a message that tells the operator how to accept the loss.
  [[nodiscard]] Status Loss(Position at, const Damage& damage) const;
  void WarnOfLoss(Position at, const Damage& damage);
  void Warn(std::string text) { report_->warnings.push_back(std::move(text)); }

  env::FileSystem& fs_;
  const std::string dir_;
  const Options& options_;
  const Position applied_;
  RecoveryReport* const report_;

  std::optional<std::uint64_t> log_id_;
  std::vector<Found> found_;               // by number
  std::unique_ptr<SegmentReader> reader_;  // of the segment read last
  std::size_t reader_index_ = 0;
  std::size_t start_ = 0;  // the first segment that is scanned

  // The state of the scan. `last_` is not set before the first frame.
  std::optional<Position> last_;
  std::optional<Position> first_;  // the first frame read
  Position synced_ = kBeginning;   // the highest `synced` of the frames read
  Location end_;                   // after the last frame read
  std::uint64_t frames_to_replay_ = 0;
  bool is_sealed_ = false;
  bool is_last_strict_ = true;
  Position resume_ = kBeginning;        // a frame whose predecessors are lost
  bool has_applied_ = false;            // the frame at `applied_` was read
  bool needs_new_segment_ = false;      // the last segment takes no more frames
  std::map<Position, Location> jumps_;  // where the scan continued when no frame followed
  std::vector<Mark> marks_;
};

}  // namespace sluice::log
