// SPDX-License-Identifier: Apache-2.0
#include "core/messages/release.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

using SortedRanges = std::vector<SequenceRange>;

SortedRanges Intersection(const SortedRanges& left, const SortedRanges& right) {
  SortedRanges common;
  for (auto l = left.begin(), r = right.begin(); l != left.end() && r != right.end();) {
    const SequenceRange overlap{std::max(l->first, r->first), std::min(l->last, r->last)};
    if (overlap.first <= overlap.last) common.push_back(overlap);
    ++(l->last < r->last ? l : r);
  }
  return common;
}

// The first message that a retention setting keeps even after its acknowledgement.
MessageSequence FirstRetained(const MessageState& s, const TopicState& topic) {
  MessageSequence first = topic.extent.end + 1;
  for (const auto& [incarnation, sub] : topic.readers) {
    if (sub->resource.config.retains_acked) first = std::min(first, sub->resource.retained_from);
  }
  return TopicRetention(s, topic) ? std::min(first, topic.retained_from) : first;
}

std::vector<const Snapshot*> SnapshotsOfTopic(const MessageState& s, const TopicState& topic) {
  std::vector<const Snapshot*> found;
  if (topic.snapshots == 0) return found;
  for (const auto& [name, snapshot] : s.snapshots) {
    if (snapshot.topic_incarnation == topic.incarnation) found.push_back(&snapshot);
  }
  return found;
}

}  // namespace

void ReleasePrefix(MessageState& s, TopicState& topic) {
  MessageSequence first = FirstRetained(s, topic);
  for (const auto& [incarnation, sub] : topic.readers) {
    first = std::min(first, sub->machine->done().NextMissing(1));
  }
  for (const Snapshot* snapshot : SnapshotsOfTopic(s, topic)) {
    const SortedRanges& done = snapshot->done;
    first = std::min(first, done.empty() || done.front().first > 1 ? 1 : done.front().last + 1);
  }
  if (first <= topic.extent.first_kept) return;
  topic.extent.first_kept = first;
  s.ledger.EraseMessages(topic.incarnation, first);
  s.ledger.PutExtent(topic.incarnation, topic.extent);
}

void ReleaseGaps(MessageState& s, TopicState& topic) {
  // Id blocks and released ranges belong to the same format, which a cluster may not use yet.
  if (s.next_id == 0) return;
  const auto release = [&](SequenceRange range) {
    if (topic.released.NextMissing(range.first) > range.last) return;
    topic.ReleaseJournal(s.ledger).PutDone(topic.released.Add(range));
  };
  const MessageSequence first = topic.extent.first_kept;
  // This merges the ranges that the prefix has overtaken into one record.
  if (first > 1 && topic.released.range_count() > 1) release({1, first - 1});

  const MessageSequence settled = std::exchange(topic.end_at_last_release, topic.extent.end);
  const MessageSequence end = std::min(settled + 1, FirstRetained(s, topic));
  if (end <= first) return;
  SortedRanges unneeded{{first, end - 1}};
  for (const auto& [incarnation, sub] : topic.readers) {
    if (unneeded.empty()) return;
    unneeded = Intersection(unneeded, sub->machine->done().Ranges());
  }
  for (const Snapshot* snapshot : SnapshotsOfTopic(s, topic)) {
    unneeded = Intersection(unneeded, snapshot->done);
  }
  std::ranges::for_each(unneeded, release);
}

}  // namespace sluice::core
