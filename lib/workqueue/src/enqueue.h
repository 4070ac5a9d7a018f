// SPDX-License-Identifier: Apache-2.0
#pragma once

// Queues keys: a new object, or a merge into the one that the key has.
//
// Threading: any thread; blocks. Failure: INVALID_ARGUMENT; ABORTED when every attempt conflicted
// with other calls; errors of the store. After UNAVAILABLE the key may be queued; a retry is safe.

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "context.h"
#include "sluice/workqueue/options.h"
#include "transitions.h"

namespace sluice::workqueue {

using KeyValidator = Status (*)(std::string_view key);

/// A result for each key, in order. New keys are queued in this order.
[[nodiscard]] std::vector<Status> EnqueueKeys(Context& context, std::span<const NewKey> keys,
                                              KeyValidator validate);

/// Merges `incoming` into the queued object `name`. Returns the result, or none if there is no such
/// object.
[[nodiscard]] StatusOr<std::optional<Object>> MergeIntoQueued(Context& context,
                                                              const std::string& name,
                                                              const Metadata& incoming,
                                                              MergeSource source);

}  // namespace sluice::workqueue
