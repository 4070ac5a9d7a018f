// SPDX-License-Identifier: Apache-2.0
#pragma once

// The sort key of a flow's turn, which decides where the flow stands in a ready queue or in the
// wait list of a host (flow.h, destination.h). Most turns are due at a time. There are two
// exceptions. If a flow is in a wait list or has just left one, it is at the "front", before all
// timed turns. A paused flow goes after all timed turns. A ticket, which is a number from a
// counter, orders turns that are otherwise equal.
//
// Plain values; any thread.

#include <algorithm>
#include <cstdint>
#include <limits>

#include "core/tasks/model.h"
#include "sluice/time.h"

namespace sluice::core {

class TurnPlace {
 public:
  /// Returns a place that is due at once. Among the places that are due at once, the flow with the
  /// fewest failures in a row goes first.
  static TurnPlace Front(std::int64_t failures, std::uint64_t ticket) {
    return {Kind::kFront, static_cast<std::uint32_t>(std::min(failures, kFailuresMax)),
            absl::InfinitePast(), ticket};
  }
  static TurnPlace At(Time time, std::uint64_t ticket) { return {Kind::kTimed, 0, time, ticket}; }
  /// Returns a place that is never due. A paused flow still needs a turn, because every flow that
  /// is evicted to disk must have one.
  static TurnPlace Paused(std::uint64_t ticket) {
    return {Kind::kPaused, 0, absl::InfiniteFuture(), ticket};
  }

  // The stored format has only a time and a ticket. The other kinds of place are therefore stored
  // as times that sort the same way. A place at the front with N failures becomes N microseconds
  // after the Unix epoch, and a pause becomes a time in the year 8307.
  static TurnPlace FromStored(const ScheduleKey& stored) {
    if (stored.time == kStoredPause) return Paused(stored.sequence);
    const bool is_front =
        stored.time >= absl::UnixEpoch() && stored.time <= FromMicros(kFailuresMax);
    return is_front ? Front(ToMicros(stored.time), stored.sequence)
                    : At(stored.time, stored.sequence);
  }
  [[nodiscard]] ScheduleKey ToStored() const {
    if (kind_ == Kind::kFront) return {FromMicros(failures_), ticket_};
    return {is_paused() ? kStoredPause : due_time_, ticket_};
  }

  /// Returns InfinitePast for a place at the front, and InfiniteFuture for a paused one.
  [[nodiscard]] Time due_time() const { return due_time_; }
  [[nodiscard]] std::uint64_t ticket() const { return ticket_; }
  /// Returns zero unless the place is at the front.
  [[nodiscard]] std::int64_t failures() const { return failures_; }
  [[nodiscard]] bool is_paused() const { return kind_ == Kind::kPaused; }

  friend bool operator==(const TurnPlace&, const TurnPlace&) = default;
  friend bool operator<(const TurnPlace& a, const TurnPlace& b) {
    if (a.kind_ != b.kind_) return a.kind_ < b.kind_;
    if (a.failures_ != b.failures_) return a.failures_ < b.failures_;
    if (a.due_time_ != b.due_time_) return a.due_time_ < b.due_time_;
    return a.ticket_ < b.ticket_;
  }

 private:
  enum class Kind : std::uint8_t { kFront, kTimed, kPaused };
  static constexpr std::int64_t kFailuresMax = std::numeric_limits<std::uint32_t>::max();
  static constexpr Time kStoredPause = absl::FromUnixSeconds(200'000'000'000);

  TurnPlace(Kind kind, std::uint32_t failures, Time due_time, std::uint64_t ticket)
      : kind_(kind), failures_(failures), due_time_(due_time), ticket_(ticket) {}

  Kind kind_;
  std::uint32_t failures_;
  Time due_time_;
  std::uint64_t ticket_;
};

}  // namespace sluice::core
