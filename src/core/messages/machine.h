// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state machine of the messaging service: topics, subscriptions, snapshots and schemas.
// Commands and times go in; changes (to the ledger) and effects come out. No clock, thread, file,
// socket or random source inside.
//
// Memory holds all resources, the done ranges and held messages of each subscription
// (subscription_machine.h), and the messages that the ledger caches; never a whole backlog.
//
// The members are defined in the files that README.md names for each subject.
//
// Threading: one thread. Ownership: ledger and effects outlive the machine.
// Failure: client errors are statuses, with nothing changed; broken invariants end the process.
// After ColdRead(), run the load in `effects` and repeat the command.

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/message_names.h"
#include "core/clock_doubt.h"
#include "core/messages/delivery_types.h"
#include "core/messages/effects.h"
#include "core/messages/explain_types.h"
#include "core/messages/ledger.h"
#include "core/messages/limits.h"
#include "core/messages/requests.h"
#include "core/messages/resources.h"
#include "core/messages/schema.h"
#include "core/responsiveness.h"
#include "sluice/status.h"

namespace sluice::core {

struct MessageState;  // state.h

class MessageMachine {
 public:
  MessageMachine(const MessageLimits& limits, MessageLedger& ledger, MessageEffects& effects);
  ~MessageMachine();
  MessageMachine(const MessageMachine&) = delete;
  MessageMachine& operator=(const MessageMachine&) = delete;

  // --- Recovery: before any command, in this order ---
  /// `life` counts the starts of a process on this data, from 1: it keeps lease generations unique.
  void RestoreCounters(Incarnation next_incarnation, std::uint64_t life);
  void RestoreExtent(Incarnation topic, const TopicExtent& extent);
  void RestoreIdBlock(Incarnation topic, const IdBlock& block);
  void RestoreTopic(const Topic& topic);
  void RestoreSchema(const Schema& schema);
  void RestoreSnapshot(const Snapshot& snapshot);
  /// Followed by the records of all subscriptions: ranges first, then progress.
  void RestoreSubscription(const Subscription& subscription);
  /// `delivery` may also be a topic, whose released messages the range then has.
  void RestoreDone(Incarnation delivery, SequenceRange range);
  void RestoreProgress(Incarnation delivery, MessageSequence sequence,
                       const DeliveryProgress& progress);
  void Start(Time now);

  /// The engine records it in every frame; never decreases.
  [[nodiscard]] Incarnation next_incarnation() const;
  /// Gives new messages ids from `first` on. Until this is called, their ids are their sequences.
  void BeginIds(MessageId first);
  /// The lowest id that no topic has reserved; zero before BeginIds.
  [[nodiscard]] MessageId next_id() const;
  /// Requires: the topic's messages are stored.
  [[nodiscard]] MessageId IdOf(Incarnation topic, MessageSequence sequence) const;

  // --- Topics ---
  /// Errors: ALREADY_EXISTS; NOT_FOUND for the schema or a revision; INVALID_ARGUMENT for a
  /// first revision newer than the last; RESOURCE_EXHAUSTED at topics_max.
  StatusOr<Topic> CreateTopic(const TopicName& name, TopicConfig config);
  /// Errors: NOT_FOUND; those of `change`; those of the schema settings.
  StatusOr<Topic> UpdateTopic(const TopicName& name, const TopicChange& change);
  StatusOr<Topic> GetTopic(const TopicName& name) const;
  /// Topics of a project in name order, after `after_id`. Without a project, the first of each.
  [[nodiscard]] std::vector<Topic> ListTopics(std::string_view project, std::string_view after_id,
                                              std::size_t count_max) const;
  /// Subscriptions stay, with their backlog. Errors: NOT_FOUND.
  Status DeleteTopic(const TopicName& name);
  /// Names, in order, after `after`. Errors: NOT_FOUND.
  StatusOr<std::vector<std::string>> TopicSubscriptions(const TopicName& name,
                                                        std::string_view after,
                                                        std::size_t count_max) const;
  StatusOr<std::vector<std::string>> TopicSnapshots(const TopicName& name, std::string_view after,
                                                    std::size_t count_max) const;
  /// Errors: NOT_FOUND, also for a topic whose schema was deleted.
  StatusOr<std::variant<Published, SchemaCheckNeeded>> Publish(
      const TopicName& name, std::shared_ptr<const MessagePayload> messages,
      const AcceptedSchema& checked, Time now);

  // --- Subscriptions ---
  /// Errors: ALREADY_EXISTS; NOT_FOUND for the topic or the dead letter topic;
  /// RESOURCE_EXHAUSTED at subscriptions_max.
  StatusOr<Subscription> CreateSubscription(const SubscriptionName& name, const TopicName& topic,
                                            SubscriptionConfig config, Time now);
  StatusOr<Subscription> UpdateSubscription(const SubscriptionName& name,
                                            const SubscriptionChange& change, Time now);
  StatusOr<Subscription> GetSubscription(const SubscriptionName& name) const;
  [[nodiscard]] std::vector<Subscription> ListSubscriptions(std::string_view project,
                                                            std::string_view after_id,
                                                            std::size_t count_max) const;
  Status DeleteSubscription(const SubscriptionName& name);
  /// Drops the backlog and the leases. Errors: NOT_FOUND.
  Status DetachSubscription(const SubscriptionName& name);
  /// These subscriptions do not expire, whatever their settings. Replaces the previous list.
  void ExemptFromExpiration(std::span<const SubscriptionName> names);

  // --- Deliveries. Errors: NOT_FOUND; FAILED_PRECONDITION when detached. ---
  /// The response is a DeliverMessages for the returned receiver, at the latest after `wait`; for
  /// messages that are being read from disk, 2 seconds later.
  StatusOr<ReceiverId> Pull(const SubscriptionName& name, std::size_t messages_max, Duration wait,
                            Time now);
  StatusOr<StreamOpened> OpenStream(const SubscriptionName& name, const StreamRequest& request,
                                    Time now);
  void SetStreamLease(ReceiverId stream, Duration lease);
  /// This many bytes of messages were written to the client's connection.
  void StreamWritten(ReceiverId stream, std::size_t bytes);
  void CloseStream(ReceiverId stream);
  /// Errors: INVALID_ARGUMENT for an id that is invalid or of another subscription, after the
  /// others were applied; with exactly-once delivery such an id is stale instead. Ids of deleted
  /// subscriptions are always stale.
  StatusOr<AckReport> Acknowledge(const SubscriptionName& name, std::span<const AckId> ids,
                                  Time now);
  /// One extension for all ids, or one for each; zero is a nack. Outcomes: kDone or kStale. Errors:
  /// as for Acknowledge.
  StatusOr<AckReport> ModifyDeadlines(const SubscriptionName& name, std::span<const AckId> ids,
                                      std::span<const Duration> extensions, Time now);
  /// Takes back messages that never left for their receiver; this is not a failed delivery.
  /// Outcomes: as for ModifyDeadlines.
  StatusOr<AckReport> Return(const SubscriptionName& name, std::span<const AckId> ids, Time now);
  void PushFinished(PushId id, const PushOutcome& outcome, Time now);
  /// No push request starts between these two calls. Initially, requests start.
  void HoldPushes();
  void StartPushes(Time now);
  /// From now on, only endpoints that acknowledge quickly get pushes.
  void WindDown();
  void AddOpenPushes(StartRange* starts) const;
  [[nodiscard]] bool has_open_pushes() const;

  // --- Removal from a backlog, also of leased messages, in ascending order. Errors: NOT_FOUND;
  // FAILED_PRECONDITION when detached. ---
  /// Appends each letter to the topic of its source, without the attributes of a dead letter and
  /// for the source alone, and removes it from the backlog of `name`: all in one step.
  /// Errors: also those of Publish; FAILED_PRECONDITION when the topic of the source was deleted.
  StatusOr<std::variant<RemovalReport, SchemaCheckNeeded>> Redrive(const SubscriptionName& name,
                                                                   const RedriveRequest& request,
                                                                   Time now);
  /// `incarnation`: MessagePage::subscription.
  StatusOr<RemovalReport> DeleteMessages(const SubscriptionName& name, Incarnation incarnation,
                                         std::span<const MessageSequence> messages, Time now);

  // --- Seek and snapshots ---
  /// Returns the number of the search whose TimeFound completes the seek; zero: done already.
  /// Errors: NOT_FOUND; FAILED_PRECONDITION when detached.
  StatusOr<std::uint64_t> SeekToTime(const SubscriptionName& name, Time time, Time now);
  /// Errors: also FAILED_PRECONDITION for a snapshot of another topic.
  Status SeekToSnapshot(const SubscriptionName& name, const SnapshotName& snapshot, Time now);
  /// May return ColdRead(). Errors: NOT_FOUND; ALREADY_EXISTS; FAILED_PRECONDITION when it
  /// would live less than an hour.
  StatusOr<Snapshot> CreateSnapshot(const SnapshotName& name, const SubscriptionName& source,
                                    std::string shown, Time now);
  StatusOr<Snapshot> UpdateSnapshot(const SnapshotName& name, const SnapshotChange& change);
  StatusOr<Snapshot> GetSnapshot(const SnapshotName& name) const;
  /// Each without `done`.
  [[nodiscard]] std::vector<Snapshot> ListSnapshots(std::string_view project,
                                                    std::string_view after_id,
                                                    std::size_t count_max) const;
  Status DeleteSnapshot(const SnapshotName& name);

  // --- Schemas. Errors: those of schema.h; ALREADY_EXISTS; NOT_FOUND; RESOURCE_EXHAUSTED. ---
  StatusOr<Schema> CreateSchema(const SchemaName& name, SchemaDraft draft, Time now);
  StatusOr<Schema> GetSchema(const SchemaName& name) const;
  /// Each with its latest revision only.
  [[nodiscard]] std::vector<Schema> ListSchemas(std::string_view project, std::string_view after_id,
                                                std::size_t count_max) const;
  StatusOr<Schema> CommitSchema(const SchemaName& name, SchemaDraft draft, Time now);
  StatusOr<Schema> RollbackSchema(const SchemaName& name, std::string_view revision, Time now);
  StatusOr<Schema> DeleteSchemaRevision(const SchemaName& name, std::string_view revision);
  Status DeleteSchema(const SchemaName& name);

  // --- IAM policies. Errors: NOT_FOUND; ABORTED when `revision` is not the current one. ---
  StatusOr<MessagePolicy> GetPolicy(const MessageResource& resource) const;
  StatusOr<MessagePolicy> SetPolicy(const MessageResource& resource, std::string bytes,
                                    std::optional<std::uint64_t> revision);

  // --- Results of effects. Unknown ones are ignored. ---
  /// The ledger has the message in memory, and perhaps some that follow, unless it was erased.
  void MessagesLoaded(const LoadMessages& request, Time now);
  /// The load has found damage. Until MessagesLoaded, pulls that need the message fail. Streams end
  /// with UNAVAILABLE, because clients would not reopen them after another error.
  void MessagesDamaged(const LoadMessages& request, const Status& cause, Time now);
  /// The error of such a message, if it was requested since the last call.
  Status TakeDamageMet();
  /// Whether the message will never be delivered again, so that it may be gone from the disk.
  [[nodiscard]] bool IsReleased(Incarnation topic, MessageSequence sequence) const;
  /// The messages are lost, as after damage to the disk. Subscriptions continue after them.
  void MessagesLost(Incarnation topic, SequenceRange lost, Time now);
  /// `found`: nothing when all stored messages are older. Returns whether a client waits for it.
  bool TimeFound(const FindByTime& query, std::optional<MessageSequence> found, Time now);

  /// Does everything that is due at `now`: ends leases, delivers messages, runs maintenance. Called
  /// after every batch of commands and whenever NextDeadline() has come.
  void Advance(Time now);
  /// Until the next call, nothing expires by time that is in doubt. May be called before Start.
  void SetClockDoubt(const ClockDoubt& doubt);
  /// Time in which the server did not run does not count towards the expiration of subscriptions.
  void AddDowntime(Duration downtime);
  /// A stall is a time in which nothing can leave the server, because it cannot commit. Like a
  /// pause of the process, it does not count against a message: no lease ends by its deadline,
  /// nothing is delivered or pushed, and pulls keep waiting. Commands, outcomes and retention still
  /// apply. The stall is taken to have begun at the previous call that passed a time. Requires:
  /// Start was called.
  void SetStalled(bool is_stalled, Time now);
  [[nodiscard]] Time NextDeadline() const;
  /// Checks the invariants of everything in memory, for tests and the simulator. Requires: Start
  /// was called. Errors: INTERNAL, with the first one that does not hold.
  [[nodiscard]] Status Verify() const;

  // --- Explanations. Errors: NOT_FOUND. ---
  /// Of at most `count_max` subscriptions behind `after`, in name order.
  [[nodiscard]] std::vector<SubscriptionStats> Stats(
      const std::optional<SubscriptionName>& after = std::nullopt,
      std::size_t count_max = std::numeric_limits<std::size_t>::max()) const;
  /// Reads messages of the backlog after `after`, leased ones included, and changes nothing. A page
  /// that is short or empty may still not be the last. May return ColdRead().
  StatusOr<MessagePage> Peek(const SubscriptionName& name, MessageId after, std::size_t count_max,
                             Time now);
  /// Reads the messages of a topic after `after`, or else its latest ones. For a while after each
  /// call, new messages stay in memory even if no subscription needs them. May return ColdRead().
  StatusOr<TailPage> Tail(const TopicName& name, std::optional<MessageId> after,
                          std::size_t count_max, Time now);
  /// `message`: explains this one, too. May return ColdRead().
  StatusOr<SubscriptionExplanation> Explain(const SubscriptionName& name,
                                            std::optional<MessageId> message, Time now);
  StatusOr<TopicExplanation> ExplainTopic(const TopicName& name) const;
  /// The names of all topics, subscriptions, snapshots and schemas, in all projects, and of the
  /// deleted topics to which subscriptions still send their dead letters.
  [[nodiscard]] std::vector<std::string> ResourceNames() const;
  [[nodiscard]] WorkBalance Balance() const;

 private:
  std::unique_ptr<MessageState> state_;
};

}  // namespace sluice::core
