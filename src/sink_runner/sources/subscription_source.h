// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads records from a Pub/Sub subscription, one for each message. A message is acknowledged only
// when the loop has settled its record; until then its lease is extended. The position contains the
// messages that may be redelivered: such a redelivery is acknowledged and creates no second record
// (docs/adr/0014).
//
// A message that is given back takes the later messages of its ordering key along. Those are
// neither returned as records nor acknowledged any more, while all other keys proceed.
//
// Threading and failure: see RecordSource. A permanent error of an acknowledgement is returned by
// the following `Next`.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sink_runner/sources/key_wait_detector.h"
#include "sink_runner/sources/record_source.h"
#include "sink_runner/sources/subscription_client.h"
#include "sink_runner/sources/taken_messages.h"
#include "sluice/env/mutex.h"
#include "sluice/gcp/subscriber.h"

namespace sluice::sink_runner {

/// How to reach and read the subscription.
struct SubscriptionSourceOptions {
  gcp::ServiceAddress address;
  gcp::SubscriberSettings subscriber;
  /// Warn if the subscription does not have exactly-once delivery.
  bool wants_exactly_once = false;
  /// End when all records are settled and the service has no message to deliver.
  bool stops_when_empty = false;
  /// Whether the startup guard may hold messages while it waits for one that becomes a task.
  bool holds_failures = false;
  /// Optional, for `stops_when_empty`. It is called whenever the service has nothing to deliver,
  /// and keeps the source from ending by returning true.
  std::function<bool()> expects_more = nullptr;
};

/// The source for `--from pubsub:SUBSCRIPTION`.
class SubscriptionSource final : public RecordSource {
 public:
  /// Errors: those of credentials.
  static StatusOr<std::unique_ptr<SubscriptionSource>> Make(SubscriptionSourceOptions options);
  SubscriptionSource(SubscriptionSourceOptions options, std::unique_ptr<SubscriptionClient> client);
  ~SubscriptionSource() override;

  Status Seek(const SourcePosition& position) override;
  StatusOr<Outcome> Next(Duration timeout, Record* record) override;
  [[nodiscard]] SourcePosition position() override;
  void Return(const SourcePosition& begin) override;
  [[nodiscard]] ReturnCost return_cost() const override {
    return counts_attempts_ ? ReturnCost::kAttempt : ReturnCost::kNothing;
  }
  [[nodiscard]] std::uint64_t duplicates() const override { return duplicates_; }
  void Settle(const SourcePosition& position) override;
  [[nodiscard]] Unsettled unsettled() const override;
  [[nodiscard]] bool is_full() const override;
  [[nodiscard]] bool is_rationed() const override { return ration_.has_value(); }
  void RequestAnother() override;
  void EndRationing() override;
  bool Drain() override;
  void Stop() override;
  Status Close() override;

 private:
  /// A message whose record was returned but is not settled.
  struct Open {
    std::uint64_t number = 0;
    std::uint64_t lease = 0;
    std::int64_t bytes = 0;
    MessageKey key;
    std::optional<std::size_t> sequence;  // as in its record
  };
  /// The results of acknowledgements, added by other threads.
  struct AckResults {
    env::Mutex mutex;
    std::vector<std::pair<MessageKey, Status>> list ABSL_GUARDED_BY(mutex);
  };

  void StartSubscriber();
  [[nodiscard]] std::optional<std::size_t> SequenceOf(const std::string& ordering_key) const;
  [[nodiscard]] bool IsDrained() const;
  /// Whether the service will redeliver this message with an earlier one of its ordering key.
  [[nodiscard]] bool FollowsReturned(std::optional<std::size_t> sequence,
                                     std::uint64_t number) const;
  void Acknowledge(std::uint64_t lease, MessageKey key);
  void ProcessAckResults();
  [[nodiscard]] bool is_quiet() const;  // with `stops_when_empty`: no message arrived for a while
  [[nodiscard]] bool is_half_full() const;
  bool IsEmpty();
  bool ProbeFindsNothing();
  void End(Duration timeout);

  const SubscriptionSourceOptions options_;
  const std::unique_ptr<SubscriptionClient> client_;
  env::MonotonicTime active_at_;  // the last message, acknowledgement or check for more
  Duration quiet_time_ = absl::Seconds(1);
  std::shared_ptr<AckResults> ack_results_ = std::make_shared<AckResults>();
  bool is_receiving_ = false;  // from the first `Next` until `Close`
  std::uint64_t number_ = 0;   // number of messages, over all runs
  std::uint64_t duplicates_ = 0;
  std::deque<Open> open_;
  std::int64_t open_bytes_ = 0;
  TakenMessages taken_;
  std::optional<KeyWaitDetector> key_waits_;  // unset at Google, and without ordering
  std::uint64_t last_with_key_ = 0;  // the number of the last message that had an ordering key
  bool has_checked_guarantee_ = false;
  std::optional<std::int64_t> ration_;  // how many messages may be leased, until a task exists
  bool counts_attempts_ = false;  // the subscription has a dead letter policy, or may have one
  /// For each ordering key with a message that was given back, the number of the first such
  /// message.
  std::map<std::size_t, std::uint64_t> returned_keys_;
  bool is_draining_ = false;
  bool expects_more_ = false;  // the last answer of the option
  Status error_;
};

}  // namespace sluice::sink_runner
