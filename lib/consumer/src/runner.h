// SPDX-License-Identifier: Apache-2.0
#pragma once

// Gives the messages of one subscription to its handler, with a limited number of calls at the same
// time. A loop on a thread of the pool takes one call after the other. Loops are started while
// messages wait and a worker is free.
//
// A consumer stops in up to three steps: Drain, Stop, Abandon. It has stopped when
// Context::open_ends is empty.
//
// Threading: any thread. Ownership: shared with timers, which may run late. It must live until its
// receivers are closed (Context::open_ends) and the pool is gone.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "context.h"
#include "job.h"
#include "lanes.h"
#include "middleware_chain.h"
#include "prefetch.h"
#include "settler.h"
#include "sluice/consumer/settings.h"
#include "stats.h"
#include "topology.h"

namespace sluice::consumer {

/// A handler with its settings, as it was declared.
struct Registration {
  std::string subscription;  // full name
  std::string reply_topic;   // full name, or empty
  std::unique_ptr<internal::AnyHandler> handler;
  HandlerSettings settings;  // with the middleware of the consumer before its own
};

class Runner final : public std::enable_shared_from_this<Runner>, private Settler::Owner {
 public:
  Runner(Context* context, Registration registration, DeadLetterPolicy policy);

  /// Begins to receive. No effect if it does already.
  void Open();
  /// Asks for no more messages, and handles those that are held.
  void Drain();
  /// Begins no new calls, and returns the messages that wait. Calls that run can still settle
  /// theirs.
  void Stop();
  /// Returns the messages of the handlers that still run, and asks these to stop.
  void Abandon();

  [[nodiscard]] const std::string& subscription() const { return registration_.subscription; }
  [[nodiscard]] const HandlerStats& stats() const { return stats_; }

 private:
  friend struct Job;
  using When = env::MonotonicTime;
  /// Messages to return once the lock is released.
  struct Returns {
    std::shared_ptr<Receiver> receiver = {};
    std::vector<Delivery> deliveries = {};
    void Send() const;
  };

  // Settler::Owner.
  void Release(std::shared_ptr<Job> job) override;
  void Fail(Status error) override;

  std::shared_ptr<Receiver> MakeReceiver(const FlowLimit& flow);
  void OnChange();
  void OnExpiry();
  [[nodiscard]] When Now() const { return context_.broker->timers().Now(); }
  [[nodiscard]] std::vector<std::shared_ptr<Job>> Jobs();

  // These require the lock.
  [[nodiscard]] Status Refill();
  /// Acts on a change of the waiting messages or the workers.
  void Proceed();
  void StartLoops();
  void WatchBatch();
  [[nodiscard]] std::size_t workers() const;
  [[nodiscard]] std::size_t ReadyCalls() const;
  [[nodiscard]] FlowLimit WantedFlow() const;
  /// Null if no waiting message is held any more.
  std::shared_ptr<Job> MakeJob(When now);
  /// Whether a message that is next in its lane can be handled. If not, it is given back.
  bool MayStart(const Delivery& delivery);
  Returns FreeWorker(Job& job, When now);
  /// Removes the paused jobs that would resume at this time or later.
  std::vector<std::shared_ptr<Job>> TakePaused(When from);

  void Loop();
  std::shared_ptr<Job> NextJob(bool is_first);
  void Begin(std::shared_ptr<Job> job);
  void Pause(std::shared_ptr<Job> job, Duration wait);
  void Resume(const std::shared_ptr<Job>& job);
  /// Returns the messages of a job whose handler has not been called.
  void Cancel(std::shared_ptr<Job> job);
  void Call(const std::shared_ptr<Job>& job);
  void Complete(std::shared_ptr<Job> job);
  void TimeOut(std::shared_ptr<Job> job);
  /// Asks the handler to stop if it no longer holds all of its messages.
  void CheckLeases(Job& job);

  Context& context_;
  const Registration registration_;
  const HandlerSettings& settings_ = registration_.settings;
  const MiddlewareChain middleware_;
  HandlerStats stats_;
  Settler settler_;
  std::atomic<std::uint64_t> expiries_ = 0;  // calls of OnExpiry

  std::mutex mutex_;                             // guards the rest
  std::shared_ptr<Receiver> receiver_;           // null while stopped
  std::vector<std::weak_ptr<Receiver>> opened_;  // with earlier ones whose messages are handled
  Lanes lanes_;
  std::optional<KeyOrder> order_;  // unset before the first response
  bool is_exactly_once_ = false;
  Prefetch prefetch_;
  FlowLimit flow_;                          // that the receiver has
  std::vector<std::shared_ptr<Job>> jobs_;  // that have a worker
  std::size_t searching_ = 0;               // loops that were started and have not asked for a job
  std::optional<When> batch_due_;           // when an incomplete batch is handled
  absl::flat_hash_set<std::shared_ptr<Job>> paused_;  // by middleware
  std::optional<When> drain_until_;                   // set by Drain
};

}  // namespace sluice::consumer
