// SPDX-License-Identifier: Apache-2.0
#include "dispatch/address_queue.h"

#include <algorithm>

namespace sluice::dispatch {

AddressQueue::AddressQueue(const std::vector<std::string>& addresses, std::string_view first)
    : addresses_(addresses) {
  const auto is_ipv6 = [](const std::string& each) { return each.find(':') != std::string::npos; };
  const auto end = addresses_.end();
  for (auto placed = addresses_.begin(); placed != end; ++placed) {
    const auto other = std::find_if(placed + 1, end, [&](const std::string& each) {
      return is_ipv6(each) != is_ipv6(*placed);
    });
    if (other == end) break;
    std::rotate(placed + 1, other, other + 1);
  }
  std::ranges::rotate(addresses_, std::ranges::find(addresses_, first));
}

void AddressQueue::Drop() { addresses_.erase(addresses_.begin()); }

void AddressQueue::Postpone() { std::ranges::rotate(addresses_, addresses_.begin() + 1); }

}  // namespace sluice::dispatch
