// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides how receivers share a limit on requests in flight (slots) and on their bytes. The same
// rule applies to a queue, to all tasks of the server, and to all of its pushes.
//
// Any receiver may use the first four fifths of a limit. The last fifth is a reserve, which keeps
// receivers that hang from taking every slot. A request may use the reserve only if it qualifies
// for a ReserveClass. That depends on its receiver (responsiveness.h). A receiver is "responding"
// if it has a recent success and its open requests are not overdue. It "owes a response" if
// requests have gone unanswered, so that it may be hanging. docs/internals/scheduler.md has an
// example.
//
// Threading: one thread. Failure: none.

#include <cstdint>
#include <limits>
#include <optional>
#include <utility>

#include "core/responsiveness.h"
#include "sluice/time.h"

namespace sluice::core {

/// The part of the reserve against which a request is counted.
enum class ReserveClass : std::uint8_t {
  /// The reserve has not been reached, or the receiver is responding. In the reserve, a responding
  /// receiver may leave two requests or a twentieth of the limit unanswered, whichever is more. Its
  /// requests in flight may also use at most eight times the capacity that is still free.
  kOrdinary,
  /// A probe is a request that tests whether a receiver works. It goes to a receiver that is not
  /// known to respond and does not owe a response. All probes together may take a seventh of the
  /// limit.
  kProbe,
  /// A probe to a host that still has an unanswered probe from another key, or that works but has
  /// used up what kOrdinary allows. These probes together may take a fortieth of the limit, so that
  /// a host cannot fill the reserve through its many
  /// keys.
  kSecondProbe,
};

/// A limit on slots and bytes, and how much of it is in use. A request may start while any bytes
/// are free, so the last request can exceed the limit on bytes.
class Capacity {
 public:
  static constexpr std::int64_t kNoByteLimit = std::numeric_limits<std::int64_t>::max() / 128;
  /// A receiver may hold at most this many times the capacity that is still free.
  static constexpr std::int64_t kShare = 8;

  explicit Capacity(Load limit) : limit_(limit) {}
  void SetSlots(std::int64_t slots) { limit_.slots = slots; }

  void Take(ReserveClass reserve_class, std::int64_t bytes);
  void Release(ReserveClass reserve_class, std::int64_t bytes);

  [[nodiscard]] const Load& used() const { return used_; }
  [[nodiscard]] bool has_room() const {
    return used_.slots < limit_.slots && used_.bytes < limit_.bytes;
  }
  [[nodiscard]] bool is_reserve_reached() const {
    return IsInReserve(&Load::slots) || IsInReserve(&Load::bytes);
  }
  /// Returns whether a larger part of the bytes is in use than of the slots.
  [[nodiscard]] bool is_short_of_bytes() const {
    return static_cast<double>(used_.bytes) / static_cast<double>(limit_.bytes) >
           static_cast<double>(used_.slots) / static_cast<double>(limit_.slots);
  }
  /// Returns whether `held`, the load that one receiver has in flight, is at most `share` times the
  /// free capacity.
  [[nodiscard]] bool IsWithinShare(const Load& held, std::int64_t share) const;

  /// Returns whether the receiver's unanswered requests hold less than a twentieth of the slots.
  [[nodiscard]] bool HasFewUnanswered(const Responsiveness& receiver) const;

  // The next three functions require has_room().
  [[nodiscard]] bool AllowsResponding(const Responsiveness& receiver) const;
  [[nodiscard]] bool AllowsProbe() const;
  [[nodiscard]] bool AllowsSecondProbe() const;

  /// Whether probes and second probes are allowed. Those who were refused one wait for a change.
  using Openings = std::pair<bool, bool>;
  [[nodiscard]] Openings openings() const { return {AllowsProbe(), AllowsSecondProbe()}; }

 private:
  using Unit = std::int64_t Load::*;
  [[nodiscard]] bool IsInReserve(Unit unit) const {
    return used_.*unit >= limit_.*unit - limit_.*unit / 5;
  }
  /// Returns whether `load` is below the limit divided by `divisor`. Slots and bytes are each
  /// checked only if their reserve has been reached.
  [[nodiscard]] bool IsBelowPart(const Load& load, std::int64_t divisor) const;

  Load limit_;
  Load used_;
  Load probes_;
  Load second_probes_;
};

/// The limits that apply to a request.
struct Capacities {
  const Capacity& server;
  /// The queue's limit, or null if the queue does not use flow control or the request is a push.
  const Capacity* queue = nullptr;
  /// Whether the queue or subscription has nothing in flight, in which case it may always probe.
  bool is_idle = false;

  [[nodiscard]] bool is_reserve_reached() const {
    return server.is_reserve_reached() || (queue != nullptr && queue->is_reserve_reached());
  }
  [[nodiscard]] bool AllowProbe() const {
    return is_idle || (server.AllowsProbe() && (queue == nullptr || queue->AllowsProbe()));
  }
  [[nodiscard]] bool AllowSecondProbe() const {
    return AllowProbe() && server.AllowsSecondProbe() &&
           (queue == nullptr || queue->AllowsSecondProbe());
  }

  /// Returns the class of the receiver's next request, or nothing if the request must wait.
  /// `destination` tracks the probes of all keys that lead to the same host.
  /// Requires: all limits have room.
  [[nodiscard]] std::optional<ReserveClass> ReserveClassOf(
      const Responsiveness& receiver, Time now, const Responsiveness* destination = nullptr) const;
};

/// Returns whether the receiver's next request would be a probe.
[[nodiscard]] inline bool IsProbing(const Responsiveness& receiver, Time now) {
  return !receiver.owes_response() && !receiver.IsResponding(now);
}

}  // namespace sluice::core
