// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/attempts/prefetch.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/tasks/flows/host_line.h"

namespace sluice::core {
namespace {

// What is due within this time is loaded together with what is due now.
constexpr Duration kPrefetchAhead = absl::Seconds(1);
constexpr std::size_t kSortingFactor = 8;
constexpr std::size_t kCacheBytesPerRow = 128u << 10;

}  // namespace

std::size_t PrefetchRows(const MachineState& state) {
  return std::max<std::size_t>(1, state.limits.prefetch_rows_max);
}

std::size_t PrefetchRowsToSort(const MachineState& state) {
  // Other classes use up the tokens during each load, and sorting flows into lines then has to wait
  // for the next token. So these loads are larger, if the cache has room for them.
  return std::clamp(state.limits.flow_cache_bytes / kCacheBytesPerRow, PrefetchRows(state),
                    kSortingFactor * PrefetchRows(state));
}

void PrefetchFlows(MachineState& state, QueueRuntime& queue, const TurnWindow& stored,
                   std::size_t rows_max, Time now) {
  std::vector<std::string> keys;
  for (const Turn& turn : stored.entries()) {
    if (keys.size() == rows_max || turn.time > now + kPrefetchAhead) break;
    keys.push_back(turn.key);
  }
  // Loading a flow removes its turn from the window. Another one would stay at the front forever.
  SLUICE_CHECK(queue.flows.Find(keys.front()) == nullptr, "a flow has two stored turns");
  if (!queue.flows.Load(state, keys.front())) {
    queue.turns.is_loading_records = true;
    state.effects.task_loads.push_back(
        {.queue = queue.incarnation(), .flow_keys = std::move(keys)});
    return;
  }
  SLUICE_CHECK(queue.flows.Find(keys.front()) != nullptr, "a stored turn has no flow");
  for (const std::string& key : keys) {
    if (!queue.flows.Load(state, key)) return;
  }
}

void PrefetchTasks(MachineState& state, QueueRuntime& queue, const Flow& flow, Time now) {
  const bool is_second_try = queue.loaded_front == flow.window.front().sequence;
  const std::size_t rows_max = is_second_try ? 1 : PrefetchRows(state);
  std::vector<const Flow*> flows = {&flow};
  const auto add = [&](const Flow* other) {
    if (flows.size() < rows_max && other != nullptr && other != &flow) flows.push_back(other);
    return flows.size() < rows_max;
  };
  if (flow.line != nullptr) {
    for (const auto& [place, other] : flow.line->flows) {
      if (!add(other)) break;
    }
  }
  for (const QueueTurns::ClassTurns& priority : queue.turns.classes) {
    std::size_t left = rows_max;  // bounds the search among lines whose flows are on disk
    for (const auto& [turn, line] : priority.ready_lines) {
      if (left-- == 0 || turn.due_time() > now + kPrefetchAhead) break;
      if (line != flow.line) add(NextInLine(*line).value_or(nullptr));
    }
    for (const auto& [turn, other] : priority.ready_queue) {
      if (turn.due_time() > now + kPrefetchAhead || !add(other)) break;
    }
  }
  LoadTasks load{.queue = queue.incarnation()};
  for (const Flow* each : flows) {
    const std::size_t end = load.sequences.size() + rows_max / flows.size();
    for (const ScheduleKey& entry : each->window.entries()) {
      if (load.sequences.size() == end || entry.time > now + kPrefetchAhead) break;
      load.sequences.push_back(entry.sequence);
    }
  }
  queue.loading_front = load.sequences.front();
  state.effects.task_loads.push_back(std::move(load));
}

}  // namespace sluice::core
