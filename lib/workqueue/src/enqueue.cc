// SPDX-License-Identifier: Apache-2.0
#include "enqueue.h"

#include "env/in_parallel.h"
#include "sluice/workqueue/key.h"

namespace sluice::workqueue {
namespace {

Status ValidateNewKey(const NewKey& key, KeyValidator validate) {
  SLUICE_RETURN_IF_ERROR(validate(key.key));
  if (key.options.is_floor && !key.options.not_before) {
    return InvalidArgument("key {}: is_floor requires not_before", key.key);
  }
  return absl::OkStatus();
}

/// Continues an enqueue whose first attempt to create the object ended with `created`.
Status Finish(Context& context, const NewObject& object, Status created) {
  bool is_counted = false;
  for (int retries = 0; retries < kConflictAttemptsMax; ++retries) {
    if (retries > 0) created = context.store.Create(object.name, object.metadata).status();
    if (absl::IsAlreadyExists(created)) {
      if (!std::exchange(is_counted, true)) context.metrics.Add("workqueue_deduped_keys");
      const auto merged =
          MergeIntoQueued(context, object.name, object.metadata, MergeSource::kEnqueue);
      if (!merged.ok()) return merged.status();
      if (*merged) return absl::OkStatus();
      continue;  // a dispatcher took it; this request needs a run after that one
    }
    if (!IsBusy(created)) return created;
    context.BackOffAfterConflict(retries);
  }
  return RetriesExhausted(object.name, created);
}

}  // namespace

std::vector<Status> EnqueueKeys(Context& context, std::span<const NewKey> keys,
                                KeyValidator validate) {
  std::vector<Status> results;
  std::vector<NewObject> objects;
  std::vector<std::size_t> places;  // of the objects' keys
  for (const NewKey& key : keys) {
    results.push_back(ValidateNewKey(key, validate));
    if (!results.back().ok()) continue;
    context.metrics.Add("workqueue_added_keys");
    objects.push_back({ObjectName(KeyState::kQueued, key.key), MetadataForNewKey(key.options)});
    places.push_back(results.size() - 1);
  }
  const std::vector<StatusOr<Object>> created = context.store.CreateAll(objects);
  std::vector<std::size_t> unfinished;
  for (std::size_t i = 0; i < created.size(); ++i) {
    if (!created[i].ok()) unfinished.push_back(i);
  }
  env::InParallel(unfinished.size(), context.store.calls_max(), [&](std::size_t n) {
    const std::size_t i = unfinished[n];
    results[places[i]] = Finish(context, objects[i], created[i].status());
  });
  return results;
}

StatusOr<std::optional<Object>> MergeIntoQueued(Context& context, const std::string& name,
                                                const Metadata& incoming, MergeSource source) {
  Status status;
  for (int retries = 0; retries < kConflictAttemptsMax; ++retries) {
    StatusOr<Object> object = context.store.Get(name);
    if (object.ok()) {
      const MetadataChange change =
          Merge(object->metadata, incoming, source, context.options, context.store.Now());
      if (change.empty()) return *std::move(object);
      object = context.store.Patch(name, object->version, change);
      if (object.ok()) return *std::move(object);
    }
    status = object.status();
    if (absl::IsNotFound(status)) return std::nullopt;
    if (!absl::IsFailedPrecondition(status) && !IsBusy(status)) return status;
    context.BackOffAfterConflict(retries);
  }
  return RetriesExhausted(name, status);
}

}  // namespace sluice::workqueue
