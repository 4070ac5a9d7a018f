// SPDX-License-Identifier: Apache-2.0
#pragma once

// Holds the beginning of the HTTP response to a failed attempt or push, so that operators can see
// what went wrong. The state machines base no decision on it.
//
// Threading: plain values that any thread may use.

#include <cstddef>
#include <memory>
#include <string>

namespace sluice::core {

/// The strings hold the bytes that the target sent, so they are not always valid UTF-8. The
/// dispatcher limits their length.
struct KeptResponse {
  /// True if the response must not be shown, because the target has a private address. All other
  /// fields are then empty.
  bool is_withheld = false;
  bool is_truncated = false;  // true if `body` is only the beginning of the body
  std::string content_type;
  std::string location;
  std::string body;

  [[nodiscard]] std::size_t bytes() const {
    return content_type.size() + location.size() + body.size();
  }
  friend bool operator==(const KeptResponse&, const KeptResponse&) = default;
};

/// The pointer is null if there was no response, or if the response was not kept.
using SharedResponse = std::shared_ptr<const KeptResponse>;

[[nodiscard]] inline bool AreEqual(const SharedResponse& a, const SharedResponse& b) {
  return a == b || (a != nullptr && b != nullptr && *a == *b);
}

}  // namespace sluice::core
