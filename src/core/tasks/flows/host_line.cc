// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/host_line.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace sluice::core {
namespace {

/// Above this number of lines in a queue, only a host that cannot take a request gets another.
constexpr std::size_t kReadyLinesMax = 10'000;
/// One turn of a line in this many goes to a key that has failed.
constexpr std::uint32_t kTurnsPerFailedKey = 4;
// Most lines are short. The window of a long one grows with each load.
constexpr std::size_t kLineWindowRowsFirst = 16;
constexpr std::size_t kLineWindowRowsMax = 512;

PriorityClass ClassOfLine(const QueueRuntime& queue, const HostLine& line, Time now) {
  const Responsiveness& host = line.host->probes;
  const bool is_late = !line.has_untried() || line.due_since + kBacklogDelay < now;
  const PriorityClass of_host = ClassOfReceiver(host, is_late, queue.capacity, now);
  // Unlike a key, a host that owes a response may still get requests in the reserve.
  if (of_host == PriorityClass::kHeld)
    return host.HasRecentSuccess(now) ? PriorityClass::kUntried : PriorityClass::kCrowded;
  // The failures of other customers must not cost a new key its first attempt.
  if (line.has_untried())
    return of_host == PriorityClass::kFailing ? PriorityClass::kUntried : of_host;
  // A host that works lends its keys only the tolerance of a key that has succeeded.
  const Responsiveness& best = line.flows.begin()->second->attempts;
  const bool is_failing = best.IsFailing(now) && best.failures_in_row() >= kSeveralFailures;
  return is_failing ? PriorityClass::kFailing : of_host;
}

void UpdateLine(MachineState& state, QueueRuntime& queue, HostLine& line) {
  const Time now = state.now;
  if (!line.empty()) {
    if (!line.has_untried()) line.due_since = absl::InfiniteFuture();
    line.host->ExpireThrottle(queue.turns.backoff_generation, now);
    const Time due = line.host->NextSendTime(queue.queue.config.rate.max_dispatches_per_second);
    QueueTurns::Set(line, queue.TurnAt(line.turn, due, now),
                    queue.turns.ready_lines(ClassOfLine(queue, line, now)));
  }
  PrefetchLine(state, queue, line);
}

/// Returns whether `time` is that of a line from before a restart, which is so long that the
/// queue's window shows nothing else.
bool IsAtLongLine(const TurnWindow& stored, Time time) {
  return LineNumberOf(time) != 0 && stored.bound() && stored.bound()->time == time &&
         (stored.empty() || stored.front().time == time);
}

HostLine& AddLine(MachineState& state, QueueRuntime& queue, const TurnPlace& first,
                  const std::shared_ptr<Destination>& host) {
  QueueTurns& turns = queue.turns;
  const std::size_t rows =
      std::clamp<std::size_t>(state.limits.window_rows_max, 1, kLineWindowRowsFirst);
  TurnWindow stored(rows, rows / 4);
  // Taking over the stored turns of an earlier line saves reading and rewriting each of them.
  const Time time = first.due_time();
  const bool takes_over =
      IsAtLongLine(turns.stored, time) && !turns.lines.contains(LineNumberOf(time));
  host->line_number = takes_over ? LineNumberOf(time) : queue.NewTicket();
  if (takes_over) {
    stored.StartAt(Turn{{time, 0}});
    turns.stored.StartAt(Turn{{time, std::numeric_limits<std::uint64_t>::max()}});
  }
  HostLine& line =
      turns.lines.try_emplace(host->line_number, host->line_number, host, std::move(stored))
          .first->second;
  // The line inherits the place of its first flow, unless the host has had an attempt since.
  QueueTurns::Set(line, TurnPlace::At(std::max(time, host->sent_at), first.ticket()),
                  turns.ready_lines(PriorityClass::kUntried));
  return line;
}

/// Returns the failed flow that has waited longest. Requires: the line has one.
Flow* OldestFailed(const HostLine& line) {
  const auto& flows = line.flows;
  auto oldest = flows.lower_bound({1, 0});
  for (auto at = oldest; at != flows.end(); at = flows.lower_bound({at->first.first + 1, 0})) {
    if (at->first.second < oldest->first.second) oldest = at;
  }
  return oldest->second;
}

}  // namespace

bool HasRoomForLine(const QueueRuntime& queue, const Destination& host) {
  return queue.turns.lines.size() < kReadyLinesMax || host.line_number != 0;
}

void JoinLine(MachineState& state, QueueRuntime& queue, Flow& flow,
              const std::shared_ptr<Destination>& host, Time due) {
  LeaveLine(state, queue, flow);
  const TurnPlace place = queue.TurnAt(flow.turn, due, state.now);
  QueueTurns::Remove(flow);
  HostLine* line = queue.turns.FindLine(host->line_number);
  if (line == nullptr) line = &AddLine(state, queue, place, host);
  line->Add(flow, place.ticket());
  if (!flow.attempts.has_failed()) line->due_since = std::min(line->due_since, due);
  UpdateLine(state, queue, *line);
}

void LeaveLine(MachineState& state, QueueRuntime& queue, Flow& flow) {
  HostLine* const line = flow.line;
  if (line == nullptr) return;
  QueueTurns::Remove(flow);
  UpdateLine(state, queue, *line);
}

void UseTurnOfLine(Flow& flow, Time due) {
  HostLine& line = *flow.line;
  ++line.turns_used;
  if (flow.failures_in_line == 0 && !line.host->throttle.is_slow()) line.due_since = due;
  QueueTurns::Remove(flow);
  QueueTurns::Remove(line);
}

void UpdateLineOf(MachineState& state, QueueRuntime& queue, const Destination& host) {
  if (HostLine* line = queue.turns.FindLine(host.line_number)) UpdateLine(state, queue, *line);
}

void UpdateAllLines(MachineState& state, QueueRuntime& queue) {
  auto& lines = queue.turns.lines;
  for (auto line = lines.begin(); line != lines.end();) UpdateLine(state, queue, (line++)->second);
}

void PrefetchLine(MachineState& state, QueueRuntime& queue, HostLine& line) {
  if (line.empty()) {
    QueueTurns::Remove(line);
    line.host->line_number = 0;
    queue.turns.lines.erase(std::uint64_t{line.number});
  } else if (line.stored.WantsLoad()) {
    line.stored.Grow(std::min(kLineWindowRowsMax, state.limits.window_rows_max));
    LoadTurns load{.queue = queue.incarnation(), .line = ++queue.turns.last_line_load};
    line.load = load.line;
    line.stored.BeginLoad(&load.after, &load.rows_max);
    state.effects.turn_loads.push_back(std::move(load));
  }
}

std::optional<Flow*> NextInLine(const HostLine& line) {
  const auto& flows = line.flows;
  // Of the keys that have failed equally often on a bad host, the newest is the likeliest to work.
  const auto newest_of = [&flows](std::int64_t failures) {
    return std::prev(flows.lower_bound({failures + 1, 0}))->second;
  };
  const bool is_turn_of_failed = line.turns_used % kTurnsPerFailedKey == kTurnsPerFailedKey - 1;
  const Destination& host = *line.host;
  if (line.has_failed() && (is_turn_of_failed || !line.has_untried()))
    return host.is_rate_limited() ? OldestFailed(line)
                                  : newest_of(flows.lower_bound({1, 0})->first.first);
  Flow* const oldest = line.has_untried_in_memory() ? flows.begin()->second : nullptr;
  // The older keys of a throttled host may be the ones that fail. But if nothing works, or the host
  // refuses only because of load, they are as good as the newest, so the line serves both ends.
  const bool serves_both_ends = host.is_rate_limited() || !host.works();
  if (oldest != nullptr && host.throttle.is_slow() &&
      (!serves_both_ends || line.turns_used % 2 == 0))
    return newest_of(0);
  const Source source = SourceOfFirst(oldest == nullptr ? nullptr : &*oldest->turn, line.stored);
  if (source == Source::kUnknown && line.stored.is_loading()) return std::nullopt;
  return source == Source::kMemory ? oldest : nullptr;
}

void DissolveLines(QueueRuntime& queue) {
  QueueTurns& turns = queue.turns;
  if (turns.lines.empty()) return;
  for (auto& [number, line] : turns.lines) {
    QueueTurns::Remove(line);
    while (!line.flows.empty()) {
      Flow& flow = *line.flows.begin()->second;
      QueueTurns::Set(flow, *flow.turn, turns.ready_queue(PriorityClass::kUntried));
    }
    line.host->line_number = 0;
  }
  turns.lines.clear();
  turns.stored.StartAt(Turn{{TimeOfLine(queue.counters.last_ticket), 0}});
}

}  // namespace sluice::core
