// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

namespace sluice::core {

/// The IAM policy of a resource of the messaging API. It is stored and returned, but not enforced.
struct MessagePolicy {
  std::string bytes;           // encoded by src/front; empty if no policy was ever set
  std::uint64_t revision = 0;  // the number of times that the policy was set
  friend bool operator==(const MessagePolicy&, const MessagePolicy&) = default;
};

}  // namespace sluice::core
