// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messages of a subscription that wait for a handler. If order matters, the messages of an
// ordering key form a lane, of which one message at a time is handled.
//
// Threading: the lock of the caller.

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sluice/gcp/delivery.h"

namespace sluice::consumer {

class Lanes {
 public:
  /// For messages that are added later.
  void SetOrdered(bool is_ordered) { is_ordered_ = is_ordered; }

  void Add(gcp::Delivery delivery);
  /// The next message whose lane is free; null if there is none. The caller moves it away, and
  /// calls Pop. The lane is taken until `Free`.
  gcp::Delivery* Next() { return ready_.empty() ? nullptr : &ready_.front(); }
  void Pop() { ready_.pop_front(); }
  /// The message that `Next` returned is settled. No effect without a lane.
  void Free(const std::string& key);
  /// Removes the messages that wait in the lane.
  std::vector<gcp::Delivery> RemoveLane(const std::string& key);
  /// Removes all messages. Returns those that `Next` could have returned.
  std::vector<gcp::Delivery> RemoveAll();

  /// The number of messages that `Next` could return now.
  [[nodiscard]] std::size_t ready() const { return ready_.size(); }
  [[nodiscard]] std::size_t size() const { return ready_.size() + behind_; }
  /// The number of messages that wait for an earlier one of their key, and of keys with a lane.
  [[nodiscard]] std::size_t behind() const { return behind_; }
  [[nodiscard]] std::size_t keys() const { return lanes_.size(); }

 private:
  bool is_ordered_ = false;
  std::deque<gcp::Delivery> ready_;
  /// What waits behind the first message of each key, which is in ready_ or being handled.
  absl::flat_hash_map<std::string, std::deque<gcp::Delivery>> lanes_;
  std::size_t behind_ = 0;  // messages in lanes_
};

}  // namespace sluice::consumer
