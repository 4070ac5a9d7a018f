// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/queue.h"

#include <algorithm>
#include <utility>

#include "census.h"
#include "claiming.h"
#include "context.h"
#include "deletion.h"
#include "enqueue.h"
#include "held_lease.h"
#include "hints.h"
#include "lease_keeper.h"
#include "listing.h"
#include "settlement.h"
#include "shortlist.h"
#include "system_defaults.h"
#include "transitions.h"
#include "watched_store.h"

namespace sluice::workqueue {
namespace {

/// The clocks of two processes may differ by this much before a live key is taken from its owner.
Duration GraceOf(Duration lease) { return std::min(absl::Seconds(30), lease / 10); }

/// Reports how long the key waited since it was queued, and since it could run. Returns the latter.
Duration ObserveWait(Context& context, const Object& queued) {
  const Time now = context.store.Now();
  const Metrics::Labels labels = {{"priority_class", PriorityClass(PriorityOf(queued.metadata))}};
  const Time begin = LastAttemptedOf(queued.metadata).value_or(queued.created);
  const Time scheduled = std::max(begin, NotBeforeOf(queued.metadata));
  context.metrics.Observe("workqueue_wait_latency_seconds", now - begin, labels);
  context.metrics.Observe("workqueue_wait_latency_from_scheduled_seconds", now - scheduled, labels);
  return now - scheduled;
}

void WarnOfLongWait(const QueueOptions& options, std::string_view key, Duration wait) {
  const Duration threshold = options.scheduled_wait_warning_threshold;
  if (threshold <= absl::ZeroDuration() || wait < threshold) return;
  options.on_scheduled_wait_warning({.wait = wait,
                                     .threshold = threshold,
                                     .tenant = options.tenant_of ? options.tenant_of(key) : ""});
}

/// The key must fit the longest prefix, or it could never be claimed.
Status ValidateRunnableKey(std::string_view key) {
  return ValidateStoredKey(KeyState::kInProgress, key);
}

Status ValidateNextKey(std::string_view key) {
  return key.empty() ? ValidateKey(key) : ValidateRunnableKey(key);
}

/// The Go queue can store the empty key, but one that is not there is more likely a caller's
/// mistake.
Status MissingKey(const std::string& key) {
  return key.empty() ? ValidateKey(key) : NotFound("key \"{}\" is not in the queue", key);
}

HeldKey Observed(const Object& in_progress) {
  return {.object = in_progress, .pin = in_progress.version};
}

/// The first `count` keys of the shortlist, in the order in which they would run.
std::vector<Object> TakeFirst(Shortlist& best, Shortlist::Counts live, std::size_t count,
                              Time now) {
  std::vector<Object> first;
  while (first.size() < count) {
    std::optional<Object> next = best.Take(live, now);
    if (!next) break;
    ++live[best.TenantOfName(next->name)];
    first.push_back(*std::move(next));
  }
  return first;
}

}  // namespace

StatusOr<std::unique_ptr<WorkQueue>> WorkQueue::Make(const Environment& environment,
                                                     const QueueOptions& options) {
  if (options.lease < kLeaseMin) {
    return InvalidArgument("the lease is {}; the minimum is {}",
                           absl::FormatDuration(options.lease), absl::FormatDuration(kLeaseMin));
  }
  if (options.scheduled_wait_warning_threshold > absl::ZeroDuration() &&
      !options.on_scheduled_wait_warning) {
    return InvalidArgument("scheduled_wait_warning_threshold requires on_scheduled_wait_warning");
  }
  return std::unique_ptr<WorkQueue>(new WorkQueue(environment, options));
}

WorkQueue::WorkQueue(const Environment& environment, const QueueOptions& options)
    : store_(std::make_unique<WatchedStore>(environment.store, &ClockOrSystem(environment.clock))),
      context_(new Context{.store = *store_,
                           .clock = ClockOrSystem(environment.clock),
                           .options = options,
                           .metrics = *environment.metrics,
                           .wait = SleepOrSystem(environment.pause),
                           .random = LockedRandom(environment.random)}),
      hints_(std::make_unique<HintWriter>(context_.get())),
      leases_(std::make_unique<LeaseKeeper>(context_.get(), environment.refresh_threads)) {}

WorkQueue::~WorkQueue() { FlushHints(); }

void WorkQueue::FlushHints() { hints_->Flush(); }

const QueueOptions& WorkQueue::options() const { return context_->options; }

Status WorkQueue::Enqueue(const std::string& key, const EnqueueOptions& options) {
  const NewKey one{.key = key, .options = options};
  return EnqueueAll({&one, 1}).front();
}

std::vector<Status> WorkQueue::EnqueueAll(std::span<const NewKey> keys) {
  return EnqueueWithHints(keys, &ValidateKey);
}

std::vector<Status> WorkQueue::EnqueueNextKeys(std::span<const NewKey> keys) {
  return EnqueueWithHints(keys, &ValidateNextKey);
}

std::vector<Status> WorkQueue::EnqueueWithHints(std::span<const NewKey> keys,
                                                KeyValidator validate) {
  std::vector<Status> results = EnqueueKeys(*context_, keys, validate);
  if (context_->options.leaves_hints) hints_->Add(keys, results);
  return results;
}

StatusOr<KeyInfo> WorkQueue::Get(const std::string& key) {
  SLUICE_RETURN_IF_ERROR(ValidateStoredKey(KeyState::kQueued, key));
  for (const KeyState state : {KeyState::kInProgress, KeyState::kQueued, KeyState::kDeadLetter}) {
    if (!ValidateStoredKey(state, key).ok()) continue;  // too long for this prefix
    StatusOr<Object> object = context_->store.Get(ObjectName(state, key));
    if (object.ok()) return KeyInfo{.state = state, .object = *std::move(object)};
    if (!absl::IsNotFound(object.status())) return object.status();
  }
  return MissingKey(key);
}

StatusOr<std::size_t> WorkQueue::QueuedDepth(std::size_t limit) {
  Metrics& metrics = context_->metrics;
  if (limit < 1) {
    metrics.Add("workqueue_queued_depth_errors_total");
    return InvalidArgument("limit must be at least 1, got {}", limit);
  }
  const Duration begin = context_->Elapsed();
  std::size_t depth = 0;
  ListRequest request = {.prefix = std::string(PrefixOf(KeyState::kQueued)),
                         .has_names_only = true};
  Status status;
  for (bool has_more = true; has_more && depth < limit;) {
    request.limit = std::min(limit - depth, kPageMax);
    const StatusOr<ListPage> page = context_->store.List(request);
    status = page.status();
    if (!status.ok()) break;
    depth += page->objects.size();
    has_more = page->has_more;
    if (has_more) request.after = page->objects.back().name;
  }
  metrics.Observe("workqueue_queued_depth_latency_seconds", context_->Elapsed() - begin);
  if (status.ok()) return depth;
  metrics.Add("workqueue_queued_depth_errors_total");
  return status;
}

StatusOr<Listing> WorkQueue::Enumerate(std::size_t queued_max) {
  const Duration begin = context_->Elapsed();
  const Time now = context_->store.Now();
  Listing listing;
  Shortlist best(queued_max, context_->options.tenant_of);
  Shortlist::Counts live;
  QueuedCensus queued;
  InProgressCensus in_progress;
  ObjectStore& store = context_->store;
  Status status = ForEachObject(store, PrefixOf(KeyState::kInProgress), [&](Object held) {
    in_progress.Count(*context_, held, IsOrphaned(held), now);
    ++live[best.TenantOfName(held.name)];
    listing.in_progress.push_back(std::move(held));
  });
  if (status.ok()) {
    status = ForEachObject(store, PrefixOf(KeyState::kQueued), [&](Object object) {
      queued.Count(*context_, object, now);
      if (NotBeforeOf(object.metadata) <= now) best.Offer(std::move(object), now);
    });
  }
  if (status.ok()) {
    status = ForEachObject(store, PrefixOf(KeyState::kDeadLetter),
                           [&](Object dead) { listing.dead_letters.push_back(std::move(dead)); });
  }
  context_->metrics.Observe("workqueue_enumerate_latency_seconds", context_->Elapsed() - begin);
  SLUICE_RETURN_IF_ERROR(status);
  queued.Publish(*context_);
  in_progress.Publish(*context_);
  context_->metrics.Set("workqueue_dead_lettered_keys",
                        static_cast<double>(listing.dead_letters.size()));
  listing.queued = TakeFirst(best, std::move(live), queued_max, now);
  return listing;
}

StatusOr<Claim> WorkQueue::Start(const Object& queued) {
  const Duration scheduled_wait = ObserveWait(*context_, queued);
  const Duration begin = context_->Elapsed();
  StatusOr<Object> claimed = ClaimKey(*context_, queued);
  if (IsLostClaim(claimed.status())) context_->metrics.Add("workqueue_lost_start_races_total");
  if (!claimed.ok()) return claimed.status();
  auto lease = leases_->Keep(*claimed, begin);
  WarnOfLongWait(context_->options, KeyOf(queued.name), scheduled_wait);
  return Claim(std::unique_ptr<HeldLease>(new HeldLease{.context = *context_,
                                                        .keeper = *leases_,
                                                        .object = *std::move(claimed),
                                                        .lease = std::move(lease)}));
}

bool WorkQueue::IsOrphaned(const Object& in_progress) const {
  const std::optional<Time> lease = LeaseOf(in_progress.metadata);
  return !lease || context_->store.Now() > *lease + GraceOf(context_->options.lease);
}

StatusOr<Requeued> WorkQueue::Requeue(const Object& in_progress) {
  if (IsOrphaned(in_progress)) context_->metrics.Add("workqueue_expired_leases_total");
  const Metadata metadata =
      MetadataForRequeue(in_progress.metadata, {}, context_->options, context_->store.Now());
  return MoveToQueued(*context_, Observed(in_progress), metadata);
}

StatusOr<bool> WorkQueue::DeadLetter(const Object& in_progress) {
  return DeadLetterWith(in_progress, "");
}

StatusOr<bool> WorkQueue::DeadLetterWith(const Object& in_progress, std::string_view reason) {
  if (IsOrphaned(in_progress)) context_->metrics.Add("workqueue_expired_leases_total");
  const Metadata metadata =
      MetadataForDeadLetter(in_progress.metadata, context_->store.Now(), reason);
  SLUICE_ASSIGN_OR_RETURN(const Settled settled,
                          MoveToDeadLetters(*context_, Observed(in_progress), metadata));
  return settled == Settled::kDone;
}

StatusOr<bool> WorkQueue::Revive(const std::string& key) {
  SLUICE_RETURN_IF_ERROR(ValidateRunnableKey(key));
  const StatusOr<Object> dead = context_->store.Get(ObjectName(KeyState::kDeadLetter, key));
  if (key.empty() && absl::IsNotFound(dead.status())) return MissingKey(key);
  SLUICE_RETURN_IF_ERROR(dead.status());
  SLUICE_ASSIGN_OR_RETURN(const KeyInfo info, Get(key));
  if (info.state != KeyState::kDeadLetter) return false;
  const NewKey revived{.key = key, .options = {.priority = PriorityOf(dead->metadata)}};
  const std::vector<Status> results = EnqueueWithHints({&revived, 1}, &ValidateRunnableKey);
  SLUICE_RETURN_IF_ERROR(results.front());
  return true;
}

Status WorkQueue::Delete(const std::string& key, IfLeased if_leased) {
  SLUICE_RETURN_IF_ERROR(ValidateStoredKey(KeyState::kQueued, key));
  const auto may_take = [&](const Object& held) {
    return if_leased == IfLeased::kDelete || IsOrphaned(held);
  };
  SLUICE_ASSIGN_OR_RETURN(const bool is_deleted, DeleteKey(*context_, key, may_take));
  return is_deleted ? context_->store.MakeDurable() : MissingKey(key);
}

Duration WorkQueue::RefreshLeases() { return leases_->RefreshDue(); }

Duration WorkQueue::LongestStoreWait() const { return store_->LongestWait(); }

}  // namespace sluice::workqueue
