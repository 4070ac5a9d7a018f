// SPDX-License-Identifier: Apache-2.0
#pragma once

// Messages in memory: recently published ones and those read back from the log.
//
// Messages whose location is not in the store yet are never evicted. Of the others, the first to
// arrive is evicted first, but only in Trim, so that messages stay after a load until a
// subscription had the chance to use them.
//
// Threading: the lane's thread.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "core/incarnation.h"
#include "core/messages/batch.h"
#include "engine/ledger/overlay.h"

namespace sluice::engine {

class MessageCache {
 public:
  explicit MessageCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Adds messages of an open frame. They cannot be evicted before OnApplied of that frame.
  void Add(core::Incarnation topic, const core::MessageBatch& batch, FrameNumber frame);
  /// Adds messages that were read from the log, unless they are cached already.
  void AddStored(core::Incarnation topic, const core::MessageBatch& batch);
  void OnApplied(FrameNumber frame);
  /// Evicts messages until the cache is within its limit.
  void Trim();

  /// Null when not cached. Valid until the next call that is not const.
  [[nodiscard]] const core::MessageBatch* Find(core::Incarnation topic,
                                               core::MessageSequence sequence) const;
  /// The first message not in the store yet that was published at or after `time`.
  [[nodiscard]] std::optional<core::MessageSequence> FirstUnstored(core::Incarnation topic,
                                                                   Time time) const;

  void EraseBefore(core::Incarnation topic, core::MessageSequence first);
  void EraseTopic(core::Incarnation topic) { EraseBefore(topic, UINT64_MAX); }

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  /// Entries of the eviction queues, some of which may be of erased messages.
  [[nodiscard]] std::size_t keys() const { return stored_.size() + unstored_.size(); }

 private:
  struct Entry {
    core::MessageBatch batch;
    FrameNumber frame = 0;  // with the messages; zero: the store has their location
  };
  using Topic = absl::btree_map<core::MessageSequence, Entry>;  // by last sequence
  struct Key {
    core::Incarnation topic = 0;
    core::MessageSequence last = 0;
  };

  void Erase(Topic& topic, Topic::iterator entry);
  Entry* FindEntry(const Key& key);

  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::size_t entries_ = 0;
  absl::flat_hash_map<core::Incarnation, Topic> topics_;
  // Both may have keys of messages that were erased.
  std::deque<std::pair<FrameNumber, Key>> unstored_;  // by frame
  std::deque<Key> stored_;                            // in order of arrival
};

}  // namespace sluice::engine
