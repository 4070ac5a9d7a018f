// SPDX-License-Identifier: Apache-2.0
#include "claiming.h"

#include "lease_keeper.h"
#include "settlement.h"
#include "sluice/workqueue/key.h"
#include "transitions.h"

namespace sluice::workqueue {
namespace {

/// Finds out why the copy's conditions do not hold.
Status ReasonOfLoss(Context& context, const Object& queued) {
  const StatusOr<Object> current = context.store.Get(queued.name);
  if (!current.ok()) return current.status();
  if (current->version == queued.version) {
    return AlreadyExists("{} is already in progress", KeyOf(queued.name));
  }
  return FailedPrecondition("{} was changed", queued.name);
}

/// After a copy without a reply: the object if the copy happened, otherwise `error`.
StatusOr<Object> FindClaim(Context& context, const CopyRequest& copy, const Status& error) {
  StatusOr<Object> found = context.store.Get(copy.destination);
  if (!found.ok()) return error;
  const std::string id(kClaimId);
  const auto claim = found->metadata.find(id);
  if (claim == found->metadata.end() || claim->second != copy.metadata.at(id)) return error;
  return found;
}

/// Deletes the queued object, which the run now covers, with the requests that were merged into it
/// before the run begins. If it cannot be deleted, the key runs once more.
void DeleteQueued(Context& context, const Object& queued, Object* claimed) {
  const Status deleted = DeleteWithRetries(context, queued.name, queued.version);
  if (!absl::IsFailedPrecondition(deleted)) return;
  // If this process was stopped for longer than its lease, the object belongs to a later run.
  const StatusOr<Object> held = context.store.Get(claimed->name);
  if (!held.ok() || held->version.generation != claimed->version.generation) return;
  const StatusOr<Object> current = context.store.Get(queued.name);
  if (!current.ok()) return;
  // A request for a later time is not covered by a run now.
  if (NotBeforeOf(current->metadata) > context.store.Now()) return;
  if (PriorityOf(current->metadata) > PriorityOf(claimed->metadata)) {
    claimed->metadata[std::string(kPriority)] = FormatPriority(PriorityOf(current->metadata));
  }
  IgnoreError(DeleteWithRetries(context, queued.name, current->version), "it runs once more");
}

}  // namespace

StatusOr<Object> ClaimKey(Context& context, const Object& queued) {
  const CopyRequest copy = {.source = queued.name,
                            .source_version = queued.version,
                            .destination = ObjectName(KeyState::kInProgress, KeyOf(queued.name)),
                            .metadata = MetadataForClaim(
                                queued.metadata, {.lease_expiration = LeaseExpiry(
                                                      context.store.Now(), context.options.lease),
                                                  .owner = context.options.identity,
                                                  .id = context.NewClaimId()})};
  StatusOr<Object> claimed = context.store.Copy(copy);
  if (IsAmbiguous(claimed.status())) claimed = FindClaim(context, copy, claimed.status());
  if (absl::IsFailedPrecondition(claimed.status())) return ReasonOfLoss(context, queued);
  if (claimed.ok()) DeleteQueued(context, queued, &*claimed);
  return claimed;
}

}  // namespace sluice::workqueue
