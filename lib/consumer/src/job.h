// SPDX-License-Identifier: Apache-2.0
#pragma once

// One call of a handler: its messages, their leases and its progress. A job occupies one worker.
//
// Ownership: the runner owns a job until its last hold is released (Job::holds). Code that has a
// hold may use a plain reference. Threading: see the groups of fields.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>

#include "absl/container/inlined_vector.h"
#include "sluice/consumer/broker.h"
#include "sluice/consumer/handler.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::consumer {

class Runner;

/// Who keeps the messages of an ordering key in order.
enum class KeyOrder : std::uint8_t {
  kNone,      // order does not matter
  kService,   // after a nack, it also redelivers the later messages of the key
  kConsumer,  // the subscription is not ordered, but the settings ask for order
};

struct Job final : internal::Call, std::enable_shared_from_this<Job> {
  /// Called by the handler with its results: inside Run, or later if it is a coroutine.
  void Finish() override;

  /// Returns true for the last hold, whose owner must free the worker. Otherwise another thread may
  /// destroy the job at any time.
  [[nodiscard]] bool DropHolds(std::size_t count = 1) { return holds.fetch_sub(count) == count; }

  // Constant once the job is created.
  Runner* runner = nullptr;
  std::shared_ptr<Receiver> receiver;
  std::string key;  // the ordering key that it blocks in KeyQueues, if any
  bool stops_on_expiry = true;
  KeyOrder order = KeyOrder::kNone;
  env::MonotonicTime created;
  std::uint64_t expiries = 0;  // the runner's count when the leases were checked

  // Guarded by the runner's lock.
  std::size_t index = 0;         // in the runner's jobs
  env::MonotonicTime resume_at;  // if middleware has deferred it

  // Used by one thread at a time.
  absl::InlinedVector<std::uint64_t, 1> leases;  // one for each message
  std::size_t prepared = 0;                      // messages that have passed all middleware
  absl::InlinedVector<std::size_t, 1> layers;    // for each message, the middleware it has entered
  env::MonotonicTime started;

  // Any thread.
  /// One hold each for the thread that starts the job, the handler, and the settling of the
  /// messages; and one for each reply or dead letter in flight.
  std::atomic<std::size_t> holds = 3;
  /// The first to set it (the handler's results, the timeout or Abandon) settles the messages, and
  /// owns the hold for that.
  std::atomic<bool> is_settled = false;
  std::atomic<bool> is_called = false;       // from then on, `messages` and `leases` do not change
  std::atomic<bool> is_expired = false;      // a lease expired while the handler ran
  std::atomic<bool> is_interrupted = false;  // still running at the end of the drain time
  /// A message was returned and the receiver cannot suspend its key, so the later ones follow.
  std::atomic<bool> returns_key = false;
  std::stop_source stop;
};

}  // namespace sluice::consumer
