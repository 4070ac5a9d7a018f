// SPDX-License-Identifier: Apache-2.0
#pragma once

// The start of the response to a failed attempt or push, for operators. No rule depends on it.
//
// Plain values; any thread.

#include <cstddef>
#include <memory>
#include <string>

namespace sluice::core {

/// All strings are bytes as the target sent them, bounded by the dispatcher: not always UTF-8.
struct KeptResponse {
  /// The target has a private address whose responses must not be exposed. The rest is empty.
  bool is_withheld = false;
  bool is_truncated = false;  // the body was longer
  std::string content_type;
  std::string location;
  std::string body;

  [[nodiscard]] std::size_t bytes() const {
    return content_type.size() + location.size() + body.size();
  }
  friend bool operator==(const KeptResponse&, const KeptResponse&) = default;
};

/// Null: there was no response, or none is kept.
using SharedResponse = std::shared_ptr<const KeptResponse>;

[[nodiscard]] inline bool AreEqual(const SharedResponse& a, const SharedResponse& b) {
  return a == b || (a != nullptr && b != nullptr && *a == *b);
}

}  // namespace sluice::core
