// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a key's metadata becomes when the key changes its state. Entries that this queue does not
// know are kept in each transition.
//
// Pure functions; any thread.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "sluice/workqueue/key_metadata.h"
#include "sluice/workqueue/options.h"

namespace sluice::workqueue {

[[nodiscard]] Metadata MetadataForNewKey(const EnqueueOptions& options);

struct ClaimDetails {
  Time lease_expiration;
  std::string owner;  // may be empty
  std::string id;
};
[[nodiscard]] Metadata MetadataForClaim(Metadata queued, const ClaimDetails& claim);

/// `now` becomes the time of the last attempt.
[[nodiscard]] Metadata MetadataForRequeue(Metadata held, const RequeueOptions& options,
                                          const QueueOptions& queue, Time now);
/// `reason` is escaped, and cut to kReasonBytesMax or to the room that the other entries leave.
[[nodiscard]] Metadata MetadataForDeadLetter(Metadata held, Time now, std::string_view reason);
inline constexpr std::size_t kReasonBytesMax = 500;

enum class MergeSource : std::uint8_t { kEnqueue, kRequeue };

/// The change of a queued key's metadata when the key is queued again; empty if nothing changes.
/// The larger priority wins. Without floors, the earlier time wins; between floors, the later; a
/// floor wins over any time without one. An enqueue that makes a delayed key run earlier resets its
/// attempts. A requeue always changes something.
[[nodiscard]] MetadataChange Merge(const Metadata& existing, const Metadata& incoming,
                                   MergeSource source, const QueueOptions& queue, Time now);

}  // namespace sluice::workqueue
