// SPDX-License-Identifier: Apache-2.0
#include "parked_messages.h"

#include <utility>

namespace sluice::consumer {

void ParkedMessages::Keep(gcp::Delivery delivery, std::string key, env::MonotonicTime until,
                          env::MonotonicTime overdue_at) {
  Kept& kept = kept_.emplace_back(
      Kept{.key = std::move(key), .deliveries = {}, .until = until, .overdue_at = overdue_at});
  if (!kept.key.empty()) by_key_.emplace(kept.key, &kept);
  Append(kept, std::move(delivery));
}

void ParkedMessages::KeepBehind(gcp::Delivery delivery) {
  Kept& kept = *by_key_.at(delivery.message.ordering_key());
  Append(kept, std::move(delivery));
}

void ParkedMessages::Append(Kept& kept, gcp::Delivery delivery) {
  ++kept_messages_;
  bytes_ += static_cast<std::int64_t>(delivery.message.ByteSizeLong());
  kept.deliveries.push_back(std::move(delivery));
}

std::vector<gcp::Delivery> ParkedMessages::Take(KeptIterator kept) {
  std::vector<gcp::Delivery> deliveries = std::move(kept->deliveries);
  by_key_.erase(kept->key);
  kept_.erase(kept);
  kept_messages_ -= deliveries.size();
  for (const gcp::Delivery& each : deliveries) {
    bytes_ -= static_cast<std::int64_t>(each.message.ByteSizeLong());
  }
  return deliveries;
}

}  // namespace sluice::consumer
