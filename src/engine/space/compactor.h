// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the log within twice the size of the live messages in it (docs/adr/0032). Owners, standbys
// and the simulator take the same three steps: Compact, a flush of the store, and DeleteSegments.
// A crash may come at any point, because DeleteSegments acts only on what the store has flushed.
//
// Threading: one thread, while others append frames and apply them.
// Ownership: store and log outlive it. Failure: errors are final (ARCHITECTURE.md, rule 5).

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "engine/engine.h"
#include "engine/space/message_census.h"

namespace sluice::engine {

struct CompactorOptions {
  /// The waste that is tolerated in any case, so that messages are rarely copied just before their
  /// acknowledgement.
  std::uint64_t slack_bytes = 0;
  /// With less free space than this, there is no such tolerance.
  std::uint64_t tight_free_bytes = 0;
  /// Copies leave this much free for the flush of the store.
  std::uint64_t free_bytes_min = 0;
  /// Limits how much one call of Compact reads, because a flush or a stop may be waiting.
  std::int64_t work_bytes = 128 << 20;
};

[[nodiscard]] inline CompactorOptions CompactorOptionsOf(const Options& options) {
  return {.slack_bytes = options.log.segment_bytes,
          .tight_free_bytes = 2 * options.free_bytes_reserve,
          .free_bytes_min = options.free_bytes_reserve / 8};
}

class Compactor {
 public:
  Compactor(const CompactorOptions& options, store::Store& store, log::Log& log)
      : options_(options), store_(store), log_(log), census_(store, log) {}

  /// Takes all three steps. The flush is skipped unless it is required or frees segments.
  Status Run(bool must_flush);

  /// Updates `live`, as Compact does first. Returns false if more calls are needed for that.
  StatusOr<bool> Count();
  /// Moves the live messages of the sparsest segments into the store. If a segment can then be
  /// deleted, it records which ones are still needed. Returns whether that record has changed.
  StatusOr<bool> Compact();
  /// Deletes the segments that the flushed store does not need, unless a backup has pinned them.
  Status DeleteSegments();

  /// Whether Compact should be called again without waiting for more frames.
  [[nodiscard]] bool has_work() const { return has_work_; }
  [[nodiscard]] const MessageCensus::LiveBytes& live() const { return live_; }
  /// The bytes of completed segments that are not live messages.
  [[nodiscard]] std::uint64_t ReclaimableBytes() const;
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
  std::map<std::uint32_t, int> unreadable_;  // the calls of Compact until a segment is tried again
  bool allows_gaps_ = false;
  bool has_work_ = true;
  std::uint64_t evacuated_count_ = 0;
};

/// Returns the record that Compact has written, for opening the log.
StatusOr<log::NeededSegments> ReadNeededSegments(const store::Store& store);

}  // namespace sluice::engine
