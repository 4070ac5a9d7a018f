// SPDX-License-Identifier: Apache-2.0
#pragma once

// Passes the messages of one subscription to its handler, with a limited number of concurrent
// calls. Messages wait in KeyQueues. While some are ready and a worker is free, a loop on the pool
// turns them into jobs and runs these one after another. The receiver extends the leases.
//
// A job passes through MakeJob, Start (middleware), Call (the handler), Complete (the settler) and
// FreeWorker; these are in runner_calls.cc. While the circuit breaker has paused, runner_pause.cc
// selects the message of each job.
//
// Threading: any thread. Ownership: shared with timers, which may fire late. It must outlive its
// receivers (Context::unfinished) and the pool.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "context.h"
#include "job.h"
#include "key_queues.h"
#include "middleware_chain.h"
#include "parked_messages.h"
#include "prefetch.h"
#include "settler.h"
#include "sluice/consumer/settings.h"
#include "sluice/env/circuit_breaker.h"
#include "sluice/env/mutex.h"
#include "stats.h"
#include "topology.h"

namespace sluice::consumer {

/// A handler with its settings, as it was declared.
struct Registration {
  std::string subscription;  // full name
  std::string reply_topic;   // full name, or empty
  std::unique_ptr<internal::AnyHandler> handler;
  HandlerSettings settings;  // the consumer's middleware comes before the handler's
};

class Runner final : public std::enable_shared_from_this<Runner>, private Settler::Owner {
 public:
  Runner(Context* context, Registration registration, DeadLetterPolicy policy);

  /// Starts receiving. No effect if it is receiving.
  void Open();
  /// Requests no more messages, and handles those that are held.
  void Drain();
  /// Starts no more calls and returns the waiting messages. Running calls can still settle theirs.
  void Stop();
  /// Returns the messages of running handlers, and asks the handlers to stop.
  void Abandon();

  /// As Receiver::StreamAge; zero while stopped.
  [[nodiscard]] Duration StreamAge();
  [[nodiscard]] const std::string& subscription() const { return registration_.subscription; }
  [[nodiscard]] const HandlerStats& stats() const { return stats_; }

 private:
  friend struct Job;
  using When = env::MonotonicTime;
  /// Messages to return after the lock is released.
  struct Returns {
    std::shared_ptr<Receiver> receiver = {};
    std::vector<Delivery> deliveries = {};
    void Send() const;
  };

  // Settler::Owner.
  void Release(Job& job) override;
  void Fail(Status error) override;
  bool Park(Job& job, std::size_t index) override;

  // Receiving and stopping.
  void OnChange();
  [[nodiscard]] Status Refill() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Follows each change of the waiting messages or the workers.
  void Schedule() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] FlowLimit WantedFlow() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Removes the deferred jobs that would resume at `from` or later.
  std::vector<Job*> TakeDeferred(When from) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] std::vector<std::shared_ptr<Job>> Jobs();
  [[nodiscard]] When Now() const { return context_.broker->timers().Now(); }

  // Workers.
  [[nodiscard]] std::size_t workers() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] std::size_t ReadyCalls() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void StartLoops() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void StartBatchTimer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Loop();
  /// Frees the worker of `finished`, unless that is null. Returns null if the loop should end.
  Job* NextJob(Job* finished, bool is_first);
  /// Returns null if the leases of all ready messages have expired, or a pause lets none start.
  Job* MakeJob(When now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Whether the message is still held. If not, it is returned to the service.
  bool MayStart(const Delivery& delivery) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Removes the next waiting message, which gets no job.
  void SkipNext() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Returns the job, to be destroyed after the lock is released.
  std::shared_ptr<Job> FreeWorker(Job& job, When now, Returns* behind)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // Pauses. These require a circuit breaker and a receiver.
  /// Updates `is_paused_`, and reviews the parked messages when that changes and from time to time.
  void WatchPause(When now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Releases the parked messages that must not wait any longer.
  void ReviewParked(When now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void StartPauseTimer(When now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Parks the retries at the front of `waiting_`. Returns whether a message may start, which is
  /// then at the front.
  bool AdmitNext(When now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool Admit(env::CircuitBreaker::Admission admission, When now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// From when a message that is parked now has blocked its ordering key for too long. Never, if it
  /// blocks none.
  [[nodiscard]] When OverdueAt(const pubsub::PubsubMessage& message, When now) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// `rank`: see ProbeRank.
  [[nodiscard]] bool MayProbe(int rank, When now) const;
  /// Has a message without content redelivered, so that it can be the next probe, if its rank is
  /// below `rank_limit`.
  void RecallForProbe(int rank_limit, When now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Parks the next waiting message. False if there is no room.
  bool ParkNext(When now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Parks a message behind the kept one of its key.
  void ParkBehind(Delivery delivery) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::vector<Delivery> Unpark(ParkedMessages::KeptIterator kept)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Moves the oldest kept message to the front of `waiting_`, unless enough messages are ready.
  void UnparkNext() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SuspendKeyOf(const Delivery& delivery) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // One job.
  void Start(Job& job);
  void Defer(Job& job, Duration delay);
  void Resume(Job* job);
  /// Returns the messages of a job whose handler has not been called.
  void Cancel(Job& job);
  void Call(Job& job);
  void Complete(Job& job);
  /// Reads the dead letter policy on the pool, and then calls `settle` with a hold on the job.
  void WithCurrentPolicy(Job& job, std::function<void()> settle);
  void TimeOut(Job& job);
  void OnExpiry();
  /// Asks the handler to stop if one of its leases has expired.
  void CheckLeases(Job& job);

  Context& context_;
  const Registration registration_;
  const HandlerSettings& settings_ = registration_.settings;
  const MiddlewareChain middleware_;
  HandlerStats stats_;
  Settler settler_;
  std::atomic<std::uint64_t> expiries_ = 0;  // calls of OnExpiry

  env::Mutex mutex_;
  std::shared_ptr<Receiver> receiver_ ABSL_GUARDED_BY(mutex_);  // null while stopped
  /// Includes earlier receivers whose messages are still being handled.
  std::vector<std::weak_ptr<Receiver>> opened_ ABSL_GUARDED_BY(mutex_);
  KeyQueues waiting_ ABSL_GUARDED_BY(mutex_);
  KeyOrder order_ ABSL_GUARDED_BY(mutex_) = KeyOrder::kNone;  // known after the first response
  bool is_exactly_once_ ABSL_GUARDED_BY(mutex_) = false;
  Prefetch prefetch_ ABSL_GUARDED_BY(mutex_);
  FlowLimit flow_ ABSL_GUARDED_BY(mutex_);                          // the receiver's current limit
  std::vector<std::shared_ptr<Job>> jobs_ ABSL_GUARDED_BY(mutex_);  // one for each busy worker
  absl::flat_hash_set<Job*> deferred_ ABSL_GUARDED_BY(mutex_);      // by middleware
  std::size_t starting_loops_ ABSL_GUARDED_BY(mutex_) = 0;          // posted, but not yet running
  std::optional<When> batch_due_ ABSL_GUARDED_BY(mutex_);           // for an incomplete batch
  std::optional<When> drain_until_ ABSL_GUARDED_BY(mutex_);         // set by Drain

  ParkedMessages parked_ ABSL_GUARDED_BY(mutex_){settings_.bytes_max};
  bool is_paused_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_hesitating_ ABSL_GUARDED_BY(mutex_) = false;   // see CircuitBreaker::MaySkip
  When admit_at_ ABSL_GUARDED_BY(mutex_) = When::min();  // in a pause, no call starts earlier
  When review_at_ ABSL_GUARDED_BY(mutex_) = When::min();
  When recall_at_ ABSL_GUARDED_BY(mutex_) = When::min();
  When pause_timer_at_ ABSL_GUARDED_BY(mutex_) = When::max();
  std::uint64_t reviewed_expiries_ ABSL_GUARDED_BY(mutex_) = 0;
};

/// A consumer applies a step to all runners, and proceeds to the next one if it has not stopped
/// (Context::unfinished) within the timeout.
struct ShutdownStep {
  void (Runner::*action)();
  Duration timeout;
};
[[nodiscard]] std::array<ShutdownStep, 3> ShutdownSteps(Duration drain, Duration overtime);

}  // namespace sluice::consumer
