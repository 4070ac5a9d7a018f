// SPDX-License-Identifier: Apache-2.0
#include "key_queues.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace sluice::consumer {

void KeyQueues::Add(gcp::Delivery delivery) {
  const std::string& key = delivery.message.ordering_key();
  if (is_ordered_ && !key.empty()) {
    const auto [queue, is_new] = queues_.try_emplace(key);
    if (!is_new) {
      queue->second.push_back(std::move(delivery));
      ++behind_;
      return;
    }
  }
  ready_.push_back(std::move(delivery));
}

void KeyQueues::AddFirst(std::vector<gcp::Delivery> deliveries) {
  std::deque<gcp::Delivery> others = std::exchange(ready_, {});
  for (gcp::Delivery& each : deliveries) Add(std::move(each));
  others.insert(others.begin(), std::make_move_iterator(ready_.begin()),
                std::make_move_iterator(ready_.end()));
  ready_ = std::move(others);
}

void KeyQueues::Unblock(const std::string& key) {
  const auto queue = queues_.find(key);
  if (queue == queues_.end()) return;
  if (queue->second.empty()) {
    queues_.erase(queue);
    return;
  }
  ready_.push_back(std::move(queue->second.front()));
  queue->second.pop_front();
  --behind_;
}

std::vector<gcp::Delivery> KeyQueues::RemoveKey(const std::string& key) {
  if (!is_ordered_) {
    const auto of_key = std::ranges::stable_partition(
        ready_, [&key](const gcp::Delivery& each) { return each.message.ordering_key() != key; });
    std::vector<gcp::Delivery> removed(std::make_move_iterator(of_key.begin()),
                                       std::make_move_iterator(of_key.end()));
    ready_.erase(of_key.begin(), of_key.end());
    return removed;
  }
  const auto queue = queues_.find(key);
  if (queue == queues_.end()) return {};
  std::vector<gcp::Delivery> removed(std::make_move_iterator(queue->second.begin()),
                                     std::make_move_iterator(queue->second.end()));
  behind_ -= removed.size();
  queue->second.clear();
  return removed;
}

std::vector<gcp::Delivery> KeyQueues::RemoveAll() {
  // A queue stays only while its first message is being handled.
  for (const gcp::Delivery& each : ready_) queues_.erase(each.message.ordering_key());
  for (auto& [key, queue] : queues_) queue.clear();
  behind_ = 0;
  std::vector<gcp::Delivery> removed(std::make_move_iterator(ready_.begin()),
                                     std::make_move_iterator(ready_.end()));
  ready_.clear();
  return removed;
}

}  // namespace sluice::consumer
