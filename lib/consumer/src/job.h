// SPDX-License-Identifier: Apache-2.0
#pragma once

// One call of a handler: its messages, their leases, and how far it is.
//
// Threading: as the fields say.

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

/// Who keeps the messages of an ordering key in their order.
enum class KeyOrder : std::uint8_t {
  kNone,      // order does not matter
  kService,   // after a nack, it redelivers the later messages of the key, too
  kConsumer,  // the subscription is not ordered, but the settings ask for order
};

struct Job final : internal::Call {
  /// The handler has its results. It may still be running, if it is a function; or it returned
  /// before, if it is a coroutine.
  void Finish() override;

  Runner* runner = nullptr;
  std::shared_ptr<Receiver> receiver;
  absl::InlinedVector<std::uint64_t, 1> leases;  // one for each message
  std::string lane;                              // the ordering key, if it has a lane
  KeyOrder order = KeyOrder::kNone;
  env::MonotonicTime created;
  std::uint64_t expiries = 0;  // of the runner, when the leases were checked

  // The runner's lock.
  std::size_t place = 0;         // among its jobs
  env::MonotonicTime resume_at;  // when the wait for middleware ends

  // The thread that has the job.
  std::size_t prepared = 0;                    // messages that went through all middleware
  absl::InlinedVector<std::size_t, 1> layers;  // for each message, how much middleware knows it
  env::MonotonicTime started;
  std::shared_ptr<Job> self;  // while the handler runs

  // Any thread.
  std::stop_source stop;
  std::atomic<bool> is_called = false;       // from then on, `messages` and `leases` do not change
  std::atomic<bool> is_expired = false;      // a lease has expired while the handler ran
  std::atomic<bool> is_interrupted = false;  // still running at the end of the drain time
  std::atomic<int> arrivals = 0;             // of the handler's return and its results
  std::atomic<bool> is_settled = false;      // by the handler's results, or before them
  /// What the worker waits for: the handler, whoever settles the messages, and each publish.
  std::atomic<std::size_t> pending = 2;
  /// A message was returned, and the receiver cannot suspend its key.
  std::atomic<bool> returns_lane = false;
};

}  // namespace sluice::consumer
