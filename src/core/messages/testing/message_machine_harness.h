// SPDX-License-Identifier: Apache-2.0
#pragma once

// A MessageMachine for tests, with a time that the test sets. It answers loads and searches from a
// MapMessageLedger, collects delivered messages by receiver, and repeats commands after ColdRead(),
// as the engine does.
//
// Threading: one thread.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/cold_read.h"
#include "core/messages/machine.h"
#include "core/messages/map_message_ledger.h"

namespace sluice::core::testing {

inline constexpr Duration kLease = absl::Seconds(10);

[[nodiscard]] inline TopicName TestTopic(std::string_view id) { return {"p", std::string(id)}; }
[[nodiscard]] inline SubscriptionName TestSubscription(std::string_view id) {
  return {"p", std::string(id)};
}
[[nodiscard]] inline SnapshotName TestSnapshot(std::string_view id) {
  return {"p", std::string(id)};
}
[[nodiscard]] inline SchemaName TestSchema(std::string_view id) { return {"p", std::string(id)}; }

/// A stream on the connection `peer`.
[[nodiscard]] inline StreamRequest StreamOf(std::string peer, std::int64_t outstanding_max = 0) {
  StreamRequest request{.lease = kLease, .outstanding_max = outstanding_max};
  request.peer = std::move(peer);
  return request;
}

/// One message to publish.
struct TestMessage {
  std::string data;
  std::string key;
  std::vector<std::pair<std::string, std::string>> attributes;
};
[[nodiscard]] inline std::vector<TestMessage> Messages(int count, std::string data = "m") {
  return std::vector<TestMessage>(static_cast<std::size_t>(count), TestMessage{std::move(data)});
}
std::shared_ptr<const MessagePayload> TestPayload(const std::vector<TestMessage>& messages);

/// The data of the messages, in order.
std::vector<std::string> DataOf(const std::vector<DeliveredMessage>& messages);

class MessageMachineHarness {
 public:
  explicit MessageMachineHarness(const MessageLimits& limits = {});

  /// For runs that are too large to verify the machine after every call.
  void DisableChecks() { verifies_ = false; }

  // --- Time ---
  [[nodiscard]] Time now() const { return now_; }
  /// Advances the machine and answers its loads and searches until nothing is due.
  void Settle();
  /// Moves time forward by `span`, and settles at each deadline on the way.
  void RunFor(Duration span);
  /// Moves time forward without calling the machine.
  void Skip(Duration span) { now_ += span; }
  /// Simulates a crash: receivers and open pushes are lost, and a new machine starts.
  void Restart();

  // --- Short forms of commands; each settles ---
  /// Ends the test on failure, as does MakeSubscription.
  Topic MakeTopic(std::string_view id, TopicConfig config = {});
  Subscription MakeSubscription(std::string_view id, std::string_view topic,
                                SubscriptionConfig config = {});
  /// Publishes without a schema and returns the first sequence.
  MessageSequence Publish(std::string_view topic, const std::vector<TestMessage>& messages);
  /// Publishes a message for each of the data, with this ordering key.
  MessageSequence PublishData(std::string_view topic, const std::vector<std::string>& data,
                              std::string_view key = "");
  /// A pull that does not wait.
  std::vector<DeliveredMessage> Pull(std::string_view subscription, std::size_t max = 1000);
  StatusOr<ReceiverId> StartPull(std::string_view subscription, std::size_t max, Duration wait);
  StatusOr<StreamOpened> OpenStream(std::string_view subscription, const StreamRequest& request);
  std::vector<AckOutcome> Acknowledge(std::string_view subscription,
                                      const std::vector<DeliveredMessage>& messages);
  std::vector<AckOutcome> Modify(std::string_view subscription,
                                 const std::vector<DeliveredMessage>& messages, Duration extension);
  std::vector<AckOutcome> Nack(std::string_view subscription,
                               const std::vector<DeliveredMessage>& messages) {
    return Modify(subscription, messages, absl::ZeroDuration());
  }
  Status SeekToTime(std::string_view subscription, Time time);
  Status SeekToSnapshot(std::string_view subscription, std::string_view snapshot);
  StatusOr<SeekCounts> PreviewSeek(const SubscriptionName& name, const SeekTarget& target);
  StatusOr<Snapshot> CreateSnapshot(std::string_view id, std::string_view subscription);
  void FinishPush(const StartPush& push, bool is_acknowledged);
  [[nodiscard]] SubscriptionStats Stats(std::string_view subscription) const;

  // --- Effects ---
  /// Messages delivered to the receiver since the last call.
  std::vector<DeliveredMessage> Take(ReceiverId receiver);
  /// Whether the pull has completed, also without messages.
  [[nodiscard]] bool WasAnswered(ReceiverId pull) const { return delivered_.contains(pull); }
  /// The status with which the receiver ended, if it did.
  [[nodiscard]] std::optional<Status> EndOf(ReceiverId receiver) const;
  std::vector<StartPush>& pushes() { return pushes_; }
  std::vector<SendProperties>& properties() { return properties_; }
  [[nodiscard]] int loads() const { return loads_; }

  MessageMachine& machine() { return *machine_; }
  MapMessageLedger& ledger() { return ledger_; }
  MessageEffects& effects() { return effects_; }

 private:
  /// Collects effects and answers requests. False: there were no requests.
  bool Drain();

  MessageLimits limits_;
  MapMessageLedger ledger_;
  MessageEffects effects_;
  std::unique_ptr<MessageMachine> machine_;
  Time now_ = absl::FromUnixSeconds(1'700'000'000);
  std::uint64_t life_ = 0;
  Incarnation next_incarnation_ = 1;
  std::map<ReceiverId, std::vector<DeliveredMessage>> delivered_;
  std::map<ReceiverId, Status> ends_;
  std::vector<StartPush> pushes_;
  std::vector<SendProperties> properties_;
  int loads_ = 0;
  bool verifies_ = true;
};

}  // namespace sluice::core::testing
