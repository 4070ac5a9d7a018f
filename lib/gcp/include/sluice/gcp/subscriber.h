// SPDX-License-Identifier: Apache-2.0
#pragma once

// Receives the messages of a Pub/Sub subscription by StreamingPull.
//
//   Subscriber subscriber(pool, {.subscription = "projects/p/subscriptions/s"});
//   while (auto delivery = *subscriber.Next(absl::Seconds(1))) {
//     ...
//     subscriber.Acknowledge(delivery->lease, [](Status status) { ... });
//   }
//   subscriber.Close(absl::Seconds(10));
//
// The subscriber extends the lease of each message until the caller acknowledges or returns it.
// Both are sent in batches as unary calls, so that the caller learns their result.
//
// Delivery is at least once: a message is delivered again after its lease expired, its
// acknowledgement failed, or the process died. A redelivery of a message that the subscriber still
// holds is not handed out again. Services close the stream from time to time; it is reopened with
// exponential backoff.
//
// Flow control: at most `messages_max` messages and about `bytes_max` bytes are held, including
// those that wait for `Next` and those whose acknowledgement is not yet confirmed. At the limit
// nothing more is read from the stream. A message that is returned with a delay is not held: only
// its acknowledgement id is kept. Services count it towards the limits of its stream, so the stream
// is replaced when such messages take up half of them. `SetFlow` lowers the limit of messages.
//
// Threading: any thread. Callbacks run on the pool's thread, in the call that they belong to, or in
// `Close`; they must not block, and may call anything except `Close`. None runs after `Close`.
// Ownership: shares the pool.
// Failure: a permanent error (no such subscription, no permission) is in `status`, and returned by
// every later `Next`.

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "sluice/gcp/channel_pool.h"
#include "sluice/gcp/delivery.h"             // IWYU pragma: export
#include "sluice/gcp/subscriber_settings.h"  // IWYU pragma: export
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::gcp {

/// Receives messages from one subscription and manages their leases. See the example above.
class Subscriber {
 public:
  using Settled = absl::AnyInvocable<void(Status)>;

  /// Starts receiving.
  Subscriber(std::shared_ptr<ChannelPool> pool, SubscriberSettings settings);
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;
  ~Subscriber();

  /// Waits up to `timeout` for the next message; empty when none arrived.
  StatusOr<std::optional<Delivery>> Next(Duration timeout);
  /// The messages that have arrived, in their order; at most `count_max`. Does not wait.
  std::vector<Delivery> Take(std::size_t count_max);

  /// Calls `settled`, which may be null, with OK when the service confirmed the acknowledgement:
  /// with exactly-once delivery the message is then never delivered again. FAILED_PRECONDITION
  /// means that the lease had expired, so the message will be redelivered. A message that was
  /// already acknowledged or returned, also by `Close`, gets this status immediately.
  void Acknowledge(std::uint64_t lease, Settled settled);
  /// Returns a message to the service for immediate redelivery. No effect on a message that was
  /// already acknowledged or returned.
  void Return(std::uint64_t lease) { Return(lease, absl::ZeroDuration(), nullptr); }
  /// Returns a message for redelivery after `delay`. `settled` as in Acknowledge; besides,
  /// RESOURCE_EXHAUSTED means that there are `delayed_max` delayed messages, and this one was
  /// returned without a delay. A delay of more than 10 minutes ends early if the subscriber closes,
  /// but lasts at least 10 minutes.
  void Return(std::uint64_t lease, Duration delay, Settled settled);

  /// Whether the message is neither settled nor behind a suspended one, and its lease has not
  /// expired. Expiry is noticed only with SubscriberSettings::on_expiry.
  [[nodiscard]] bool Holds(std::uint64_t lease);
  /// Call before returning a message whose ordering key must keep its order. The later messages of
  /// the key, whether they have been handed out or are still to arrive, can no longer be settled.
  /// They stay leased until this one is returned, and do not count towards the limits. Requires
  /// SubscriberSettings::flow.
  void SuspendKey(std::uint64_t lease, LaterMessages later);
  /// Keeps a message leased until `Unpark`, regardless of `held_max`, and without counting it
  /// towards any limit: the caller limits the parked messages. If it is returned meanwhile, its
  /// redelivery waits for both its delay and `Unpark`. False unless `Holds`.
  [[nodiscard]] bool Park(std::uint64_t lease);
  /// A message that was not returned counts as held again, and its `held_max` starts over.
  void Unpark(std::uint64_t lease);
  /// Changes the limit. Requires SubscriberSettings::flow.
  void SetFlow(const FlowLimit& flow);

  /// Closes the stream. Messages that the service has already sent are still handed out.
  void Drain();
  /// Whether the last message after `Drain` has been handed out. `on_change` announces it.
  [[nodiscard]] bool is_drained() const;
  /// Stops receiving and returns the messages that `Next` has not handed out. The others can still
  /// be acknowledged.
  void Stop();

  /// Stops, returns all unacknowledged messages, and waits up to `limit` for pending
  /// settlements. Returns the number of those that got no response; their callbacks received
  /// UNAVAILABLE.
  std::size_t Close(Duration limit);

  /// How long the current stream has been open; zero between two streams.
  [[nodiscard]] Duration StreamAge() const;
  /// The permanent error, if there is one.
  [[nodiscard]] Status status() const;
  /// Unset before the first response.
  [[nodiscard]] std::optional<SubscriptionProperties> properties() const;
  /// Whether the subscription has exactly-once delivery; unset before the first response.
  [[nodiscard]] std::optional<bool> is_exactly_once() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace sluice::gcp
