// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/read_ahead.h"

#include <algorithm>
#include <iterator>

namespace sluice::engine {
namespace {

// Nothing reports the end of a backlog. At this number, all are forgotten and begin again.
constexpr std::size_t kBacklogsKnownMax = 50'000;

}  // namespace

void ReadAhead::Plan(core::LoadMessages* load) {
  load->bytes_max = kFirstBytes;
  const auto after = loads_.upper_bound({load->topic, load->sequence});
  if (after == loads_.begin() || std::prev(after)->first.first != load->topic) return;
  const auto previous = std::prev(after);
  const core::MessageSequence used = load->sequence - previous->first.second;
  const auto [count, bytes] = previous->second;
  if (used > 2 * count) return;  // another backlog, or a gap that reading ahead would not bridge
  load->bytes_max = std::min(kBytesMax, used >= count ? 2 * bytes : bytes * used / count);
  loads_.erase(previous);
}

void ReadAhead::OnLoaded(const core::LoadMessages& load,
                         std::span<const core::MessageBatch> batches) {
  if (batches.empty() || batches.back().last() < load.sequence) return;
  std::uint64_t bytes = 0;
  for (const core::MessageBatch& batch : batches) bytes += batch.payload->bytes().size();
  if (loads_.size() >= kBacklogsKnownMax) loads_.clear();
  // A load reads whole locations. It must grow even if its limit was too small for one more.
  loads_[{load.topic, load.sequence}] = {.count = batches.back().last() + 1 - load.sequence,
                                         .bytes = std::max(bytes, load.bytes_max)};
}

}  // namespace sluice::engine
