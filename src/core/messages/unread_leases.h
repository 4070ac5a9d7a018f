// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rule for the messages of one subscription that were sent on a stream, but that its client has
// not read. Google's clients stop reading while they are full, and confirm each message that they
// read by extending its lease. So no handler has seen a message that they have not named in a call.
//
// An unread message has not failed. Its lease is extended while the stream is alive (Keep), and its
// expiry may be free afterwards (Excuse). It is never taken back for another client, because its
// copy in the stream would then run too. So a client must get few messages that it will not read,
// which is what the queries about a stream are for.
//
// The API does not say which streams belong to one client, so there are two guesses:
//   group     The streams that one connection or client id has opened together. They share a limit.
//   account   The streams with one client id, also those that have ended. What the client has read
//             from an ended stream counts against its open ones, if it announces its receipts or
//             has several streams.
//
// A receiver that was not given to Open, such as a pull, is exempt: calls with its id do nothing,
// and the queries accept null for it.
//
// Threading: one thread.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "absl/container/btree_map.h"
#include "base/invariants.h"
#include "core/messages/delivery_types.h"
#include "core/messages/requests.h"
#include "sluice/time.h"

namespace sluice::core {

/// A number of leased messages, and their size.
struct Holding {
  std::int64_t messages = 0;
  std::int64_t bytes = 0;

  void Add(const Holding& more, std::int64_t sign = 1) {
    messages += sign * more.messages;
    bytes += sign * more.bytes;
  }
  friend bool operator==(const Holding&, const Holding&) = default;
};

class UnreadLeases {
 public:
  struct Stream;
  struct Lease {
    ReceiverId receiver = 0;
    LeaseGeneration generation = 0;
    std::uint32_t bytes = 0;
  };
  /// What is known of a message's last lease. It is kept with the message.
  struct Receipt {
    /// True if the client has named the lease in a call. That proves that it has the message.
    bool has_arrived = false;
    bool was_kept = false;  // true if the lease was extended because it was unread
    /// When any lease of the message first expired unread without counting as a failure.
    Time excused_at = absl::InfiniteFuture();

    void BeginLease() { has_arrived = was_kept = false; }
    [[nodiscard]] bool is_unread() const { return was_kept && !has_arrived; }
  };

  /// No stream can hold more than `held_max` messages, whatever limit it announces.
  explicit UnreadLeases(std::size_t held_max);
  ~UnreadLeases();

  // --- Streams ---
  /// Returns the stream, which is valid until Close. If a stream with the same client id has ended
  /// before, the client has outlived the leases before `outlived`. Otherwise, pass zero.
  const Stream* Open(ReceiverId id, const StreamRequest& request, LeaseGeneration outlived,
                     Time now);
  void Close(ReceiverId id);
  void SetLease(ReceiverId id, Duration lease);
  void KeepAlive(ReceiverId id, Time now);
  /// Reports that some client of the subscription extends leases, and so may be full.
  void NoteExtension(Time now) { last_extension_ = now; }
  /// Leaves out a time in which the server could not hear from its clients.
  void SkipPause(Duration pause, Time now);

  // --- Leases ---
  void LeasesBegan(ReceiverId id, const Holding& sent, Time now);
  /// Returns whether the lease has counted against any stream.
  bool LeaseEnded(ReceiverId id, std::uint32_t bytes, bool has_arrived, Time now);
  /// Reports that all leases have ended at once, as in a seek.
  void ForgetLeases();
  /// Reports that the client has named the lease.
  void Confirm(const Lease& lease, Receipt& receipt);
  /// Is called at the deadline of a lease. Returns the time by which to extend it because its
  /// message still lies unread in its stream, or zero to let it expire.
  [[nodiscard]] Duration Keep(const Lease& lease, Receipt& receipt, Time now);
  /// Is called when a lease expires. Returns whether that is free, because no handler has seen it.
  [[nodiscard]] bool Excuse(const Lease& lease, Receipt& receipt, Time now) const;

  // --- What a stream should get ---
  /// Returns the stream's part of what its client still holds from streams that have ended, and of
  /// the `restored` leases, which an earlier process has granted to unknown clients.
  [[nodiscard]] Holding CarriedBy(const Stream* stream, std::int64_t restored) const;
  /// Returns the part of one of its limits that the stream may use.
  [[nodiscard]] static std::int64_t ShareOf(const Stream* stream, std::int64_t limit);
  /// Returns how many more messages a stream that announces no limit may get. It gets more as its
  /// client confirms or finishes messages. Returns nothing if this does not bound the stream.
  [[nodiscard]] std::optional<std::int64_t> RoomWithoutLimit(const Stream* stream, Time now) const;
  /// Returns how much more the stream may get in new messages, apart from its own limits. A client
  /// with many streams gets its limits once, and more only as it reads or finishes messages.
  [[nodiscard]] static Holding RoomForNew(const Stream* stream, Time now);
  /// Returns when either of these rooms may grow by time alone, or InfiniteFuture.
  [[nodiscard]] static Time NextRoom(const Stream* stream, Time now);
  /// Whether the stream's client may not read another message soon, counting all its streams.
  [[nodiscard]] static bool IsNearlyFull(const Stream* stream);
  [[nodiscard]] static bool AreOfOneClient(const Stream* one, const Stream* other);
  /// Returns the number of the stream's unread messages, once one of them has outlasted its lease.
  [[nodiscard]] static std::int64_t CountUnread(const Stream* stream);

  struct CurrentLease {
    Lease lease;
    bool has_arrived = false;
  };
  /// Recounts all counters from the subscription's current leases.
  void Verify(std::span<const CurrentLease> leases, Invariants& all) const;

 private:
  /// Returns null unless the stream is open, or has ended and still has leases.
  [[nodiscard]] Stream* Find(ReceiverId id) const;
  /// Whether a message that the stream's client has not named is likely to be unread.
  [[nodiscard]] bool IsLikelyToConfirm(const Stream& stream, Time now) const;

  const std::int64_t held_max_;
  absl::btree_map<ReceiverId, std::unique_ptr<Stream>> streams_;
  std::int64_t limits_ = 0;  // the sum of Stream::reachable over the open streams
  Time last_extension_ = absl::InfinitePast();
};

}  // namespace sluice::core
