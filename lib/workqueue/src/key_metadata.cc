// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/key_metadata.h"

#include "base/text.h"

namespace sluice::workqueue {
namespace {

std::string_view ValueOf(const Metadata& metadata, std::string_view name) {
  const auto found = metadata.find(name);
  return found == metadata.end() ? std::string_view() : std::string_view(found->second);
}

std::int64_t NumberIn(const Metadata& metadata, std::string_view name) {
  return ParseNumber<std::int64_t>(ValueOf(metadata, name)).value_or(0);
}

std::optional<Time> TimeIn(const Metadata& metadata, std::string_view name) {
  const std::string text(ValueOf(metadata, name));
  Time time;
  std::string error;
  if (!absl::ParseTime(absl::RFC3339_full, text, &time, &error)) return std::nullopt;
  // The parser also accepts names of infinite times.
  if (time == absl::InfiniteFuture() || time == absl::InfinitePast()) return std::nullopt;
  return time;
}

}  // namespace

std::int64_t PriorityOf(const Metadata& metadata) { return NumberIn(metadata, kPriority); }

Time NotBeforeOf(const Metadata& metadata) {
  return TimeIn(metadata, kNotBefore).value_or(NoTime());
}

bool HasFloor(const Metadata& metadata) { return ValueOf(metadata, kNotBeforeFloor) == "true"; }

std::int64_t AttemptsOf(const Metadata& metadata) {
  return std::max<std::int64_t>(NumberIn(metadata, kAttempts), 0);
}

std::optional<Time> LastAttemptedOf(const Metadata& metadata) {
  const auto seconds = ParseNumber<std::int64_t>(ValueOf(metadata, kLastAttempted));
  if (!seconds) return std::nullopt;
  return absl::FromUnixSeconds(*seconds);
}

std::optional<Time> LeaseOf(const Metadata& metadata) { return TimeIn(metadata, kLeaseExpiration); }

std::string OwnerOf(const Metadata& metadata) { return std::string(ValueOf(metadata, kOwner)); }

Time FailedTimeOf(const Object& dead_letter) {
  return TimeIn(dead_letter.metadata, kFailedTime).value_or(dead_letter.created);
}

std::string FormatPriority(std::int64_t priority) { return fmt::format("{:08}", priority); }

std::string FormatWholeSeconds(Time time) {
  return absl::FormatTime("%E4Y-%m-%dT%H:%M:%SZ", time, absl::UTCTimeZone());
}

}  // namespace sluice::workqueue
