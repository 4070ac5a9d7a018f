// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/flow_cache.h"

#include <algorithm>
#include <utility>

namespace sluice::core {
namespace {

// The entries of a flow in the indexes of its queue, and the allocator's overhead.
constexpr std::size_t kFlowOverheadBytes = 256;

bool MustBePinned(const Flow& flow) { return flow.attempts.open() > 0 || flow.window.is_loading(); }

std::size_t BytesOfKeyRecord(const KeyRecord* record) {
  if (record == nullptr) return 0;
  const std::optional<KeyError>& error = record->health.last_error;
  return sizeof(KeyRecord) + record->key.size() + record->settings.url.size() +
         record->settings.sign.size() + (error ? error->status.message.size() : 0);
}

}  // namespace

Flow& FlowCache::Add(Flow flow) {
  Flow& added = pinned_.emplace_front(std::move(flow));
  added.position = pinned_.begin();
  Touch(added);
  return added;
}

void FlowCache::Remove(const Flow& flow) {
  evictable_bytes_ -= flow.cached_bytes;
  (flow.cached_bytes == 0 ? pinned_ : evictable_).erase(flow.position);
}

void FlowCache::Touch(Flow& flow) {
  std::list<Flow>& from = flow.cached_bytes == 0 ? pinned_ : evictable_;
  const bool is_pinned = MustBePinned(flow);
  std::list<Flow>& to = is_pinned ? pinned_ : evictable_;
  to.splice(to.begin(), from, flow.position);
  evictable_bytes_ -= flow.cached_bytes;
  flow.cached_bytes = is_pinned ? 0
                                : sizeof(Flow) + kFlowOverheadBytes + flow.record.key.size() +
                                      BytesOfKeyRecord(flow.key_record.get()) +
                                      2 * sizeof(ScheduleKey) * flow.window.rows_max();
  evictable_bytes_ += flow.cached_bytes;
}

void FlowCache::Verify(Invariants& all) const {
  all.Require(
      std::ranges::all_of(pinned_, MustBePinned) && std::ranges::none_of(evictable_, MustBePinned),
      "a flow is pinned while it has an open attempt or load");
  std::size_t bytes = 0;
  for (const Flow& flow : evictable_) bytes += flow.cached_bytes;
  all.Require(bytes == evictable_bytes_, "the size of the flow cache is counted");
}

}  // namespace sluice::core
