// SPDX-License-Identifier: Apache-2.0
#include "lanes.h"

#include <iterator>
#include <utility>

namespace sluice::consumer {

void Lanes::Add(gcp::Delivery delivery) {
  const std::string& key = delivery.message.ordering_key();
  if (is_ordered_ && !key.empty()) {
    const auto [lane, is_new] = lanes_.try_emplace(key);
    if (!is_new) {
      lane->second.push_back(std::move(delivery));
      ++behind_;
      return;
    }
  }
  ready_.push_back(std::move(delivery));
}

void Lanes::Free(const std::string& key) {
  const auto lane = lanes_.find(key);
  if (lane == lanes_.end()) return;
  if (lane->second.empty()) {
    lanes_.erase(lane);
    return;
  }
  ready_.push_back(std::move(lane->second.front()));
  lane->second.pop_front();
  --behind_;
}

std::vector<gcp::Delivery> Lanes::RemoveLane(const std::string& key) {
  const auto lane = lanes_.find(key);
  if (lane == lanes_.end()) return {};
  std::vector<gcp::Delivery> removed(std::make_move_iterator(lane->second.begin()),
                                     std::make_move_iterator(lane->second.end()));
  behind_ -= removed.size();
  lane->second.clear();
  return removed;
}

std::vector<gcp::Delivery> Lanes::RemoveAll() {
  // A lane stays only while its first message is being handled.
  for (const gcp::Delivery& each : ready_) lanes_.erase(each.message.ordering_key());
  for (auto& [key, lane] : lanes_) lane.clear();
  behind_ = 0;
  std::vector<gcp::Delivery> removed(std::make_move_iterator(ready_.begin()),
                                     std::make_move_iterator(ready_.end()));
  ready_.clear();
  return removed;
}

}  // namespace sluice::consumer
