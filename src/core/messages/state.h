// SPDX-License-Identifier: Apache-2.0
#pragma once

// Everything the messaging machine has in memory: topics, subscriptions, receivers, snapshots
// and schemas, with the ledger and the effects. Plain data; the other files of this folder
// implement the rules on it.
//
// Threading: one thread, that of the machine.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "core/clock_doubt.h"
#include "core/messages/delivery_journal.h"
#include "core/messages/effects.h"
#include "core/messages/explain_types.h"
#include "core/messages/filter.h"
#include "core/messages/ledger.h"
#include "core/messages/limits.h"
#include "core/messages/push_window.h"
#include "core/messages/recent_items.h"
#include "core/messages/requests.h"
#include "core/messages/subscription_machine.h"
#include "core/sharing.h"

namespace sluice::core {

struct MessageState;
class SubscriptionState;

/// A topic and the extent of its messages. Outlives the deletion of the topic for as long as a
/// subscription or snapshot needs the messages.
struct TopicState {
  Incarnation incarnation = 0;
  TopicExtent extent;
  IdMap ids;
  /// The size and the unused rest of the newest id block, if this process has reserved it.
  std::uint64_t id_block_size = 0;
  std::uint64_t ids_left = 0;
  std::optional<Topic> topic;                         // nothing: deleted
  std::map<Incarnation, SubscriptionState*> readers;  // attached subscriptions
  /// Detached subscriptions still name the topic, but receive nothing and retain no message.
  std::map<Incarnation, SubscriptionState*> detached;
  std::size_t snapshots = 0;
  /// First message that the topic's own retention keeps.
  MessageSequence retained_from = 1;
  /// Messages published before this time have been checked against the topic's retention.
  Time retention_checked = absl::InfinitePast();
  bool is_retention_query_open = false;
  /// No stored message was published before this time.
  Time kept_since = absl::InfinitePast();
  Time next_early_release = absl::InfinitePast();  // see ReleaseEarly
  bool is_loading = false;
  std::deque<MessageSequence> pending_loads;  // start when the running load has ended
  /// The running load has found this message damaged, and is about to be repeated.
  std::optional<std::pair<MessageSequence, Status>> damage;
  AcceptedSchema accepted_schema;
  Status schema_error;  // not OK: publishing fails with this status
  SequenceSet lost;     // found missing after an accepted loss of the log
  UnsubscribedMessages unsubscribed;
  /// Until then, new messages are added to MessageState::tails.
  std::optional<Time> tailed_until;

  /// Messages that are never delivered again, although older ones may be (release.h). They are
  /// recorded like the acknowledgements of a subscription, under the topic's incarnation.
  SequenceSet released;
  std::optional<DeliveryJournal> release_journal;
  MessageSequence end_at_last_release = 0;

  DeliveryJournal& ReleaseJournal(MessageLedger& ledger) {
    return release_journal ? *release_journal : release_journal.emplace(ledger, incarnation);
  }
  [[nodiscard]] bool IsReleased(MessageSequence sequence) const {
    return sequence < extent.first_kept || released.Contains(sequence);
  }
};

/// A stream or a waiting pull.
struct Receiver {
  ReceiverId id = 0;
  ReceiverId owner = 0;  // of ordering keys
  SubscriptionState* subscription = nullptr;
  bool is_stream = false;
  std::string client_id;
  std::string peer;  // address of the client, for explanations
  Duration lease;
  // Streams only.
  std::int64_t outstanding_max = 0;        // zero: no limit
  std::int64_t outstanding_bytes_max = 0;  // zero: no limit
  std::int64_t outstanding = 0;
  std::int64_t outstanding_bytes = 0;
  std::size_t unwritten_bytes = 0;
  std::size_t response = 0;  // index of its last response in MessageEffects::deliveries, if there
  std::size_t response_bytes = 0;
  // Pulls only.
  std::size_t messages_max = 0;

  Time until = absl::InfiniteFuture();  // when the pull or the stream ends
};

/// A subscription with its deliveries: connects a SubscriptionMachine to the topic, the ledger
/// and the receivers.
class SubscriptionState final : public MessageSource, public DeliveryRecords {
 public:
  SubscriptionState(MessageState& s, Subscription subscription, TopicState& topic);

  /// Restarts delivery with only these ranges done, under a new Subscription::delivery.
  /// Messages that leave the backlog by this are counted under `cause`.
  void BeginDelivery(std::span<const SequenceRange> done, RemovalCause cause);
  void CountRemoval(RemovalCause cause, std::uint64_t count);
  [[nodiscard]] DeliveryConfig ConfigForDelivery() const;
  [[nodiscard]] DeliveryProperties properties() const {
    return {resource.config.is_exactly_once, resource.config.is_ordered};
  }
  /// Since the process started.
  [[nodiscard]] SubscriptionMachine::Stats stats() const;
  /// Null: not in memory, and `load_needed_at` is set.
  const MessageBatch* Batch(MessageSequence sequence);
  [[nodiscard]] bool IsWanted(const MessageView& message) const;
  /// Adds the decision of the filter to `filter_record`.
  void NoteFiltering(MessageSequence sequence, const MessageView& message, bool is_wanted);

  // --- MessageSource ---
  Answer Find(MessageSequence sequence, std::string* ordering_key) override;
  std::optional<std::uint32_t> Admit(MessageSequence sequence) override;
  // --- DeliveryRecords ---
  void PutDone(SequenceRange range) override { journal.PutDone(range); }
  void PutProgress(MessageSequence sequence, const DeliveryProgress& progress) override {
    journal.PutProgress(sequence, progress);
  }
  DeadLetterResult DeadLetter(MessageSequence sequence,
                              std::int32_t attempts) override;  // dead_letters.cc
  void LeaseEnded(ReceiverId receiver, std::uint32_t bytes) override;
  [[nodiscard]] bool IsOpen(ReceiverId owner) const override;

  MessageState& state;
  Subscription resource;
  const std::string full_name = resource.name.ToString();
  TopicState& topic;
  MessageFilter filter;
  DeliveryJournal journal;
  std::unique_ptr<SubscriptionMachine> machine;
  SubscriptionMachine::Stats earlier_stats;  // of the machines that a seek replaced

  std::vector<Receiver*> receivers;
  std::size_t next_receiver = 0;  // round robin
  /// First message that a pull needed and that is on disk.
  std::optional<MessageSequence> load_needed_at;
  // During a pull: the receiver, and how much of its response is filled.
  const Receiver* filling = nullptr;
  std::size_t filled_bytes = 0;
  std::size_t fill_bytes_max = 0;

  // Push subscriptions only.
  PushWindow window;
  Responsiveness pushes;
  bool is_waiting_to_push = false;          // is in MessageState::waiting_to_push
  std::optional<PushFailure> push_failure;  // the last one, without its response
  std::uint64_t pushes_failed_in_row = 0;

  // For explanations; not recorded.
  MessageSequence earlier_messages = 0;  // as in SubscriptionExplanation
  std::uint64_t redriven_to_others = 0;  // messages of its topic
  FilterRecord filter_record;
  /// Explanations wait no longer than this for a backlog on disk that the filter has not seen.
  std::optional<Time> filter_load_until;

  /// Messages recently forwarded to the dead letter topic, with their ids there.
  std::deque<std::pair<MessageSequence, MessageId>> recent_dead_letters;
  std::uint64_t dead_lettered_by_clients = 0;  // published there by a consumer
  std::uint64_t dead_lettered_unread = 0;
  bool is_unread_reported = false;

  // See RunFilterStep in maintenance.h.
  enum class Filtering : std::uint8_t { kOff, kQueued, kLoading };
  Filtering filtering = Filtering::kOff;  // kQueued: is in MessageState::filter_queue
  MessageSequence cursor_at_maintenance = 1;
  // How far the maintenance has searched for a first match of the filter.
  MessageSequence filter_trial_next = 0;
  std::size_t filter_trial_bytes = 0;

  bool is_due = false;                       // is in MessageState::due
  Time next_timer = absl::InfiniteFuture();  // its time in MessageState::timers
  /// Messages published before this time have been checked against the retention.
  Time retention_checked = absl::InfinitePast();
  bool is_retention_query_open = false;
};

/// An open search for the first message since a time, and its purpose.
struct TimeQuery {
  enum class Purpose : std::uint8_t { kSeek, kTopicRetention, kSubscriptionRetention };
  Purpose purpose = Purpose::kSeek;
  Incarnation resource = 0;  // of the subscription, or of the topic
  Time time;
  // As they were when the search started:
  Incarnation delivery = 0;  // for the retention of a subscription
  MessageSequence topic_end = 0;
};

/// An open request to a push endpoint.
struct OpenPush {
  Incarnation subscription = 0;
  LeaseToken token;
  SentRequest request;
  Claim claim = Claim::kOrdinary;
  std::int32_t attempt = 0;
  int open_at_start = 0;  // the subscription's requests, including this one
};

/// The least time that a lease has left after a pause, for the calls that are still to be read.
inline constexpr Duration kPauseGrace = absl::Seconds(1);

/// Extends all leases by `pause`, a time in which the server could not accept acknowledgements, and
/// to at least kPauseGrace from now.
void ExtendLeases(MessageState& s, Duration pause);

struct MessageState {
  MessageState(const MessageLimits& l, MessageLedger& led, MessageEffects& eff)
      : limits(l), ledger(led), effects(eff) {}

  const MessageLimits limits;
  MessageLedger& ledger;
  MessageEffects& effects;
  Status damage_met;  // by a load that was requested; see MessageMachine::TakeDamageMet

  Incarnation next_incarnation = 1;
  MessageId next_id = 0;  // of the next id block; while it is zero, sequences serve as ids
  /// Omits the backlogs and completions of the current machines, which Balance adds.
  WorkBalance balance;
  std::set<SubscriptionName> exempt_from_expiration;
  LeaseGeneration first_generation = 1;  // of this process
  ReceiverId next_receiver = 1;
  std::uint64_t next_query = 1;
  PushId next_push = 1;
  bool is_pushing = true;
  bool is_winding_down = false;
  Time now = absl::InfinitePast();  // the latest time that a call passed; never decreases
  /// Set during a stall (MessageMachine::SetStalled): the time up to which leases were extended.
  std::optional<Time> stalled_through;
  Time maintenance_due = absl::InfinitePast();
  ClockDoubt clock_doubt;

  /// Deleted topics included, while their messages are needed.
  absl::flat_hash_map<Incarnation, std::unique_ptr<TopicState>> topics_by_incarnation;
  std::map<TopicName, TopicState*> topics;  // without deleted ones
  std::map<SubscriptionName, std::unique_ptr<SubscriptionState>> subscriptions;
  absl::flat_hash_map<Incarnation, SubscriptionState*> subscriptions_by_incarnation;
  std::map<SnapshotName, Snapshot> snapshots;
  std::map<SchemaName, Schema> schemas;

  absl::flat_hash_map<ReceiverId, std::unique_ptr<Receiver>> receivers;
  /// A client that reconnects gets the ordering keys of its ended stream back. One open stream of
  /// a client at a time has them.
  struct KeyOwner {
    ReceiverId id = 0;
    Time last_stream_end = absl::InfiniteFuture();
  };
  std::map<std::pair<Incarnation, std::string>, KeyOwner> key_owners;  // by client id
  std::vector<SubscriptionState*> due;  // ServeSubscription must be called for these
  absl::btree_set<std::pair<Time, Incarnation>> timers;  // of subscriptions
  std::deque<Incarnation> filter_queue;                  // may name subscriptions that were deleted
  Time filter_step_due = absl::InfinitePast();
  absl::flat_hash_map<PushId, OpenPush> pushes;
  Capacity push_capacity{{static_cast<std::int64_t>(limits.pushes_max),
                          static_cast<std::int64_t>(limits.push_bytes_max)}};
  std::deque<Incarnation> waiting_to_push;  // subscriptions without a claim on that capacity
  absl::flat_hash_map<std::uint64_t, TimeQuery> queries;
  absl::flat_hash_map<Incarnation, SubscriptionState*> restoring;  // by delivery, until Start
  RecentItems<PushFailure> push_failures{{.count_each = limits.push_failures_per_subscription_max,
                                          .bytes_total = limits.push_failure_bytes_max}};
  RecentItems<MessageBatch> tails{
      {.bytes_each = limits.tail_bytes_per_topic_max, .bytes_total = limits.tail_bytes_max}};

  void Observe(Time t) {
    const Time before = std::exchange(now, std::max(now, t));
    if (stalled_through) {
      // Extending takes time in proportion to the leases, so it waits until one of them could end.
      if (now - *stalled_through >= kPauseGrace)
        ExtendLeases(*this, now - std::exchange(*stalled_through, now));
    } else if (now - before >= limits.pause_min && before != absl::InfinitePast()) {
      ExtendLeases(*this, now - before);
    }
  }
  /// The time by which resources and messages may expire irreversibly (core/clock_doubt.h).
  [[nodiscard]] Time sure_now() const { return clock_doubt.Sure(now); }
};

/// Requests a call of ServeSubscription in the next MessageMachine::Advance.
void MarkDue(MessageState& s, SubscriptionState& subscription);
/// Records that the subscription is in use, to the hour: its expiration counts from there.
void RecordUse(MessageState& s, SubscriptionState& subscription);

}  // namespace sluice::core
