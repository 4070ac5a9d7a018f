// SPDX-License-Identifier: Apache-2.0
#include "core/messages/release.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <limits>
#include <utility>
#include <vector>

#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

using SortedRanges = std::vector<SequenceRange>;

constexpr MessageSequence kNever = std::numeric_limits<MessageSequence>::max();
/// The most steps of one call of ReleaseGaps, which take a few milliseconds. A call gets one more
/// step for each subscription and snapshot, so that it makes progress however many there are.
constexpr std::size_t kReleaseStepsMax = 30'000;

/// A subscription or a snapshot, which needs all messages that it is not done with.
struct Keeper {
  const SequenceSet* subscription = nullptr;
  const SortedRanges* snapshot = nullptr;
  /// The next run of messages that it needs. This is out of date at first, and once the pass is
  /// beyond that run. An endless run ends before kNever, so `last + 1` cannot overflow.
  SequenceRange needed = {};

  void Advance(MessageSequence from) {
    if (subscription != nullptr) {
      const MessageSequence first = subscription->NextMissing(from);
      needed = {first, subscription->NextContained(first) - 1};
      return;
    }
    const auto after = std::ranges::upper_bound(*snapshot, from, {}, &SequenceRange::first);
    needed = {after == snapshot->begin() ? from : std::max(from, std::prev(after)->last + 1),
              (after == snapshot->end() ? kNever : after->first) - 1};
  }
};

// The first message that a retention setting keeps even after its acknowledgement.
MessageSequence FirstRetained(const MessageState& s, const TopicState& topic) {
  MessageSequence first = topic.extent.end + 1;
  for (const auto& [incarnation, sub] : topic.readers) {
    if (sub->resource.config.retains_acked) first = std::min(first, sub->resource.retained_from);
  }
  return TopicRetention(s, topic) ? std::min(first, topic.retained_from) : first;
}

// Each call asks the keepers again, so seeks and snapshots between two calls need no special care.
void ContinuePass(MessageState& s, TopicState& topic) {
  // A heap with the earliest need on top. One keeper is enough to skip a needed message, so many
  // keepers of the same messages cost no more than one. The first entry keeps the heap from being
  // empty, and is never advanced.
  std::vector<Keeper> keepers{{.needed = {kNever, kNever}}};
  for (const auto& [incarnation, sub] : topic.readers)
    keepers.push_back({.subscription = &sub->machine->done()});
  for (const Snapshot* snapshot : topic.snapshots) keepers.push_back({.snapshot = &snapshot->done});
  const auto first_needed = [](const Keeper& keeper) { return keeper.needed.first; };
  std::ranges::make_heap(keepers, std::greater(), first_needed);

  auto& [next, end] = topic.release_pass;
  for (std::size_t steps = kReleaseStepsMax + keepers.size(); steps > 0 && next < end; --steps) {
    if (const MessageSequence needed = keepers.front().needed.first; needed > next) {
      Release(s, topic, {next, std::min(needed, end) - 1});
      next = needed;
      continue;
    }
    std::ranges::pop_heap(keepers, std::greater(), first_needed);
    Keeper& keeper = keepers.back();
    if (keeper.needed.last < next) keeper.Advance(next);
    if (keeper.needed.first <= next) {
      next = topic.released.NextMissing(keeper.needed.last + 1);
      if (next < end) keeper.Advance(next);
    }
    std::ranges::push_heap(keepers, std::greater(), first_needed);
  }
}

}  // namespace

void Release(MessageState& s, TopicState& topic, SequenceRange range) {
  if (topic.released.NextMissing(range.first) > range.last) return;
  topic.ReleaseJournal(s.ledger).PutDone(topic.released.Add(range));
}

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
  const MessageSequence first = topic.extent.first_kept;
  // This merges the ranges that the prefix has overtaken into one record.
  if (first > 1 && topic.released.range_count() > 1) Release(s, topic, {1, first - 1});

  const MessageSequence settled = std::exchange(topic.end_at_last_release, topic.extent.end);
  ReleasePass& pass = topic.release_pass;
  pass.next = std::max(pass.next, first);
  // A pass keeps its end. If it followed a busy topic, it might never return to older messages.
  if (pass.next >= pass.end) pass = {.next = first, .end = settled + 1};
  pass.end = std::min(pass.end, FirstRetained(s, topic));
  if (pass.next < pass.end) ContinuePass(s, topic);
}

}  // namespace sluice::core
