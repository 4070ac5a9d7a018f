// SPDX-License-Identifier: Apache-2.0
#include "core/messages/sequence_set.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "sluice/status.h"

namespace sluice::core {

SequenceRange SequenceSet::Add(SequenceRange range) {
  SLUICE_CHECK(range.first >= 1 && range.first <= range.last, "a range without messages");
  auto at = last_by_first_.upper_bound(range.first);
  if (at != last_by_first_.begin() && std::prev(at)->second >= range.first - 1) {
    --at;  // it grows in place, which is the usual case
    size_ -= at->second - at->first + 1;
    range = {at->first, std::max(range.last, at->second)};
  } else {
    at = last_by_first_.emplace_hint(at, range.first, range.last);
  }
  for (++at; at != last_by_first_.end() && at->first - 1 <= range.last;) {
    range.last = std::max(range.last, at->second);
    size_ -= at->second - at->first + 1;
    at = last_by_first_.erase(at);
  }
  std::prev(at)->second = range.last;
  size_ += range.last - range.first + 1;
  return range;
}

bool SequenceSet::Contains(MessageSequence sequence) const {
  return NextMissing(sequence) != sequence;
}

MessageSequence SequenceSet::NextMissing(MessageSequence from) const {
  const auto after = last_by_first_.upper_bound(from);
  if (after == last_by_first_.begin()) return from;
  return std::max(from, std::prev(after)->second + 1);
}

MessageSequence SequenceSet::NextContained(MessageSequence from) const {
  const auto after = last_by_first_.upper_bound(from);
  if (after != last_by_first_.begin() && std::prev(after)->second >= from) return from;
  return after == last_by_first_.end() ? std::numeric_limits<MessageSequence>::max() : after->first;
}

std::uint64_t SequenceSet::CountBelow(MessageSequence sequence) const {
  return sequence > 1 ? CountWithin({1, sequence - 1}) : 0;
}

std::uint64_t SequenceSet::CountWithin(SequenceRange range) const {
  std::uint64_t count = 0;
  auto at = last_by_first_.upper_bound(range.first);
  if (at != last_by_first_.begin() && std::prev(at)->second >= range.first) --at;
  for (; at != last_by_first_.end() && at->first <= range.last; ++at) {
    count += std::min(at->second, range.last) + 1 - std::max(at->first, range.first);
  }
  return count;
}

std::vector<SequenceRange> SequenceSet::Ranges() const {
  std::vector<SequenceRange> ranges;
  ranges.reserve(last_by_first_.size());
  for (const auto& [first, last] : last_by_first_) ranges.push_back({first, last});
  return ranges;
}

}  // namespace sluice::core
