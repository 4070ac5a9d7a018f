// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/flow_cache.h"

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
  Flow& added = pinned_.flows.emplace_front(std::move(flow));
  added.position = pinned_.flows.begin();
  Touch(added);
  return added;
}

void FlowCache::Remove(const Flow& flow) {
  Segment& segment = SegmentOf(flow);
  segment.bytes -= flow.cached_bytes;
  segment.flows.erase(flow.position);
}

void FlowCache::Touch(Flow& flow) {
  Segment& from = SegmentOf(flow);
  from.bytes -= flow.cached_bytes;
  flow.is_protected = flow.is_regular;
  flow.cached_bytes = MustBePinned(flow)
                          ? 0
                          : sizeof(Flow) + kFlowOverheadBytes + flow.record.key.size() +
                                BytesOfKeyRecord(flow.key_record.get()) +
                                2 * sizeof(ScheduleKey) * flow.window.rows_max();
  Segment& to = SegmentOf(flow);
  to.flows.splice(to.flows.begin(), from.flows, flow.position);
  to.bytes += flow.cached_bytes;
}

Flow* FlowCache::FlowToEvict(std::size_t bytes_max, Time now) {
  if (ordinary_.bytes + protected_.bytes <= bytes_max) return nullptr;
  while (!protected_.flows.empty()) {
    Flow& oldest = protected_.flows.back();
    if (protected_.bytes <= bytes_max / 4 * 3 && oldest.attempts.HasRecentSuccess(now)) break;
    oldest.is_regular = false;
    Touch(oldest);
  }
  return &ordinary_.flows.back();
}

void FlowCache::Verify(Invariants& all) const {
  for (const Segment* segment : {&pinned_, &ordinary_, &protected_}) {
    std::size_t bytes = 0;
    for (const Flow& flow : segment->flows) {
      all.Require(MustBePinned(flow) == (segment == &pinned_),
                  "a flow is pinned while it has an open attempt or load");
      bytes += flow.cached_bytes;
    }
    all.Require(bytes == segment->bytes, "the size of the flow cache is counted");
  }
}

}  // namespace sluice::core
