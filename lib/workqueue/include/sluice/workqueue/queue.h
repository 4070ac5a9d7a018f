// SPDX-License-Identifier: Apache-2.0
#pragma once

// A priority queue of keys whose only database is an object store. A key tells what to look at; it
// has no payload. Producers queue keys, dispatchers (sluice/workqueue/dispatcher.h) run them.
//
// An accepted key runs at least once after it was accepted. Runs of one key do not overlap while
// the clocks of all processes agree and a run ends when it is told so. A key may run more than
// once. A key that is queued again while it waits stays one key; while it runs, it runs once more.
//
// Threading: any thread; calls block. Ownership: the environment must outlive the queue, and the
// queue its claims. Failure: those of ObjectStore; INVALID_ARGUMENT for bad keys and options.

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
  std::vector<Object> queued;  // the first that may run, in the order in which they will
  std::vector<Object> dead_letters;
};

struct KeyInfo {
  KeyState state = KeyState::kQueued;
  Object object;
};

class WorkQueue {
 public:
  /// The clock, the random source and `pause` default to the system's.
  struct Environment {
    ObjectStore* store;
    const env::Clock* clock = nullptr;  // measures the intervals between lease refreshes
    env::Random* random = nullptr;      // not shared with other objects, unless it is thread-safe
    Metrics* metrics;
    /// Blocks the calling thread for the backoff before a retry.
    std::function<void(Duration)> pause = {};
    /// How many leases are refreshed at the same time. 0: only by RefreshLeases.
    int refresh_threads = 2;
  };

  /// Errors: INVALID_ARGUMENT for a lease below kLeaseMin, or a warning threshold without a
  /// callback.
  static StatusOr<std::unique_ptr<WorkQueue>> Make(const Environment& environment,
                                                   const QueueOptions& options);
  ~WorkQueue();

  [[nodiscard]] Status Enqueue(const std::string& key, const EnqueueOptions& options = {});
  /// A result for each key. Keys that are new wait in this order, in a bucket approximately.
  [[nodiscard]] std::vector<Status> EnqueueAll(std::span<const NewKey> keys);

  /// EnqueueAll for Outcome::next_keys. A worker may be written for the Go queue, so these keys
  /// need only pass ValidateStoredKey and not be empty.
  [[nodiscard]] std::vector<Status> EnqueueNextKeys(std::span<const NewKey> keys);

  /// Writes the buffered hints. The destructor does so, too.
  void FlushHints();

  /// In progress wins over queued, and queued over dead-lettered. Errors: NOT_FOUND.
  [[nodiscard]] StatusOr<KeyInfo> Get(const std::string& key);

  /// The number of queued keys, delayed ones included, but at most `limit`, which must be positive.
  /// A result equal to `limit` means at least as many. One request for each 1000 keys.
  [[nodiscard]] StatusOr<std::size_t> QueuedDepth(std::size_t limit);

  /// Lists all objects, with the first `queued_max` queued keys, and sets the gauges. The cost
  /// grows with the queue: dispatchers do not use it.
  [[nodiscard]] StatusOr<Listing> Enumerate(std::size_t queued_max);

  /// Claims a key as it was listed. If another process was faster: NOT_FOUND when it is not queued
  /// any more, ALREADY_EXISTS when it runs, FAILED_PRECONDITION when its object has changed.
  [[nodiscard]] StatusOr<Claim> Start(const Object& queued);

  /// Whether the lease of an object in in-progress/ has certainly expired.
  [[nodiscard]] bool IsOrphaned(const Object& in_progress) const;
  /// Both take a listed key in progress from its owner, which ends its run at the next refresh.
  /// They change nothing if the owner has refreshed the lease or settled the run since it was
  /// listed.
  [[nodiscard]] StatusOr<Requeued> Requeue(const Object& in_progress);
  /// False if nothing changed.
  [[nodiscard]] StatusOr<bool> DeadLetter(const Object& in_progress);
  /// DeadLetter, and keeps the start of `reason` in the metadata (kFailureReason).
  [[nodiscard]] StatusOr<bool> DeadLetterWith(const Object& in_progress, std::string_view reason);

  /// Queues a dead-lettered key with its priority. The dead letter stays until the key succeeds.
  /// False if the key is queued or runs. Errors: NOT_FOUND.
  [[nodiscard]] StatusOr<bool> Revive(const std::string& key);

  /// What Delete does with a key whose lease has not expired.
  enum class IfLeased : std::uint8_t {
    kFail,    // FAILED_PRECONDITION
    kDelete,  // its owner ends the run at the next refresh, and does not put the key back
  };
  /// Durably removes a key in all its states. After an error or a crash, some may remain; call it
  /// again. Errors: NOT_FOUND; ABORTED if the key keeps coming back.
  [[nodiscard]] Status Delete(const std::string& key, IfLeased if_leased = IfLeased::kFail);

  /// Sends the refreshes that are due, and returns the time until the next.
  Duration RefreshLeases();

  /// How long the oldest call in flight has been waiting for the store. Zero if there is none.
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

/// Whether Start failed because another process was faster.
[[nodiscard]] inline bool IsLostClaim(const Status& status) {
  return absl::IsNotFound(status) || absl::IsAlreadyExists(status) ||
         absl::IsFailedPrecondition(status);
}

}  // namespace sluice::workqueue
