// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the log within twice the size of its live messages, which are the messages that are still
// needed (docs/adr/0032). Owners, standbys and the simulator take the same three steps: Compact, a
// flush of the store, and DeleteSegments. A crash is safe at any point, because DeleteSegments acts
// only on what the store has flushed.
//
// Threading: one thread uses it, while other threads append and apply frames.
// Ownership: the store and the log must outlive it.
// Failure: every error is permanent and must not be retried (ARCHITECTURE.md, rule 5).

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "base/disk_reserve.h"
#include "engine/engine.h"
#include "engine/space/message_census.h"

namespace sluice::engine {

struct CompactorOptions {
  /// The log may be this many bytes larger than twice the size of the live messages. This slack
  /// makes it rare for messages to be copied just before they are acknowledged.
  std::uint64_t slack_bytes = 0;
  /// If the disk has fewer free bytes than this, `slack_bytes` does not apply.
  std::uint64_t tight_free_bytes = 0;
  /// Compaction leaves this many bytes free on the disk, for the log and the flush of the store.
  std::uint64_t free_bytes_min = 0;
  /// Limits how much one call of Compact reads, because a flush or a stop may be waiting.
  std::int64_t work_bytes = 128 << 20;
};

[[nodiscard]] inline CompactorOptions CompactorOptionsOf(const Options& options) {
  return {.slack_bytes = options.log.segment_bytes,
          .tight_free_bytes = 2 * options.free_bytes_reserve,
          .free_bytes_min = FreeBytesLeftByMoves(options.free_bytes_reserve)};
}

class Compactor {
 public:
  Compactor(const CompactorOptions& options, store::Store& store, log::Log& log)
      : options_(options), store_(store), log_(log), census_(store, log) {}

  /// Calls Compact, flushes the store, and calls DeleteSegments. It skips the flush unless
  /// `must_flush` is set or the flush would free segments.
  Status Run(bool must_flush);

  /// Counts the bytes of live messages in each segment, for live(). Compact also begins with this
  /// count. Returns false if more calls are needed to finish the count.
  StatusOr<bool> CountLiveBytes();
  /// Moves the live messages of the sparsest segments, which have the smallest share of live bytes,
  /// into the store. If a segment can then be deleted, it records in the store which segments are
  /// still needed. Returns whether that record has changed.
  StatusOr<bool> Compact();
  /// Deletes the segments that the flushed store does not need, unless a running backup still needs
  /// them.
  Status DeleteSegments();
  /// Moves the live messages of these segments into the store, however many they are, so that the
  /// next Run deletes the segments. Requires: CountLiveBytes has just returned true.
  Status Evacuate(const std::set<std::uint32_t>& segments);
  /// Makes the next calls of CountLiveBytes remove all released messages from the store. They are
  /// gone once is_cleaning_store() is false.
  void CleanStore() {
    census_.CleanStore();
    has_work_ = true;
  }
  [[nodiscard]] bool is_cleaning_store() const { return census_.is_cleaning(); }

  /// Whether Compact should be called again without waiting for more frames.
  [[nodiscard]] bool has_work() const { return has_work_; }
  [[nodiscard]] const MessageCensus::LiveBytes& live() const { return live_; }
  /// Returns the bytes in completed segments that do not belong to live messages.
  [[nodiscard]] std::uint64_t ReclaimableBytes() const;
  /// Whether the segment's messages recently could not be moved into the store, because of damage.
  [[nodiscard]] bool is_unreadable(std::uint32_t segment) const {
    return unreadable_.contains(segment);
  }
  [[nodiscard]] std::uint64_t evacuated_count() const { return evacuated_count_; }

 private:
  struct SegmentUse {
    std::uint32_t number = 0;
    std::uint64_t bytes = 0;
    std::uint64_t live_bytes = 0;
  };

  [[nodiscard]] std::vector<SegmentUse> CompletedSegments() const;
  [[nodiscard]] std::set<std::uint32_t> ChooseSparseSegments() const;
  Status EvacuateSparseSegments();

  const CompactorOptions options_;
  store::Store& store_;
  log::Log& log_;
  MessageCensus census_;
  log::Position counted_ = log::kBeginning;  // `live_` covers the frames up to here
  MessageCensus::LiveBytes live_;
  /// For each segment that could not be read, the number of calls of Compact until the next try.
  std::map<std::uint32_t, int> unreadable_;
  bool allows_gaps_ = false;
  bool has_work_ = true;
  std::uint64_t evacuated_count_ = 0;
};

/// Returns the list of log segments that are still needed, which Compact has recorded in the store.
/// Opening the log requires this list.
StatusOr<log::NeededSegments> ReadNeededSegments(const store::Store& store);

}  // namespace sluice::engine
