// SPDX-License-Identifier: Apache-2.0
#pragma once

// Publishes dead letters of any connector to a Pub/Sub topic, and waits for them within the limits
// of its settings. What sluice/sink/pubsub_dead_letter_queue.h says about limits, retries and
// timeouts happens here.
//
// Threading, failure: as DeadLetterQueue.

#include <google/pubsub/v1/pubsub.pb.h>

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/env/system.h"
#include "sluice/gcp/unary_client.h"
#include "sluice/sink/pubsub_dead_letter_queue.h"
#include "sluice/sink/retry_schedule.h"

namespace sluice::sink {

/// Where a failed element comes from. `destination` is the full name of a resource.
struct DeadLetterOrigin {
  std::string_view connector;
  std::string_view destination;
  std::string_view error;
};

class DeadLetterPublisher {
 public:
  /// How many attributes `Offer` adds.
  static constexpr std::size_t kAttributes = 5;

  explicit DeadLetterPublisher(PubSubDeadLetterSettings settings);

  [[nodiscard]] Status Open(const HandlerContext& context);
  /// Adds the attributes of the origin and publishes. Waits for all messages at their limit.
  [[nodiscard]] Status Offer(const DeadLetterOrigin& origin,
                             google::pubsub::v1::PubsubMessage message);
  /// Returns when all messages are published.
  [[nodiscard]] Status Flush();
  /// Waits for messages in flight, but not longer than the shutdown timeout.
  void Close();

 private:
  /// A message being published. All fields except `request` are guarded by Shared::mutex.
  struct Publish {
    enum class Phase : unsigned char { kInFlight, kAnswered, kBackingOff, kSettled };
    google::pubsub::v1::PublishRequest request;
    Phase phase = Phase::kInFlight;
    int failures = 0;
    env::MonotonicTime due;  // time of the next attempt
    Status status;           // result of the last attempt
  };

  /// State that callbacks use, which may run after the publisher is destroyed.
  struct Shared {
    std::mutex mutex;
    std::condition_variable changed;
    std::size_t answers = 0;  // results not processed yet
  };

  /// Outlives the publisher, since gauges stay registered.
  struct Gauges {
    std::atomic<std::int64_t> in_flight{0};
    std::atomic<std::int64_t> last_wait_millis{0};
    std::atomic<std::int64_t> longest_wait_millis{0};
  };

  struct Step {
    bool is_over = true;  // all publishes are settled
    env::MonotonicTime wake;
    std::vector<std::shared_ptr<Publish>> to_send;
  };

  [[nodiscard]] Status CheckOpen() const;
  void Send(const std::shared_ptr<Publish>& publish);
  void HandleResult(Publish& publish, env::MonotonicTime now);
  Step NextStep(env::MonotonicTime now, env::MonotonicTime deadline);
  [[nodiscard]] Status WaitForAll();
  [[nodiscard]] Status TakeResult();

  PubSubDeadLetterSettings settings_;
  std::unique_ptr<gcp::UnaryClient> client_;  // null: not open
  std::string subtask_;
  std::vector<std::shared_ptr<Publish>> held_;
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
  std::shared_ptr<Gauges> gauges_ = std::make_shared<Gauges>();
  Counter* published_ = nullptr;
  Counter* abandoned_ = nullptr;
  RetrySchedule schedule_;
  env::SystemClock wall_clock_;
  env::SteadyClock clock_;
  env::SystemRandom random_;
};

}  // namespace sluice::sink
