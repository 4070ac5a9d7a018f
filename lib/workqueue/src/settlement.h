// SPDX-License-Identifier: Apache-2.0
#pragma once

// Ends the run of a key: moves its object out of in-progress/, or deletes it.
//
// Each step names the version of the object that the caller knows. If another process has taken the
// key since, nothing changes. After a crash between two steps, the key has an object in two states;
// it runs once more, and none is lost.
//
// Threading: any thread; blocks. Failure: errors of the store; the key then stays in progress, and
// another process takes it when its lease has expired. Retrying an operation is safe.

#include "context.h"
#include "sluice/workqueue/requeued.h"

namespace sluice::workqueue {

/// An object in in-progress/ and the condition for changing it. Its owner pins the generation,
/// since a refresh whose reply was lost changes the metageneration. Others pin both, so that they
/// take nothing from an owner that is alive.
struct HeldKey {
  const Object& object;
  ObjectVersion pin;
};

enum class Settled : std::uint8_t { kDone, kLost };

[[nodiscard]] StatusOr<Requeued> MoveToQueued(Context& context, const HeldKey& held,
                                              const Metadata& metadata);
/// Replaces an older dead letter.
[[nodiscard]] StatusOr<Settled> MoveToDeadLetters(Context& context, const HeldKey& held,
                                                  const Metadata& metadata);
[[nodiscard]] StatusOr<Settled> Delete(Context& context, const HeldKey& held);

/// Deletes an object. Retries with backoff after conflicts and rate limits, and on a full disk.
[[nodiscard]] Status DeleteWithRetries(Context& context, const std::string& name,
                                       ObjectVersion version);

}  // namespace sluice::workqueue
