// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks the guarantees of one subscription from the requests, replies and deliveries that its
// subscribers see. It tracks for each message whether its delivery is required, allowed or
// forbidden, and for each lease the earliest and the latest end. Where a lost reply leaves two
// possible states, both are accepted.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/messages/delivery_types.h"
#include "core/messages/resources.h"
#include "sim/topic_record.h"

namespace sluice::sim {

enum class Expectation : std::uint8_t {
  kRequired,   // must be delivered until it is acknowledged
  kAllowed,    // may be delivered
  kForbidden,  // must not be delivered
};
/// For all messages of a topic, by id.
using Expectations = std::map<std::uint64_t, Expectation>;

/// A receiver of messages and its limits.
struct Receiver {
  std::string owner;         // messages of one key may be outstanding at one owner only
  std::uint64_t stream = 0;  // zero: not a stream
  Duration lease_min;
  Duration lease_max;
  std::int64_t messages_max = 0;  // outstanding on the stream; zero: unlimited
  std::int64_t bytes_max = 0;
  bool is_cut_off = false;  // what the server sends is lost in transit
  bool is_push = false;
  bool has_keepalives = false;
};

/// The parts of an acknowledgement id.
struct LeaseId {
  std::uint64_t message = 0;
  std::uint64_t lease = 0;
};

struct DeliveryDelays {
  Duration total_max;       // from the decision on a delivery to its arrival
  Duration lease_loss_max;  // the part of it that can count against the lease
};

class SubscriptionRecord {
 public:
  SubscriptionRecord(std::string name, std::shared_ptr<TopicRecord> topic,
                     core::SubscriptionConfig config,
                     std::function<bool(const Attributes&)> matches, DeliveryDelays delays,
                     ReportFailure fail, Time issued);

  // --- The resource ---
  void Created(Time now);
  /// Until `Updated`, both the old and the new configuration are possible.
  void UpdateIssued(const core::SubscriptionConfig& config);
  void Updated(Time now);
  void EndIssued() { is_ending_ = true; }
  void Ended() { has_ended_ = true; }
  /// Before that time, the dead letter topic would keep nothing, so attempts have no limit.
  void DeadLettersKeptFrom(Time time) { dead_letters_kept_from_ = time; }
  void ServerCrashed(Time now);
  void PullIssued() { ++open_pulls_; }
  void PullReturned() { --open_pulls_; }
  /// Leases are extended by that time.
  void MachineSuspended(Duration span, Time now);
  /// The next `span` must not count against any lease.
  void JournalAway(Duration span, Time now);
  /// The server may have extended leases by the last `span`.
  void StallEnded(Duration span, Time now);

  // --- Messages ---
  /// The message is known to be in the topic.
  void MessagePublished(const TopicMessage& message);
  void Delivered(const TopicMessage& message, const ReceivedMessage& received,
                 const Receiver& receiver, Time now);
  /// Called after all messages of one response.
  void CheckCredit(const Receiver& receiver, Time now);
  void Peeked(const TopicMessage& message) const;
  /// The message was forwarded to the dead letter topic at `when`, after `attempts` attempts.
  void DeadLettered(const TopicMessage& message, const std::string& attempts, Time when);

  // --- Streams with keepalives, by Receiver::stream ---
  void StreamOpened(std::uint64_t stream, const std::string& client_id, Time issued);
  void KeepaliveAnswered(std::uint64_t stream, Time issued, Time now);
  /// The client has asked to close the stream, or the server has ended it.
  void StreamEnding(std::uint64_t stream);
  /// Returns the streams that a new stream with this client id would replace.
  [[nodiscard]] std::set<std::uint64_t> EndedStreamsOf(const std::string& client_id) const;
  void StreamsReplaced(const std::set<std::uint64_t>& streams, Time now);

  // --- Acknowledgements ---
  void AcknowledgeIssued(const LeaseId& name);
  void AcknowledgeAnswered(const LeaseId& name, core::AckOutcome outcome, Time now);
  /// An extension of zero is a nack.
  void ModifyIssued(const LeaseId& name, Duration extension, Time now);
  void ModifyAnswered(const LeaseId& name, Duration extension, core::AckOutcome outcome,
                      Time issued, Time now);
  /// The outcome of a push. There is no reply when it is durable.
  void PushFinished(const LeaseId& name, bool is_acknowledged, Time now);

  // --- Seeks ---
  void SeekIssued() { is_seeking_ = true; }
  void SeekToTimeAnswered(Time time, Time now);
  /// After a seek, with the resulting state of each message.
  void SeekAnswered(const Expectations& expectations, Time now);
  void SeekRefused() { is_seeking_ = false; }
  [[nodiscard]] Expectations CurrentExpectations(Time now) const;

  /// After draining: no message may be unacknowledged.
  void Drained(Time now) const;

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const std::shared_ptr<TopicRecord>& topic() const { return topic_; }
  [[nodiscard]] const core::SubscriptionConfig& config() const { return config_; }
  [[nodiscard]] Time created_from() const { return created_from_; }
  [[nodiscard]] bool has_ended() const { return has_ended_; }
  [[nodiscard]] bool had_seek() const { return last_seek_ > absl::InfinitePast(); }
  [[nodiscard]] std::pair<Duration, Duration> ack_deadlines() const { return ack_deadlines_; }

 private:
  struct Copy {
    const TopicMessage* message = nullptr;
    Expectation expectation = Expectation::kRequired;
    const char* reason = "";  // for kForbidden
    // Since the creation of the subscription or its last seek:
    int deliveries = 0;
    std::int32_t attempt = 0;           // of the last delivery
    int crashes = 0;                    // value of the subscription at that time
    std::uint64_t delivery_number = 0;  // number of the last delivery, over all messages

    Time decided_from = absl::InfinitePast();  // the earliest time of the last delivery
    // The last lease.
    std::uint64_t lease = 0;
    std::string owner;
    std::uint64_t stream = 0;
    Time leased_until = absl::InfinitePast();    // at least; InfiniteFuture: acknowledged
    Time lease_ended_by = absl::InfinitePast();  // at the latest
    Time stored_until = absl::InfinitePast();    // at least, without the time of outages
    Time modified_at = absl::InfinitePast();     // time of the last request
    bool is_lease_stored = false;                // the lease survives a crash
    bool is_alone = false;   // it was pulled or streamed as the only outstanding message of its key
    bool is_lost = false;    // the client never received it
    bool is_nacked = false;  // a nack was acknowledged
    bool is_ack_pending = false;  // an acknowledgement or a nack was sent
    int pending_acks = 0;         // acknowledgements without a reply
    bool is_acked_early = false;  // before an earlier message of its key, whose failure revokes it

    bool is_named = false;  // the client has sent a call with its id
    /// It was sent on a stream, and no call is known to have confirmed it. The server may extend
    /// the lease, or let it expire without counting a failure.
    bool may_be_unread = false;
    bool is_outlived = false;  // its client has replaced the stream without having read it
  };
  struct KeptStream {
    std::string client_id;
    Time spared_until;                // until then, the leases of unread messages must last
    std::uint64_t named_through = 0;  // the newest lease whose id the client has sent
    bool is_ending = false;
  };
  /// By ordering key, if the subscription is ordered, then by id.
  using Copies = std::map<std::pair<std::string, std::uint64_t>, Copy>;

  [[nodiscard]] std::pair<std::string, std::uint64_t> PlaceOf(const TopicMessage& message) const;
  Copy* Find(const LeaseId& name);
  [[nodiscard]] bool IsOrdered(const Copy& copy) const;
  /// Visits earlier messages of the same ordering key.
  template <typename Visit>
  void ForEachBefore(const Copy& copy, Visit visit) const {
    if (!IsOrdered(copy)) return;
    const auto end = copies_.find(PlaceOf(*copy.message));
    for (auto at = copies_.lower_bound({copy.message->content.key, 0}); at != end; ++at) {
      visit(at->second);
    }
  }
  [[nodiscard]] bool IsSurelyLeased(const Copy& copy, Time now) const;
  /// The lease must last, even beyond its deadline, because the message lies unread in its stream.
  [[nodiscard]] bool IsSurelyUnread(const Copy& copy, Time now) const;
  /// The client has sent a call with the id of the last lease.
  void Named(Copy& copy);
  /// May have exceeded the retention of the subscription.
  [[nodiscard]] bool MayBeExpired(const Copy& copy, Time now) const;
  [[nodiscard]] bool MayBeRemoved(const Copy& copy, Time now) const;
  void CheckDelivery(const Copy& copy, const ReceivedMessage& received, const Receiver& receiver,
                     Time now) const;
  /// Reports that the server has ended the lease, if that must have lasted beyond `when`.
  void CheckLeaseEnded(const Copy& copy, const char* what, Time when) const;
  void CheckOrder(const Copy& copy, const Receiver& receiver, Time now) const;
  void CheckOneAtATime(const Copy& copy, Time now) const;
  void CheckAttempt(const Copy& copy, std::int32_t attempt) const;
  void Acknowledged(Copy& copy, Time now);
  void SetExpectation(const TopicMessage& message, Expectation expectation, const char* reason);
  [[nodiscard]] Expectation ExpectationAfterSeek(const TopicMessage& message, Time time,
                                                 Time now) const;
  [[nodiscard]] std::string Name(const Copy& copy) const;

  const std::string name_;
  const std::shared_ptr<TopicRecord> topic_;
  core::SubscriptionConfig config_;
  std::optional<core::SubscriptionConfig> pending_update_;  // an update without a reply
  const std::function<bool(const Attributes&)> matches_;
  const Duration answer_delay_;
  const Duration lease_loss_;
  const ReportFailure fail_;

  const Time created_from_;
  Time created_by_ = absl::InfiniteFuture();
  bool is_ending_ = false;
  bool has_ended_ = false;
  bool is_seeking_ = false;
  Time last_seek_ = absl::InfinitePast();
  Time interrupted_at_ = absl::InfinitePast();  // the last crash or end of a suspend
  Duration suspended_;                          // total time of suspends

  // Bounds of the configurations over the lifetime of the subscription.
  std::pair<Duration, Duration> ack_deadlines_;  // minimum and maximum
  Duration retention_min_;
  Duration retention_max_;
  std::int32_t attempts_max_ = 0;  // the minimum; zero: never had a dead letter policy
  bool is_attempts_constant_ = true;
  Time dead_letters_kept_from_ = absl::InfinitePast();
  Time stores_leases_from_ = absl::InfiniteFuture();
  Time one_at_a_time_from_ = absl::InfiniteFuture();
  Time retains_acked_from_ = absl::InfiniteFuture();
  bool has_retained_acked_ = false;

  Copies copies_;
  std::map<std::uint64_t, std::vector<const Copy*>> streams_;  // delivered on each stream
  std::map<std::uint64_t, KeptStream> kept_streams_;           // those with keepalives
  std::uint64_t deliveries_ = 0;
  int open_pulls_ = 0;
  int crashes_ = 0;  // each counts once for every delivery of a message that it may have hidden
};

}  // namespace sluice::sim
