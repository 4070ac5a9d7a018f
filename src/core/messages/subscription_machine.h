// SPDX-License-Identifier: Apache-2.0
#pragma once

// The deliveries of one subscription: which message goes to which receiver, for how long it is
// leased, and what an acknowledgement, a nack or an expired lease changes. Calls and times go in;
// deliveries, records and dead letters come out. No clock, thread, file or random source inside.
//
// A message is in one of four places:
//   done      in the set of done ranges; never delivered again
//   leased    delivered; the lease ends by acknowledgement, nack or deadline
//   waiting   to be retried, or blocked by its ordering key
//   fresh     at or after the cursor: takes no memory, however many there are
//
// Ordering: a message is delivered only when all earlier ones of its key are done or leased to the
// same receiver. An early acknowledgement, which arrives before that of an earlier message of the
// key, is kept with the leases that it waits for until the earlier messages are done; with
// exactly-once delivery it is refused as unordered instead. When a message fails, all later ones of
// its key are withdrawn and delivered again after it, a few at a time (key_window.h).
//
// A stream that replaces an ended one of its client is another receiver with the same owner. What
// was sent on the ended stream may have been lost, so the new one continues a key only after the
// client has acknowledged the key's last outstanding message or extended its lease.
//
// Without exactly-once delivery an expired lease can still be acknowledged until the message is
// delivered again.
//
// The members are defined in subscription_pull.cc (Pull, DropUnwanted), subscription_ack.cc
// (acknowledgements), subscription_failure.cc (nacks, expired leases, dead letters), and
// subscription_machine.cc.
//
// Threading: one thread. Ownership: source and records outlive the machine.

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "core/invariants.h"
#include "core/messages/delivery_types.h"
#include "core/messages/key_window.h"
#include "core/messages/redelivery.h"
#include "core/messages/sequence_set.h"
#include "sluice/time.h"

namespace sluice::core {

struct DeliveryConfig {
  bool is_ordered = false;
  bool is_exactly_once = false;
  std::optional<MessageRetryPolicy> retry;
  /// Failed deliveries after which a message goes to the dead letter topic.
  std::optional<std::int32_t> delivery_attempts_max;
  /// Messages in memory, leased and waiting. At the limit no fresh message is delivered.
  std::size_t held_max = 100'000;
};

/// Finds messages of the topic for the machine.
class MessageSource {
 public:
  enum class Answer : std::uint8_t {
    kFound,
    kUnwanted,  // filtered out, or no longer stored
    kOnDisk,    // Pull stops here; the caller loads the message and pulls again
  };
  virtual ~MessageSource() = default;
  virtual Answer Find(MessageSequence sequence, std::string* ordering_key) = 0;
  /// Called just before a message is delivered. Returns its size; nothing when it cannot be
  /// delivered now (payload on disk, receiver full), which ends the pull.
  virtual std::optional<std::uint32_t> Admit(MessageSequence sequence) = 0;
};

/// What happened to a message that reached the limit of attempts.
enum class DeadLetterResult : std::uint8_t {
  kForwarded,  // appended to the dead letter topic in this step
  kPending,    // its payload is on disk; RetryDeadLetters tries again
  kNoTopic,    // the dead letter topic is gone: delivery continues
};

/// Records changes. The engine makes them durable before any effect of them leaves the process.
class DeliveryRecords {
 public:
  virtual ~DeliveryRecords() = default;
  /// The whole range is done; replaces all ranges and progress recorded inside it.
  virtual void PutDone(SequenceRange range) = 0;
  virtual void PutProgress(MessageSequence sequence, const DeliveryProgress& progress) = 0;
  /// The message reached the limit of attempts. After kForwarded, a PutDone that covers it follows;
  /// both must become durable together or not at all.
  virtual DeadLetterResult DeadLetter(MessageSequence sequence, std::int32_t attempts) = 0;
  /// Not recorded: the receiver no longer holds a message of this size.
  virtual void LeaseEnded(ReceiverId receiver, std::uint32_t bytes) = 0;
  /// Whether the owner of a key is a stream that is still open, and can get more of its messages.
  [[nodiscard]] virtual bool IsOpen(ReceiverId owner) const = 0;
};

class SubscriptionMachine {
 public:
  /// Generations count up from `first_generation`, which must exceed all of earlier processes.
  SubscriptionMachine(DeliveryConfig config, LeaseGeneration first_generation,
                      MessageSource& source, DeliveryRecords& records);

  // --- Recovery: before any other call; ranges first. ---
  void RestoreDone(SequenceRange range);
  void RestoreProgress(MessageSequence sequence, const DeliveryProgress& progress);

  /// Sets the last message of the topic, which never decreases.
  void SetTopicEnd(MessageSequence last);
  /// Applies to everything that happens from here on.
  void SetConfig(const DeliveryConfig& config);

  static constexpr std::size_t kAllKeys = std::numeric_limits<std::size_t>::max();
  /// Returns up to `messages_max` messages, each leased until `now + lease`. The messages of a key
  /// go together to one `owner`; zero: the receiver. It gets at most `keys_max` keys that it does
  /// not own already; messages of further keys wait for the next pull.
  std::vector<Delivery> Pull(std::size_t messages_max, Duration lease, ReceiverId receiver,
                             Time now, ReceiverId owner = 0, std::size_t keys_max = kAllKeys);
  /// Returns one outcome for each token, in the order given. The tokens are applied in the order of
  /// their messages, so a request may name messages of one key in any order.
  std::vector<AckOutcome> Acknowledge(std::span<const LeaseToken> tokens, Time now);
  /// The lease ends at `now + extension`; zero is a nack. False: not the current lease, and nothing
  /// changed.
  bool ModifyDeadline(const LeaseToken& token, Duration extension, Time now);
  /// A nack after which the message waits for at least `delay`.
  bool Nack(const LeaseToken& token, Duration delay, Time now);
  /// Ends the lease of a message that never left for its receiver: not a failure, and ready at
  /// once. False: as for ModifyDeadline.
  bool Return(const LeaseToken& token, Time now);
  /// Marks the range done, leased messages included: they expired, were lost, or were removed.
  /// Returns how many of them were not done before.
  std::uint64_t Drop(SequenceRange range);
  /// Marks the fresh messages done that the source does not want, without a pull. Continues where
  /// the last call ended, and examines at most `*budget` messages, which it subtracts. Stops at a
  /// message on disk, and at `held_max` done ranges. Returns whether a later call has more to do.
  bool DropUnwanted(std::size_t* budget);

  /// Extends all leases by `pause`, in which the process stood still, and to at least `grace` from
  /// `now`.
  void ExtendLeases(Duration pause, Duration grace, Time now);

  /// Ends expired leases, a bounded number in each call.
  void Advance(Time now);
  /// Tries again to forward messages to the dead letter topic whose payload was on disk.
  void RetryDeadLetters(Time now);
  [[nodiscard]] std::optional<MessageSequence> FirstPendingDeadLetter() const;
  /// When the next lease ends or the next waiting message becomes ready; InfiniteFuture: never.
  [[nodiscard]] Time NextDeadline(Time now) const;

  /// In verify.cc. Takes time in proportion to the held messages.
  void Verify(Invariants& all) const;

  // --- For explanations ---
  struct MessageLocation {
    enum class Place : std::uint8_t { kDone, kFresh, kWaiting, kLeased, kAcknowledged };
    Place place = Place::kDone;  // kAcknowledged: early, and kept
    std::int32_t failures = 0;
    Time until = absl::InfinitePast();  // leased: its deadline; waiting: not delivered before
    ReceiverId receiver = 0;            // leased; zero: of an earlier process
    MessageSequence behind = 0;         // the first message of its key that is not done
    bool is_dead_letter_pending = false;
  };
  [[nodiscard]] MessageLocation Locate(MessageSequence sequence) const;
  /// What could be delivered, and when more can.
  struct Readiness {
    bool has_fresh = false;
    bool is_full = false;  // held_max
    Time next_ready = absl::InfiniteFuture();
    Time next_lease_end = absl::InfiniteFuture();
  };
  [[nodiscard]] Readiness GetReadiness() const;
  /// The oldest of the messages that have failed most often.
  struct WorstMessage {
    MessageSequence sequence = 0;
    std::int32_t failures = 0;
    std::string_view ordering_key;  // valid until the next change
    std::size_t held_behind = 0;    // later messages of its key
  };
  [[nodiscard]] std::optional<WorstMessage> FindWorstMessage() const;
  /// All fresh messages are at or after it.
  [[nodiscard]] MessageSequence cursor() const { return cursor_; }

  [[nodiscard]] std::size_t held_count() const { return held_.size(); }
  [[nodiscard]] std::size_t leased_count() const { return deadlines_.size(); }
  [[nodiscard]] const SequenceSet& done() const { return done_; }
  [[nodiscard]] MessageSequence topic_end() const { return topic_end_; }
  [[nodiscard]] LeaseGeneration next_generation() const { return next_generation_; }

  /// Since the machine was created.
  struct Stats {
    std::uint64_t delivered = 0;
    std::uint64_t redelivered = 0;  // of these, as far as this machine knows
    std::uint64_t acknowledged = 0;
    std::uint64_t failed = 0;
    std::uint64_t dead_lettered = 0;
  };
  [[nodiscard]] const Stats& stats() const { return stats_; }
  [[nodiscard]] std::uint64_t backlog() const { return topic_end_ - done_.size(); }
  /// The messages that an acknowledgement or the dead letter policy has taken out of the backlog.
  [[nodiscard]] std::uint64_t completed_count() const { return completed_count_; }

 private:
  enum class Place : std::uint8_t { kLeased, kAcked, kWaiting };  // kAcked: early, and kept
  struct Key {
    absl::btree_set<MessageSequence> outstanding;  // leased, and early acknowledgements
    absl::btree_set<MessageSequence> waiting;      // only the first of these is in `ready_`
    ReceiverId owner = 0;                          // of those in `outstanding`
    /// Until this time the owner may still process messages that were withdrawn from it.
    Time busy_until = absl::InfinitePast();
    /// The records of those in `outstanding` up to this one are complete.
    MessageSequence recorded_through = 0;
    KeyWindow window;  // limits `outstanding`
    /// The last message that was redelivered. Those after it are redelivered, too, even when
    /// earlier leases of them are acknowledged.
    LeaseToken last_redelivered;
  };
  using Keys = std::map<std::string, Key, std::less<>>;
  struct Held {
    Place place = Place::kWaiting;
    std::int32_t failures = 0;
    std::uint32_t bytes = 0;  // leased
    bool was_delivered = false;
    /// Outstanding: the client has extended or acknowledged this lease, so it has the message.
    bool has_arrived = false;
    /// Of the lease; waiting: of the lease that expired, or zero.
    LeaseGeneration generation = 0;
    ReceiverId receiver = 0;  // leased
    Time until = absl::InfinitePast();
    Keys::iterator key;  // keys_.end(): without a key
  };
  using Entry = std::pair<const MessageSequence, Held>;
  using Queue = absl::btree_set<std::pair<Time, MessageSequence>>;
  /// The receiver of one call of Pull.
  struct Puller {
    ReceiverId receiver = 0;
    ReceiverId owner = 0;
    Time now;
    Time deadline;              // of the leases
    std::size_t keys_left = 0;  // keys that it may get in addition to its own
  };
  enum class Failure : std::uint8_t { kNack, kExpiry };

  bool HasKey(const Held& held) const { return held.key != keys_.end(); }
  /// Null: not the current lease, or expired.
  Entry* FindLease(const LeaseToken& token, Time now);

  // --- Pull ---
  bool CanDeliver(const Entry& entry, const Puller& puller) const;
  /// Whether a message that is sent to `receiver` now cannot arrive without the key's outstanding
  /// ones. The receiver belongs to the key's owner.
  bool FollowsOutstanding(const Key& key, ReceiverId receiver) const;
  /// Whether the message is of a key that the puller does not own, and it may get no more keys.
  bool IsOverKeyLimit(const Entry& entry, const Puller& puller) const;
  /// Whether the pull may read on after a message that its key's narrow window blocks.
  bool MayScanFurther(Time now);
  /// Restored messages wait until the cursor has passed all before them. An earlier process held or
  /// filtered those, so they fit.
  bool HasRoomFor(MessageSequence fresh) const {
    return held_.size() < config_.held_max || fresh < restored_through_;
  }
  /// False: the pull is over.
  bool PullWaiting(std::size_t messages_max, Puller& puller, std::vector<Delivery>* deliveries);
  /// Stops after `blocked_max` messages that are blocked by earlier ones of their keys.
  void PullFresh(std::size_t messages_max, std::size_t blocked_max, Puller& puller,
                 std::vector<Delivery>* deliveries);
  Delivery Lease(Entry& entry, Puller& puller, std::uint32_t bytes);
  void ReportLeaseEnd(const Held& held);

  // --- Acknowledgements ---
  AckOutcome AcknowledgeOne(const LeaseToken& token, Time now);
  AckOutcome AcknowledgeLate(const LeaseToken& token);
  void MarkDone(MessageSequence sequence);
  /// Marks early acknowledgements of the key done that wait for nothing, and erases the key when it
  /// has no messages left.
  void ReleaseKey(Keys::iterator key);

  // --- Failures ---
  void Fail(MessageSequence sequence, Failure failure, Time now, Duration delay_min = {});
  /// False: the message may be delivered again.
  bool ForwardDeadLetter(MessageSequence sequence, Failure failure);
  /// Withdraws the later messages of the key; `failure` is that of message `sequence`.
  void WithdrawAfter(MessageSequence sequence, Keys::iterator key, Failure failure);

  // --- Places ---
  /// Adds a held message that is in no place yet.
  Entry& AddHeld(MessageSequence sequence, std::string_view ordering_key);
  void PutWaiting(Entry& entry, Time until);
  /// Removes the message from the sets of its place.
  void Unlink(Entry& entry);
  /// Erases a message that is done and in no place any more.
  void EraseHeld(const Entry& entry);
  void RemoveFromFailing(const Entry& entry);
  void SetBusyUntil(Key* key, Time until);

  // --- Records ---
  void RecordProgress(const Entry& entry);
  /// Whether the lease is recorded, so that its record must be kept up to date.
  bool IsRecorded(const Entry& entry) const {
    return config_.is_exactly_once ||
           (HasKey(entry.second) && entry.first <= entry.second.key->second.recorded_through);
  }
  /// Records an early acknowledgement and the leases that it waits for.
  void RecordEarlyAck(const Entry& entry);

  DeliveryConfig config_;
  LeaseGeneration next_generation_;
  MessageSource& source_;
  DeliveryRecords& records_;

  SequenceSet done_;
  MessageSequence cursor_ = 1;  // at or after it, only restored messages are held
  MessageSequence topic_end_ = 0;
  MessageSequence restored_through_ = 0;
  MessageSequence unexamined_ = 1;  // where DropUnwanted continues
  Keys keys_;
  absl::flat_hash_map<MessageSequence, Held> held_;
  Queue deadlines_;                          // of leases
  absl::btree_multiset<Time> key_releases_;  // `busy_until` of keys, unless it has passed
  Queue ready_;                              // waiting messages, only the first of each key
  static constexpr std::size_t kSkippedMax = 1000;
  std::size_t skipped_ = 0;  // messages blocked by narrow windows, in this interval
  Time next_scan_at_ = absl::InfinitePast();  // when the interval ends
  absl::btree_set<MessageSequence> pending_dead_letters_;
  /// Unacknowledged messages that have failed, by their negated failures: the worst is first.
  absl::btree_set<std::pair<std::int32_t, MessageSequence>> failing_;
  Stats stats_;
  std::uint64_t completed_count_ = 0;
};

}  // namespace sluice::core
