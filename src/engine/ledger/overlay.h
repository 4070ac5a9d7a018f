// SPDX-License-Identifier: Apache-2.0
#pragma once

// The overlay holds the changes that the store does not have yet. A change reaches the store only
// after the sync of its frame (ARCHITECTURE.md, rule 1); until then, later commands read it here.
// The open frame is the frame that is being filled. If a key changes several times in one frame,
// only the last value is written.
//
// The keys are kept in a hash table, because writes are frequent and range scans are rare: a task
// causes about twenty changes, and few of them are ever scanned here. The keys of a family (those
// with the same first byte) are sorted only when CaptureRange copies a range of that family.
//
// Threading: only the lane's thread uses it. A `Capture` is a copy and may go to another thread.

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/hash/hash.h"
#include "store/batch.h"
#include "store/keys.h"

namespace sluice::engine {

/// Frames are numbered from 1 after each start.
using FrameNumber = std::uint64_t;

/// A copy of some ranges of an overlay, so that a read on another thread can see the changes in
/// them. It maps each key to its value, or to nothing for a deletion.
using Capture = std::map<std::string, std::optional<std::string>, std::less<>>;

class Overlay {
 public:
  void Put(std::string key, std::string value);
  void Delete(std::string key);
  /// Adds the deletion of a range to the open frame only, so Find still returns the keys in the
  /// range. This is safe because the core never reads the records of a deleted resource again.
  void DeleteRange(store::KeyRange range);

  /// Returns null if the overlay has no change for the key. Otherwise the result points to the new
  /// value, or to an empty optional for a deletion.
  [[nodiscard]] const std::optional<std::string>* Find(std::string_view key) const;
  void CaptureRange(const store::KeyRange& range, Capture* out) const;

  [[nodiscard]] bool is_open_frame_empty() const { return open_.empty() && open_ranges_.empty(); }
  [[nodiscard]] std::size_t open_frame_bytes() const { return open_bytes_; }
  [[nodiscard]] FrameNumber open_frame() const { return open_frame_; }
  /// Returns the frame that must be durable for all changes so far to be durable. It is zero if
  /// nothing has changed since the start.
  [[nodiscard]] FrameNumber last_changed_frame() const {
    return is_open_frame_empty() ? open_frame_ - 1 : open_frame_;
  }

  /// Ends the open frame and returns its changes. The batch has spare room for the records that the
  /// committer (threads/committer.h) adds.
  /// Requires: the open frame is not empty.
  store::Batch CloseFrame();
  /// Forgets the changes of all frames up to and including `frame`, which the store now has.
  void Applied(FrameNumber frame);

  [[nodiscard]] std::size_t key_count() const { return entries_.size(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    std::string key;
    std::optional<std::string> value;
    std::size_t hash = 0;
    FrameNumber frame = 0;                   // the last frame that changed the key
    std::optional<std::size_t> unsorted_at;  // its index in Family::unsorted
  };
  /// Finds an entry by its key, or by its address. An entry has its hash, so neither a removal nor
  /// the table's growth reads its key, which is rarely still in the CPU's cache.
  struct ByKey {
    using is_transparent = void;
    using Owned = std::unique_ptr<Entry>;

    std::size_t operator()(std::string_view key) const {
      return absl::Hash<std::string_view>()(key);
    }
    std::size_t operator()(const Entry* entry) const { return entry->hash; }
    std::size_t operator()(const Owned& entry) const { return entry->hash; }
    bool operator()(const Owned& a, std::string_view key) const { return a->key == key; }
    bool operator()(const Owned& a, const Entry* b) const { return a.get() == b; }
    bool operator()(const Owned& a, const Owned& b) const { return a == b; }
  };
  /// The entries whose keys have the same first byte. Each entry is in either `unsorted` or
  /// `sorted`.
  struct Family {
    std::vector<Entry*> unsorted;
    absl::btree_map<std::string_view, const Entry*> sorted;
  };

  void Set(std::string key, std::optional<std::string> value);
  void Erase(Entry& entry);
  Family& FamilyOf(std::string_view key) const;

  absl::flat_hash_set<std::unique_ptr<Entry>, ByKey, ByKey> entries_;
  mutable std::array<Family, 256> families_;
  std::vector<Entry*> open_;  // the entries that the open frame has changed, without duplicates
  std::vector<store::KeyRange> open_ranges_;
  std::size_t open_bytes_ = 0;
  std::size_t bytes_ = 0;
  FrameNumber open_frame_ = 1;
  std::deque<std::pair<FrameNumber, std::vector<Entry*>>> closed_;  // oldest first
};

}  // namespace sluice::engine
