// SPDX-License-Identifier: Apache-2.0
#pragma once

// Changes that the store does not have yet. A change reaches the store only after the sync of its
// frame (ARCHITECTURE.md, rule 1); until then, later commands read it here. If a key changes
// several times in one frame, only the last value is written.
//
// A task makes about twenty changes, but few keys are ever scanned here. So they are in a hash
// table, and those of a family are sorted only when a range of it is captured.
//
// Threading: the lane's thread. A `Capture` is a copy and may go to another thread.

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
#include "absl/container/flat_hash_map.h"
#include "store/batch.h"
#include "store/keys.h"

namespace sluice::engine {

/// Frames are numbered from 1 after each start.
using FrameNumber = std::uint64_t;

/// A copy of some ranges of an overlay: a value, or nothing for a deletion.
using Capture = std::map<std::string, std::optional<std::string>, std::less<>>;

class Overlay {
 public:
  void Put(std::string key, std::string value);
  void Delete(std::string key);
  /// Goes into the frame only: Find still returns the keys of the range. The core never reads an
  /// erased incarnation again.
  void DeleteRange(store::KeyRange range);

  /// Null: the overlay has no change of the key. Otherwise its value, or nothing for a deletion.
  [[nodiscard]] const std::optional<std::string>* Find(std::string_view key) const;
  void CaptureRange(const store::KeyRange& range, Capture* out) const;

  [[nodiscard]] bool is_open_frame_empty() const { return open_.empty() && open_ranges_.empty(); }
  [[nodiscard]] std::size_t open_frame_bytes() const { return open_bytes_; }
  [[nodiscard]] FrameNumber open_frame() const { return open_frame_; }
  /// Everything computed so far is durable once this frame is; zero: it is already.
  [[nodiscard]] FrameNumber last_changed_frame() const {
    return is_open_frame_empty() ? open_frame_ - 1 : open_frame_;
  }

  /// Ends the open frame and returns its changes, with room for those that the committer adds.
  /// Requires: it is not empty.
  store::Batch CloseFrame();
  /// The store has every frame up to `frame`: forgets their changes.
  void Applied(FrameNumber frame);

  [[nodiscard]] std::size_t key_count() const { return entries_.size(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    std::string key;
    std::optional<std::string> value;
    FrameNumber frame = 0;                   // the last one that changed the key
    std::optional<std::size_t> unsorted_at;  // its index in Family::unsorted
  };
  /// The entries whose keys have the same first byte. Each is in one of the two.
  struct Family {
    std::vector<Entry*> unsorted;
    absl::btree_map<std::string_view, const Entry*> sorted;
  };

  void Set(std::string key, std::optional<std::string> value);
  void Erase(Entry& entry);
  Family& FamilyOf(std::string_view key) const;

  absl::flat_hash_map<std::string_view, std::unique_ptr<Entry>> entries_;
  mutable std::array<Family, 256> families_;
  std::vector<Entry*> open_;  // changed in the open frame, each once
  std::vector<store::KeyRange> open_ranges_;
  std::size_t open_bytes_ = 0;
  std::size_t bytes_ = 0;
  FrameNumber open_frame_ = 1;
  std::deque<std::pair<FrameNumber, std::vector<Entry*>>> closed_;  // oldest first
};

}  // namespace sluice::engine
