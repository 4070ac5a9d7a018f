// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps messages in memory: recently published messages, and messages read back from the log.
//
// Messages are evicted in the order of their arrival. Only Trim evicts, so that a subscription has
// a chance to use loaded messages first. A message is never evicted before the store has its
// location in the log, because it could not be read back until then.
//
// Threading: only the lane's thread uses it.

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

  /// Adds messages of the frame that is being filled. They cannot be evicted until OnApplied is
  /// called for that frame.
  void Add(core::Incarnation topic, const core::MessageBatch& batch, FrameNumber frame);
  /// Adds messages that were read from the log, unless they are cached already.
  void AddStored(core::Incarnation topic, const core::MessageBatch& batch);
  void OnApplied(FrameNumber frame);
  /// Evicts messages until the cache is within its limit.
  void Trim();

  /// Returns the batch that contains the message, or null if it is not cached. The pointer is valid
  /// until the next call of a non-const method.
  [[nodiscard]] const core::MessageBatch* Find(core::Incarnation topic,
                                               core::MessageSequence sequence) const;
  /// Searches the newest messages, which the store does not know of yet. Returns the first of them
  /// that was published at or after `time`.
  [[nodiscard]] std::optional<core::MessageSequence> FirstUnstored(core::Incarnation topic,
                                                                   Time time) const;

  void EraseBefore(core::Incarnation topic, core::MessageSequence first);
  void EraseTopic(core::Incarnation topic) { EraseBefore(topic, UINT64_MAX); }

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  /// Returns the length of the eviction queues, which may include keys of erased messages.
  [[nodiscard]] std::size_t keys() const { return stored_.size() + unstored_.size(); }

 private:
  struct Entry {
    core::MessageBatch batch;
    /// The frame that contains the messages, or zero once the store has their location.
    FrameNumber frame = 0;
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
  // Both eviction queues may still contain the keys of erased messages.
  std::deque<std::pair<FrameNumber, Key>> unstored_;  // by frame
  std::deque<Key> stored_;                            // in order of arrival
};

}  // namespace sluice::engine
