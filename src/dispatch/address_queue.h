// SPDX-License-Identifier: Apache-2.0
#pragma once

// The addresses of a host that one request has yet to try, in order.
//
// Threading: a queue is used by one thread.

#include <string>
#include <string_view>
#include <vector>

namespace sluice::dispatch {

class AddressQueue {
 public:
  AddressQueue() = default;
  /// Orders the addresses so that IPv4 and IPv6 alternate, because a network problem often affects
  /// all addresses of one family. The queue begins with `first` if the host has that address.
  AddressQueue(const std::vector<std::string>& addresses, std::string_view first);

  [[nodiscard]] bool empty() const { return addresses_.empty(); }
  [[nodiscard]] bool has_alternative() const { return addresses_.size() > 1; }
  /// Requires: the queue is not empty. Drop and Postpone have the same precondition.
  [[nodiscard]] const std::string& current() const { return addresses_.front(); }

  /// Removes the current address, because connecting to it has failed.
  void Drop();
  /// Moves the current address to the end. This is for an address that has not responded yet, and
  /// may only be slow.
  void Postpone();

 private:
  std::vector<std::string> addresses_;
};

}  // namespace sluice::dispatch
