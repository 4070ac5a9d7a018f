// SPDX-License-Identifier: Apache-2.0
#pragma once

// A priority queue of keys that needs no server: its only database is an object store, such as a
// folder or a bucket. A key is a string that names something to work on, and has no payload.
// Producers queue keys, and dispatchers take the keys and run a handler for each (see
// dispatcher.h).
//
// A key runs at least once after it was accepted, and may run more than once. Queueing a key that
// is already waiting does not add a second entry. Queueing a key that is running makes it run once
// more. Runs of the same key do not overlap, provided that the clocks of all processes agree and
// that handlers return when they are told to stop.
//
// Threading: any thread may call the queue. Calls block.
// Ownership: everything that the Environment points to must outlive the queue, and the queue must
// outlive each Claim that Start returns.
// Failure: calls return the errors of the store, which object_store.h lists, or INVALID_ARGUMENT
// for invalid keys and options.

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/env/clock.h"
#include "sluice/env/random.h"
#include "sluice/workqueue/claim.h"
#include "sluice/workqueue/key.h"
#include "sluice/workqueue/metrics.h"
#include "sluice/workqueue/object_store.h"
#include "sluice/workqueue/options.h"

namespace sluice::workqueue {

struct Context;
class HintWriter;
class LeaseKeeper;
class WatchedStore;

struct Listing {
  std::vector<Object> in_progress;
  std::vector<Object> queued;  // the first keys that are due, in the order in which they will run
  std::vector<Object> dead_letters;
};

struct KeyInfo {
  KeyState state = KeyState::kQueued;
  Object object;
};

class WorkQueue {
 public:
  /// What the queue depends on. `store` and `metrics` are required. If `clock`, `random` or `pause`
  /// is not set, the system's clock, random source or sleep is used.
  struct Environment {
    ObjectStore* store;
    const env::Clock* clock = nullptr;  // measures the intervals between lease refreshes
    env::Random* random = nullptr;      // must be thread-safe if other objects use it too
    Metrics* metrics;
    /// Blocks the calling thread for the backoff before a retry.
    std::function<void(Duration)> pause = {};
    /// The number of threads that refresh leases. With 0, leases are refreshed only when you call
    /// RefreshLeases.
    int refresh_threads = 2;
  };

  /// Errors: INVALID_ARGUMENT if the lease is shorter than kLeaseMin, or if
  /// `scheduled_wait_warning_threshold` is set without its callback.
  static StatusOr<std::unique_ptr<WorkQueue>> Make(const Environment& environment,
                                                   const QueueOptions& options);
  ~WorkQueue();

  [[nodiscard]] Status Enqueue(const std::string& key, const EnqueueOptions& options = {});
  /// Queues several keys, and returns a result for each. The newly queued keys wait in the given
  /// order. In a bucket, that order is only approximate.
  [[nodiscard]] std::vector<Status> EnqueueAll(std::span<const NewKey> keys);

  /// Works like EnqueueAll, but for the follow-up keys that a handler returns in
  /// Outcome::next_keys. These keys only need to be non-empty and to pass ValidateStoredKey. The
  /// check is more lenient because the handler may have been written for Chainguard's Go work
  /// queue, which accepts more keys than ValidateKey does.
  [[nodiscard]] std::vector<Status> EnqueueNextKeys(std::span<const NewKey> keys);

  /// Writes any buffered hints to the store. A hint tells dispatchers about a key with a positive
  /// priority (see QueueOptions::leaves_hints). The destructor also does this.
  void FlushHints();

  /// Looks up a key. If the key is in several states at once, the result is the first of these: in
  /// progress, queued, dead letter.
  /// Errors: NOT_FOUND.
  [[nodiscard]] StatusOr<KeyInfo> Get(const std::string& key);

  /// Counts the queued keys, including delayed keys, and stops at `limit`, which must be positive.
  /// A result equal to `limit` means that there may be more. It takes one request for every 1000
  /// keys.
  [[nodiscard]] StatusOr<std::size_t> QueuedDepth(std::size_t limit);

  /// Lists all keys in progress, all dead letters, and the first `queued_max` keys that are due. It
  /// also updates the gauges in the metrics. This reads the whole queue, so its cost grows with the
  /// backlog; dispatchers do not use it.
  [[nodiscard]] StatusOr<Listing> Enumerate(std::size_t queued_max);

  /// Claims a key so that this process can run it. `queued` is the key's object from a listing.
  /// Errors: three codes mean that another process was faster, and IsLostClaim tests for them. They
  /// are NOT_FOUND if the key is no longer queued, ALREADY_EXISTS if it is running, and
  /// FAILED_PRECONDITION if its object has changed since the listing.
  [[nodiscard]] StatusOr<Claim> Start(const Object& queued);

  /// Returns whether the lease of a key in progress has expired, with a margin for differences
  /// between clocks.
  [[nodiscard]] bool IsOrphaned(const Object& in_progress) const;
  /// Takes a key in progress away from the process that runs it, and puts it back into the queue.
  /// That process stops its run at the next lease refresh. `in_progress` is the key's object from a
  /// listing. Nothing changes if the process has refreshed the lease or finished the run since
  /// then.
  [[nodiscard]] StatusOr<Requeued> Requeue(const Object& in_progress);
  /// Works like Requeue, but makes the key a dead letter. Returns false if nothing changed.
  [[nodiscard]] StatusOr<bool> DeadLetter(const Object& in_progress);
  /// Works like DeadLetter, and also stores the beginning of `reason` in the dead letter's
  /// metadata, under kFailureReason.
  [[nodiscard]] StatusOr<bool> DeadLetterWith(const Object& in_progress, std::string_view reason);

  /// Queues a dead letter's key again, with the priority that it had. The dead letter stays until
  /// the key succeeds. Returns false, and does nothing, if the key is already queued or running.
  /// Errors: NOT_FOUND if the key has no dead letter.
  [[nodiscard]] StatusOr<bool> Revive(const std::string& key);

  /// What Delete does with a key whose lease has not expired.
  enum class IfLeased : std::uint8_t {
    kFail,    // fail with FAILED_PRECONDITION
    kDelete,  // delete it; its process stops the run at the next refresh and does not requeue it
  };
  /// Durably removes a key in all its states. After an error or a crash, the key may remain in some
  /// of them, so call Delete again.
  /// Errors: NOT_FOUND; ABORTED if other processes keep bringing the key back.
  [[nodiscard]] Status Delete(const std::string& key, IfLeased if_leased = IfLeased::kFail);

  /// Refreshes the leases that are due for it, and returns the time until the next refresh is due.
  /// You need to call this only if Environment::refresh_threads is 0.
  Duration RefreshLeases();

  /// Returns how long the oldest call in flight has been waiting for the store, or zero if no call
  /// is in flight.
  [[nodiscard]] Duration LongestStoreWait() const;

  [[nodiscard]] const QueueOptions& options() const;
  [[nodiscard]] Context& context() { return *context_; }

 private:
  WorkQueue(const Environment& environment, const QueueOptions& options);

  std::vector<Status> EnqueueWithHints(std::span<const NewKey> keys,
                                       Status (*validate)(std::string_view key));

  const std::unique_ptr<WatchedStore> store_;
  const std::unique_ptr<Context> context_;
  const std::unique_ptr<HintWriter> hints_;
  const std::unique_ptr<LeaseKeeper> leases_;
};

/// Returns whether WorkQueue::Start failed because another process was faster.
[[nodiscard]] inline bool IsLostClaim(const Status& status) {
  return absl::IsNotFound(status) || absl::IsAlreadyExists(status) ||
         absl::IsFailedPrecondition(status);
}

}  // namespace sluice::workqueue
