// SPDX-License-Identifier: Apache-2.0
#pragma once

// The addresses of a host that one request has yet to try, in order.
//
// Threading: one thread.

#include <string>
#include <string_view>
#include <vector>

namespace sluice::dispatch {

class AddressQueue {
 public:
  AddressQueue() = default;
  /// IPv4 and IPv6 take turns, because a network often breaks all addresses of one family. The
  /// queue begins with `first` if the host has that address.
  AddressQueue(const std::vector<std::string>& addresses, std::string_view first);

  [[nodiscard]] bool empty() const { return addresses_.empty(); }
  [[nodiscard]] bool has_alternative() const { return addresses_.size() > 1; }
  /// Requires: the queue is not empty. So do Drop and Postpone.
  [[nodiscard]] const std::string& current() const { return addresses_.front(); }

  /// Gives up the current address, which has refused the connection.
  void Drop();
  /// Moves the current address to the end. It has not responded yet, but it may only be slow.
  void Postpone();

 private:
  std::vector<std::string> addresses_;
};

}  // namespace sluice::dispatch
