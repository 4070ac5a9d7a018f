// SPDX-License-Identifier: Apache-2.0
#include "settlement.h"

#include "enqueue.h"
#include "env/backoff.h"
#include "sluice/workqueue/key.h"

namespace sluice::workqueue {
namespace {

constexpr env::BackoffPolicy kDeleteBackoff{.initial = absl::Milliseconds(500),
                                            .max = absl::Seconds(30),
                                            .multiplier = 2,
                                            .jitter = {1, 2}};
// On a full disk, a deletion needs room in the folder's log, which a reader can occupy briefly.
constexpr int kFullStoreRetriesMax = 3;

std::string NameIn(KeyState state, const HeldKey& held) {
  return ObjectName(state, KeyOf(held.object.name));
}

/// Whether the held object is still the one that the caller knows.
StatusOr<bool> IsStillHeld(Context& context, const HeldKey& held) {
  const StatusOr<Object> current = context.store.Get(held.object.name);
  if (absl::IsNotFound(current.status())) return false;
  if (!current.ok()) return current.status();
  return Matches(current->version, held.pin);
}

/// Makes sure that the key is queued, and returns its object. None if another process has the key.
StatusOr<std::optional<Object>> CopyOrMerge(Context& context, const HeldKey& held,
                                            const Metadata& metadata) {
  const std::string queued = NameIn(KeyState::kQueued, held);
  Status copied;
  for (int retries = 0; retries < kConflictAttemptsMax; ++retries) {
    StatusOr<Object> object = context.store.Copy({.source = held.object.name,
                                                  .source_version = held.pin,
                                                  .destination = queued,
                                                  .metadata = metadata});
    if (object.ok()) return *std::move(object);
    copied = object.status();
    if (absl::IsNotFound(copied)) return std::nullopt;
    if (IsBusy(copied)) {
      context.BackOffAfterConflict(retries);
      continue;
    }
    if (!absl::IsFailedPrecondition(copied)) return copied;
    if (held.pin.metageneration != 0) {  // or its owner has refreshed the lease
      SLUICE_ASSIGN_OR_RETURN(const bool is_held, IsStillHeld(context, held));
      if (!is_held) return std::nullopt;
    }
    auto merged = MergeIntoQueued(context, queued, metadata, MergeSource::kRequeue);
    if (!merged.ok() || *merged) return merged;
  }
  return RetriesExhausted(queued, copied);
}

}  // namespace

StatusOr<Requeued> MoveToQueued(Context& context, const HeldKey& held, const Metadata& metadata) {
  Requeued result;
  SLUICE_ASSIGN_OR_RETURN(result.queued, CopyOrMerge(context, held, metadata));
  if (!result.queued) return result;
  // If the key is lost now, the queued object stays: another request may rely on it.
  SLUICE_ASSIGN_OR_RETURN(const Settled deleted, Delete(context, held));
  result.is_done = deleted == Settled::kDone;
  return result;
}

StatusOr<Settled> MoveToDeadLetters(Context& context, const HeldKey& held,
                                    const Metadata& metadata) {
  Status copied = context.store
                      .Copy({.source = held.object.name,
                             .source_version = held.pin,
                             .destination = NameIn(KeyState::kDeadLetter, held),
                             .must_be_new = false,
                             .metadata = metadata})
                      .status();
  if (IsLost(copied)) return Settled::kLost;
  if (!copied.ok()) return copied;
  return Delete(context, held);
}

StatusOr<Settled> Delete(Context& context, const HeldKey& held) {
  Status deleted = DeleteWithRetries(context, held.object.name, held.pin);
  if (IsLost(deleted)) return Settled::kLost;
  if (!deleted.ok()) return deleted;
  return Settled::kDone;
}

Status DeleteWithRetries(Context& context, const std::string& name, ObjectVersion version) {
  for (int failures = 1;; ++failures) {
    Status deleted = context.store.Delete(name, version);
    const bool is_retried = IsStoreFull(deleted)
                                ? failures <= kFullStoreRetriesMax
                                : IsBusy(deleted) && failures <= kConflictAttemptsMax;
    if (!is_retried) return deleted;
    context.wait(kDeleteBackoff.Delay(failures, context.random));
  }
}

}  // namespace sluice::workqueue
