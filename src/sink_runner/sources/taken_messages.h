// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messages of a subscription that this run or an earlier one has received and that may still be
// redelivered, because they are not acknowledged or the acknowledgement is not confirmed. A
// checkpoint contains them (docs/format/checkpoint.md).
//
// Threading: one thread.

#include <compare>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink_runner {

/// Identifies a message. The id alone is not enough, since a new topic of the same name may reuse
/// ids.
struct MessageKey {
  std::string id;
  std::int64_t published_micros = 0;
  friend auto operator<=>(const MessageKey&, const MessageKey&) = default;
};

/// The set of these messages, to recognize redeliveries.
class TakenMessages {
 public:
  /// No subscription retains a message for more than 31 days.
  static constexpr Duration kMessageRetentionMax = absl::Hours(24 * 32);

  /// Errors: DATA_LOSS.
  static StatusOr<TakenMessages> Decode(std::string_view bytes);
  /// Removes the messages that can no longer be redelivered, and serializes the rest.
  std::string Encode(Time now);

  /// False if the message is already in the set.
  bool Add(const MessageKey& key) { return keys_.insert(key).second; }
  void Remove(const MessageKey& key) { keys_.erase(key); }
  [[nodiscard]] std::size_t size() const { return keys_.size(); }

 private:
  std::set<MessageKey> keys_;
};

}  // namespace sluice::sink_runner
