// SPDX-License-Identifier: Apache-2.0
#pragma once

// The sort key of a turn, which decides where a flow or a host's line stands in a ready queue
// (flow.h). A turn is due at a time, and a ticket, which is a number from a counter, orders turns
// with the same time. The turn of a paused flow goes after all others.
//
// Plain values; any thread.

#include <cstdint>
#include <tuple>

#include "core/tasks/model.h"
#include "sluice/time.h"

namespace sluice::core {

class TurnPlace {
 public:
  static TurnPlace At(Time time, std::uint64_t ticket) { return {time, ticket}; }
  /// Returns a place that is never due. A paused flow still needs a turn, because every flow that
  /// is evicted to disk must have one.
  static TurnPlace Paused(std::uint64_t ticket) { return {absl::InfiniteFuture(), ticket}; }

  // The stored format has only finite times, so a pause is stored as a time in the year 8307.
  static TurnPlace FromStored(const ScheduleKey& stored) {
    return stored.time == kStoredPause ? Paused(stored.sequence) : At(stored.time, stored.sequence);
  }
  [[nodiscard]] ScheduleKey ToStored() const {
    return {is_paused() ? kStoredPause : due_time_, ticket_};
  }

  /// Returns InfiniteFuture for a paused place.
  [[nodiscard]] Time due_time() const { return due_time_; }
  [[nodiscard]] std::uint64_t ticket() const { return ticket_; }
  [[nodiscard]] bool is_paused() const { return due_time_ == absl::InfiniteFuture(); }

  friend bool operator==(const TurnPlace&, const TurnPlace&) = default;
  friend bool operator<(const TurnPlace& a, const TurnPlace& b) {
    return std::tie(a.due_time_, a.ticket_) < std::tie(b.due_time_, b.ticket_);
  }

 private:
  static constexpr Time kStoredPause = absl::FromUnixSeconds(200'000'000'000);

  TurnPlace(Time due_time, std::uint64_t ticket) : due_time_(due_time), ticket_(ticket) {}

  Time due_time_;
  std::uint64_t ticket_;
};

// Each line of a host has a number, which is a ticket. The turns of the flows in line N have the
// time N microseconds before 1970. On disk, a line is thus one range of the stored turns, in the
// order of their tickets, and a newer line sorts before everything that is older. To a process that
// does not know the line, these turns are simply due.
[[nodiscard]] inline Time TimeOfLine(std::uint64_t number) {
  return FromMicros(-static_cast<std::int64_t>(number));
}
/// Returns zero if the time is not that of a line.
[[nodiscard]] inline std::uint64_t LineNumberOf(Time turn_time) {
  return turn_time < absl::UnixEpoch() ? static_cast<std::uint64_t>(-ToMicros(turn_time)) : 0;
}

}  // namespace sluice::core
