// SPDX-License-Identifier: Apache-2.0
#include "core/messages/release.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

using SortedRanges = std::vector<SequenceRange>;

/// Finds the messages before `end`, from `first` on, with which everybody is done. Its time grows
/// with the sum of all ranges, because it collects the gaps and sorts them once.
class CommonlyDone {
 public:
  CommonlyDone(MessageSequence first, MessageSequence end) : first_(first), end_(end) {}

  void Add(const SequenceSet& done) {
    if (done.NextMissing(first_) < end_) Add(done.Ranges());
  }
  void Add(const SortedRanges& done) {
    MessageSequence missing = first_;
    for (auto each = done.begin(); each != done.end() && each->first < end_; ++each) {
      if (missing < each->first) gaps_.push_back({missing, each->first - 1});
      missing = std::max(missing, each->last + 1);
    }
    end_ = std::min(end_, missing);
  }

  SortedRanges Take() {
    std::ranges::sort(gaps_, {}, &SequenceRange::first);
    SortedRanges common;
    MessageSequence next = first_;
    for (auto gap = gaps_.begin(); gap != gaps_.end() && gap->first < end_; ++gap) {
      if (next < gap->first) common.push_back({next, gap->first - 1});
      next = std::max(next, gap->last + 1);
    }
    if (next < end_) common.push_back({next, end_ - 1});
    return common;
  }

 private:
  const MessageSequence first_;
  MessageSequence end_;  // somebody needs all messages from here on
  std::vector<SequenceRange> gaps_;
};

// The first message that a retention setting keeps even after its acknowledgement.
MessageSequence FirstRetained(const MessageState& s, const TopicState& topic) {
  MessageSequence first = topic.extent.end + 1;
  for (const auto& [incarnation, sub] : topic.readers) {
    if (sub->resource.config.retains_acked) first = std::min(first, sub->resource.retained_from);
  }
  return TopicRetention(s, topic) ? std::min(first, topic.retained_from) : first;
}

}  // namespace

void ReleasePrefix(MessageState& s, TopicState& topic) {
  MessageSequence first = FirstRetained(s, topic);
  for (const auto& [incarnation, sub] : topic.readers) {
    first = std::min(first, sub->machine->done().NextMissing(1));
  }
  for (const Snapshot* snapshot : topic.snapshots) {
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
  CommonlyDone unneeded(first, end);
  for (const auto& [incarnation, sub] : topic.readers) unneeded.Add(sub->machine->done());
  for (const Snapshot* snapshot : topic.snapshots) unneeded.Add(snapshot->done);
  std::ranges::for_each(unneeded.Take(), release);
}

}  // namespace sluice::core
