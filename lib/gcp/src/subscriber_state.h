// SPDX-License-Identifier: Apache-2.0
#pragma once

// The decisions of a subscriber, without I/O: which messages it hands out, and when it closes and
// opens its stream. Subscriber connects it to the network, and the simulator to a simulated one.
//
// A service applies a limit of outstanding messages to each stream, and takes it from the stream's
// first request. So the stream is replaced when
//   - the limit has changed,
//   - delayed messages take up half of it,
//   - it may bring more messages than `messages_max` still has room for,
//   - it is full although workers are idle or much of the limit is free, at most once a second, or
//   - an ordering key is to be released (lease_table.h).
//
// Threading: requires the lock of the caller. Times are arguments and must not decrease.
// Ownership: the settings and the random source outlive it.

#include <google/pubsub/v1/pubsub.pb.h>

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "inbox.h"
#include "lease_table.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/random.h"
#include "sluice/gcp/delivery.h"
#include "sluice/gcp/subscriber_settings.h"

namespace sluice::gcp {

class SubscriberState {
 public:
  using When = env::MonotonicTime;

  SubscriberState(const SubscriberSettings* settings, env::Random* random);

  /// For settlements, and the responses to the calls of Advance.
  [[nodiscard]] LeaseTable& leases() { return leases_; }
  /// The messages that can be handed out.
  [[nodiscard]] Inbox& inbox() { return inbox_; }
  [[nodiscard]] const std::optional<SubscriptionProperties>& properties() const {
    return properties_;
  }

  // As those of Subscriber.
  void SetFlow(const FlowLimit& flow);
  void Drain();
  void Stop(When now);
  [[nodiscard]] bool is_draining() const { return is_draining_; }
  [[nodiscard]] bool is_drained() const { return HasAllArrived() && inbox_.empty(); }

  /// Does what is due, and returns the calls to send. To be called after each response, at the end
  /// of a stream, and at `next_time`.
  [[nodiscard]] std::vector<LeaseTable::Call> Advance(When now);
  [[nodiscard]] When next_time() const;

  /// Which callbacks of the settings are due.
  struct Events {
    bool has_changed = false;
    bool has_expiry = false;
  };
  [[nodiscard]] Events TakeEvents();

  // --- The stream ---

  /// The limit of messages for a stream that may be opened now; unset if none may.
  [[nodiscard]] std::optional<std::int64_t> NextStreamLimit() const;
  void OnStreamOpen(std::int64_t limit, When now);
  /// Moves the messages out of the response.
  void OnStreamResponse(google::pubsub::v1::StreamingPullResponse* response, When now);
  void OnStreamEnd();
  [[nodiscard]] bool has_stream() const { return stream_.has_value(); }
  [[nodiscard]] Duration StreamAge(When now) const {
    return stream_ ? absl::FromChrono(now - stream_->opened_at) : absl::ZeroDuration();
  }
  /// The stream is to be half-closed, and read to its end.
  [[nodiscard]] bool is_stream_closing() const { return stream_ && stream_->is_closing; }
  /// Whether to continue reading. The messages of earlier streams count towards the limits of the
  /// settings.
  [[nodiscard]] bool HasRoom() const;

 private:
  struct Stream {
    When opened_at;
    std::int64_t limit = 0;          // of its first request
    std::int64_t flow_messages = 0;  // FlowLimit::messages at that time
    bool has_delivered = false;
    bool is_closing = false;
  };

  /// Held messages that count towards the flow limit.
  [[nodiscard]] std::int64_t Active() const;
  [[nodiscard]] When ReplaceAt() const;
  [[nodiscard]] bool HasAllArrived() const;
  void HandOutConfirmed();
  void ReturnUnseen(LeaseTable::Id lease, When now);

  const SubscriberSettings& settings_;
  LeaseTable leases_;
  Inbox inbox_;
  std::deque<Delivery> unconfirmed_;  // in their order; they precede later arrivals
  std::optional<SubscriptionProperties> properties_;
  FlowLimit flow_;
  std::optional<Stream> stream_;
  bool was_stream_empty_ = false;  // the previous one delivered nothing
  bool is_draining_ = false;
  bool is_stopping_ = false;
  bool has_changed_ = false;
};

}  // namespace sluice::gcp
