// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messages of a subscription that wait for a handler. If order matters, each ordering key has a
// queue, of which one message at a time is handled.
//
// Threading: requires the caller's lock.

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sluice/gcp/delivery.h"

namespace sluice::consumer {

class KeyQueues {
 public:
  /// Applies to messages that are added later.
  void SetOrdered(bool is_ordered) { is_ordered_ = is_ordered; }

  void Add(gcp::Delivery delivery);
  /// Adds messages of one key in their order, ahead of all others. Requires: no other message of
  /// that key waits or is being handled.
  void AddFirst(std::vector<gcp::Delivery> deliveries);
  /// The next message whose key is not blocked, or null. The caller moves from it and calls Pop.
  /// The key is then blocked until `Unblock`.
  gcp::Delivery* Next() { return ready_.empty() ? nullptr : &ready_.front(); }
  void Pop() { ready_.pop_front(); }
  /// Call when the key's message is settled. No effect on a key without a queue.
  void Unblock(const std::string& key);
  /// Removes the key's waiting messages, in their order. Requires: its first one was popped.
  std::vector<gcp::Delivery> RemoveKey(const std::string& key);
  /// Removes all messages. Returns those that `Next` could have returned.
  std::vector<gcp::Delivery> RemoveAll();

  /// The number of messages that `Next` could return now.
  [[nodiscard]] std::size_t ready() const { return ready_.size(); }
  [[nodiscard]] std::size_t size() const { return ready_.size() + behind_; }
  /// The number of messages that wait for an earlier one of their key, and of keys with a queue.
  [[nodiscard]] std::size_t behind() const { return behind_; }
  [[nodiscard]] std::size_t keys() const { return queues_.size(); }

 private:
  bool is_ordered_ = false;
  std::deque<gcp::Delivery> ready_;
  /// The messages behind the first message of each key, which is in ready_ or being handled.
  absl::flat_hash_map<std::string, std::deque<gcp::Delivery>> queues_;
  std::size_t behind_ = 0;  // messages in queues_
};

}  // namespace sluice::consumer
