// SPDX-License-Identifier: Apache-2.0
#pragma once

// What SubscriptionSource needs of Pub/Sub and of the clocks. The simulator has a second
// implementation.
//
// Threading: the thread of the loop. The results of acknowledgements may arrive on another thread.

#include <google/pubsub/v1/pubsub.pb.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "sluice/env/monotonic_clock.h"
#include "sluice/gcp/subscriber.h"

namespace sluice::sink_runner {

class SubscriptionClient {
 public:
  /// Returns a client for the real service. Errors: those of credentials.
  static StatusOr<std::unique_ptr<SubscriptionClient>> Connect(const gcp::ServiceAddress& address,
                                                               std::string subscription);
  virtual ~SubscriptionClient() = default;

  [[nodiscard]] virtual Time Now() const = 0;
  [[nodiscard]] virtual env::MonotonicTime MonotonicNow() const = 0;

  virtual StatusOr<google::pubsub::v1::Subscription> GetSubscription() = 0;
  /// Pulls one message and returns it to the service at once. Returns whether there was one.
  virtual StatusOr<bool> Probe() = 0;

  /// Starts receiving. The functions below require this, and behave as those of gcp::Subscriber.
  virtual void Start(gcp::SubscriberSettings settings) = 0;
  virtual StatusOr<std::optional<gcp::Delivery>> Next(Duration timeout) = 0;
  virtual void Acknowledge(std::uint64_t lease, gcp::Subscriber::Settled settled) = 0;
  virtual void SetFlow(const gcp::FlowLimit& flow) = 0;
  virtual void Drain() = 0;
  virtual void Stop() = 0;
  virtual std::size_t Close(Duration limit) = 0;
  [[nodiscard]] virtual bool is_drained() const = 0;
  [[nodiscard]] virtual std::optional<gcp::SubscriptionProperties> properties() const = 0;
};

}  // namespace sluice::sink_runner
