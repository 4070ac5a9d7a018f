// SPDX-License-Identifier: Apache-2.0
#include "core/sharing.h"

namespace sluice::core {
namespace {

// The parts of a limit, as divisors.
constexpr std::int64_t kUnansweredPart = 20;
constexpr std::int64_t kProbesPart = 7;
constexpr std::int64_t kSecondProbesPart = 40;

}  // namespace

void Capacity::Take(ReserveClass reserve_class, std::int64_t bytes) {
  used_.Add(bytes);
  if (reserve_class == ReserveClass::kProbe) probes_.Add(bytes);
  if (reserve_class == ReserveClass::kSecondProbe) second_probes_.Add(bytes);
}

void Capacity::Release(ReserveClass reserve_class, std::int64_t bytes) {
  used_.Remove(bytes);
  if (reserve_class == ReserveClass::kProbe) probes_.Remove(bytes);
  if (reserve_class == ReserveClass::kSecondProbe) second_probes_.Remove(bytes);
}

bool Capacity::IsWithinShare(const Load& held, std::int64_t share) const {
  return held.slots <= share * (limit_.slots - used_.slots) &&
         held.bytes <= share * (limit_.bytes - used_.bytes);
}

bool Capacity::IsBelowPart(const Load& load, std::int64_t divisor) const {
  const auto is_below = [&](Unit unit) {
    return !IsInReserve(unit) || load.*unit * divisor < limit_.*unit;
  };
  return is_below(&Load::slots) && is_below(&Load::bytes);
}

bool Capacity::HasFewUnanswered(const Responsiveness& receiver) const {
  return receiver.unanswered().slots * kUnansweredPart < limit_.slots;
}

bool Capacity::AllowsResponding(const Responsiveness& receiver) const {
  return IsWithinShare(receiver.load(), kShare) &&
         (receiver.unanswered().slots < 2 || IsBelowPart(receiver.unanswered(), kUnansweredPart));
}

bool Capacity::AllowsProbe() const { return IsBelowPart(probes_, kProbesPart); }

bool Capacity::AllowsSecondProbe() const { return IsBelowPart(second_probes_, kSecondProbesPart); }

std::optional<ReserveClass> Capacities::ReserveClassOf(const Responsiveness& receiver, Time now,
                                                       const Responsiveness* destination) const {
  if (!is_reserve_reached()) return ReserveClass::kOrdinary;
  const auto allow = [this](const Responsiveness& responding) {
    return server.AllowsResponding(responding) &&
           (queue == nullptr || queue->AllowsResponding(responding));
  };
  if (!IsProbing(receiver, now)) {
    if (receiver.IsResponding(now) && allow(receiver)) return ReserveClass::kOrdinary;
    return std::nullopt;
  }
  // With a key for each user, only the destination has a record of successes.
  if (destination != nullptr && destination->HasRecentSuccess(now) && allow(*destination))
    return ReserveClass::kOrdinary;
  const bool is_second = destination != nullptr && (destination->unanswered().slots > 0 ||
                                                    destination->HasRecentSuccess(now));
  if (!(is_second ? AllowSecondProbe() : AllowProbe())) return std::nullopt;
  return is_second ? ReserveClass::kSecondProbe : ReserveClass::kProbe;
}

}  // namespace sluice::core
