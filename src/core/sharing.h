// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rule by which receivers share slots and bytes: those of a queue, of the server's tasks, and
// of its pushes (docs/adr/0030). Any receiver may take the first four fifths of a limit. The last
// fifth is a reserve, for which a request needs one of the claims below.
//
// Threading: one thread. Failure: none.

#include <cstdint>
#include <limits>
#include <optional>

#include "core/responsiveness.h"
#include "sluice/time.h"

namespace sluice::core {

enum class ReserveClass : std::uint8_t {
  /// The reserve is not reached, or the receiver is responding. It may then have two requests or a
  /// twentieth of the limit unanswered, and hold eight times as much as is free.
  kOrdinary,
  /// A request of a receiver that is not responding, but owes no response either. All probes
  /// together may take a seventh of the limit.
  kProbe,
  /// A probe of a key whose destination has not answered that of another key. These may take a
  /// fortieth of the limit, so that a host cannot fill the reserve through its many keys.
  kSecondProbe,
};

/// A limit on slots and bytes, and its use. The request that reaches the bytes may exceed them.
class Capacity {
 public:
  static constexpr std::int64_t kNoByteLimit = std::numeric_limits<std::int64_t>::max() / 128;
  /// A receiver may hold this multiple of what is free.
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
  /// Whether `held` is at most `share` times what is free.
  [[nodiscard]] bool IsWithinShare(const Load& held, std::int64_t share) const;

  /// Whether the receiver has less than a twentieth of the slots unanswered.
  [[nodiscard]] bool HasFewUnanswered(const Responsiveness& receiver) const;

  // These three require has_room().
  [[nodiscard]] bool AllowsResponding(const Responsiveness& receiver) const;
  [[nodiscard]] bool AllowsProbe() const;
  [[nodiscard]] bool AllowsSecondProbe() const;

 private:
  using Unit = std::int64_t Load::*;
  [[nodiscard]] bool IsInReserve(Unit unit) const {
    return used_.*unit >= limit_.*unit - limit_.*unit / 5;
  }
  /// Whether `load` is below this part of each limit whose reserve is reached.
  [[nodiscard]] bool IsBelowPart(const Load& load, std::int64_t divisor) const;

  Load limit_;
  Load used_;
  Load probes_;
  Load second_probes_;
};

/// The limits that apply to a request.
struct Capacities {
  const Capacity& server;
  const Capacity* queue = nullptr;  // null unless several keys share it
  /// The queue or subscription has nothing in flight, so that it may always probe.
  bool is_idle = false;

  [[nodiscard]] bool is_reserve_reached() const {
    return server.is_reserve_reached() || (queue != nullptr && queue->is_reserve_reached());
  }
  [[nodiscard]] bool AllowProbe() const {
    return is_idle || (server.AllowsProbe() && (queue == nullptr || queue->AllowsProbe()));
  }

  /// The claim of the receiver's next request, or nothing if it must wait. `destination` has the
  /// probes of all keys that lead to the same host. Requires: all limits have room.
  [[nodiscard]] std::optional<ReserveClass> ReserveClassOf(
      const Responsiveness& receiver, Time now, const Responsiveness* destination = nullptr) const;
};

/// Whether the receiver's next request would be a probe in the reserve.
[[nodiscard]] inline bool IsProbing(const Responsiveness& receiver, Time now) {
  return !receiver.owes_response() && !receiver.IsResponding(now);
}

}  // namespace sluice::core
