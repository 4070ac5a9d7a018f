// SPDX-License-Identifier: Apache-2.0
#include "transitions.h"

#include <algorithm>

#include "base/printable.h"
#include "base/text.h"
#include "key_backoff.h"

namespace sluice::workqueue {
namespace {

void Set(Metadata* metadata, std::string_view name, std::string value) {
  (*metadata)[std::string(name)] = std::move(value);
}

void RemoveEntry(Metadata* metadata, std::string_view name) { metadata->erase(std::string(name)); }

void RemoveClaim(Metadata* metadata) {
  for (const std::string_view name : {kLeaseExpiration, kOwner, kClaimId})
    RemoveEntry(metadata, name);
}

}  // namespace

Metadata MetadataForNewKey(const EnqueueOptions& options) {
  Metadata metadata;
  Set(&metadata, kPriority, FormatPriority(options.priority));
  Set(&metadata, kNotBefore, FormatWholeSeconds(options.not_before.value_or(NoTime())));
  if (options.is_floor) Set(&metadata, kNotBeforeFloor, "true");
  return metadata;
}

Metadata MetadataForClaim(Metadata queued, const ClaimDetails& claim) {
  RemoveClaim(&queued);
  Set(&queued, kLeaseExpiration, FormatWholeSeconds(claim.lease_expiration));
  Set(&queued, kClaimId, claim.id);
  if (!claim.owner.empty()) Set(&queued, kOwner, claim.owner);
  Set(&queued, kAttempts, std::to_string(AttemptsOf(queued) + 1));
  Set(&queued, kNotBefore, FormatWholeSeconds(NoTime()));
  RemoveEntry(&queued, kNotBeforeFloor);
  return queued;
}

Metadata MetadataForRequeue(Metadata held, const RequeueOptions& options, const QueueOptions& queue,
                            Time now) {
  RemoveClaim(&held);
  Time not_before = NoTime();
  if (options.backoff_delay > absl::ZeroDuration()) {
    not_before = now + options.backoff_delay;
  } else if (options.delay > absl::ZeroDuration()) {
    not_before = now + options.delay;
    Set(&held, kAttempts, "0");
  } else if (PriorityOf(held) != 0) {
    not_before = now + RequeueBackoff(queue, AttemptsOf(held));
  }
  Set(&held, kNotBefore, FormatWholeSeconds(not_before));
  Set(&held, kLastAttempted, std::to_string(absl::ToUnixSeconds(now)));
  if (options.is_floor) Set(&held, kNotBeforeFloor, "true");
  const std::int64_t priority = options.priority != 0 ? options.priority : PriorityOf(held);
  Set(&held, kPriority, FormatPriority(priority));
  return held;
}

Metadata MetadataForDeadLetter(Metadata held, Time now, std::string_view reason) {
  RemoveClaim(&held);
  RemoveEntry(&held, kFailureReason);
  Set(&held, kFailedTime, FormatWholeSeconds(now));
  std::size_t used = kFailureReason.size();
  for (const auto& [name, value] : held) used += name.size() + value.size();
  const std::size_t room = kMetadataBytesMax - std::min(used, kMetadataBytesMax);
  std::string text = Printable(reason).substr(0, std::min(room, kReasonBytesMax));
  while (!IsUtf8(text)) text.pop_back();  // the cut has split a character
  if (!text.empty()) Set(&held, kFailureReason, std::move(text));
  return held;
}

MetadataChange Merge(const Metadata& existing, const Metadata& incoming, MergeSource source,
                     const QueueOptions& queue, Time now) {
  MetadataChange change;
  if (PriorityOf(incoming) > PriorityOf(existing)) {
    change[std::string(kPriority)] = FormatPriority(PriorityOf(incoming));
  }
  const Time before = NotBeforeOf(existing);
  const Time wanted = NotBeforeOf(incoming);
  const bool had_floor = HasFloor(existing);
  Time after = before;
  if (HasFloor(incoming)) {
    after = had_floor ? std::max(before, wanted) : wanted;
    if (!had_floor) change[std::string(kNotBeforeFloor)] = "true";
  } else if (!had_floor) {
    after = std::min(before, wanted);
  }
  if (after != before) change[std::string(kNotBefore)] = FormatWholeSeconds(after);

  const std::int64_t attempts = AttemptsOf(existing);
  if (source == MergeSource::kEnqueue) {
    const bool is_pulled_earlier = before > now && after < before;
    if (is_pulled_earlier && attempts != 0) change[std::string(kAttempts)] = "0";
    return change;
  }
  if (queue.keeps_attempts && AttemptsOf(incoming) > attempts) {
    change[std::string(kAttempts)] = std::to_string(AttemptsOf(incoming));
  }
  // Always a change: a process that claimed the existing object and was stopped before it deleted
  // that must find another version.
  const std::string last_attempted(kLastAttempted);
  if (const auto found = incoming.find(last_attempted); found != incoming.end()) {
    change[last_attempted] = found->second;
  }
  return change;
}

}  // namespace sluice::workqueue
