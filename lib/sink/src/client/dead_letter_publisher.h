// SPDX-License-Identifier: Apache-2.0
#pragma once

// Publishes dead letters of any connector to a Pub/Sub topic, and waits for them within the limits
// of its settings. It implements the limits, retries and timeouts that
// sluice/sink/pubsub_dead_letter_queue.h describes.
//
// Threading, failure: as DeadLetterQueue.

#include <google/pubsub/v1/pubsub.pb.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "sluice/gcp/batch_publisher.h"
#include "sluice/gcp/unary_client.h"
#include "sluice/sink/pubsub_dead_letter_queue.h"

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
  /// Adds the attributes of the origin and publishes. At the in-flight limit, it flushes.
  [[nodiscard]] Status Offer(const DeadLetterOrigin& origin,
                             google::pubsub::v1::PubsubMessage message);
  /// Returns when all messages are published.
  [[nodiscard]] Status Flush();
  /// Waits for messages in flight, but not longer than the shutdown timeout.
  void Close();

 private:
  class Round;

  /// Outlives the publisher, since gauges stay registered.
  struct Gauges {
    std::atomic<std::int64_t> in_flight{0};
    std::atomic<std::int64_t> last_wait_millis{0};
    std::atomic<std::int64_t> longest_wait_millis{0};
  };

  [[nodiscard]] Status CheckOpen() const;
  [[nodiscard]] Status WaitForAll();

  PubSubDeadLetterSettings settings_;
  std::unique_ptr<gcp::UnaryClient> client_;  // null: not open
  std::string subtask_;
  // Of the messages offered since the last wait; null if there are none.
  std::shared_ptr<Round> round_;
  std::unique_ptr<gcp::BatchPublisher> publisher_;
  std::shared_ptr<Gauges> gauges_ = std::make_shared<Gauges>();
  Counter* published_ = nullptr;
  Counter* abandoned_ = nullptr;
};

}  // namespace sluice::sink
