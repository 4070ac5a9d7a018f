// SPDX-License-Identifier: Apache-2.0
#include "sim/isolation/table.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/isolation/run.h"

namespace sluice::sim::isolation {
namespace {

using absl::ToDoubleSeconds;

Record RunWorld(const World& world) {
  return Run(world, /*is_quiet=*/false, Sabotage::kNone, /*is_verbose=*/false);
}

World WithoutKeys(World world) {
  for (Receiver& receiver : world.receivers) receiver.keys = 0;
  for (Queue& queue : world.queues) queue.flow_control = "off";
  return world;
}

double SecondsUntilDone(const ReceiverRecord& record) {
  return ToDoubleSeconds(std::ranges::max(record.items, {}, &Item::done).done);
}

Figures FiguresOf(const Receiver& receiver, const ReceiverRecord& record) {
  std::vector<double> waits;
  double successes = 0;
  for (const Item& item : record.items) {
    waits.push_back(
        ToDoubleSeconds(item.done - receiver.latency - std::max(item.created, receiver.due_at)));
    if (item.done != kNever) ++successes;
  }
  std::ranges::sort(waits);
  return {waits[waits.size() / 2], waits.back(), SecondsUntilDone(record),
          static_cast<double>(record.attempts.size()) / std::max(successes, 1.0)};
}

/// The longest time that one of the first `count` tasks has waited for its first attempt.
double LatestStart(const ReceiverRecord& record, std::size_t count) {
  Duration latest;
  for (std::size_t n = 0; n < count; ++n)
    latest = std::max(latest, record.items[n].started - record.items[n].created);
  return ToDoubleSeconds(latest);
}

/// The share of the successes that go to tasks after the backlog, from when the throttle has
/// settled until the arrivals end or three quarters of the backlog are done.
double ShareOfLaterTasks(const Receiver& receiver, const ReceiverRecord& record) {
  std::vector<Duration> done(receiver.backlog);
  for (int n = 0; n < receiver.backlog; ++n) done[n] = record.items[n].done;
  std::ranges::sort(done);
  const Duration until = std::min(receiver.stop, done[done.size() * 3 / 4]);
  double all = 0;
  double later = 0;
  for (const Item& item : record.items) {
    if (item.done < absl::Seconds(10) || item.done > until) continue;
    ++all;
    if (item.created > receiver.backlog_at) ++later;
  }
  return later / all;
}

struct Bound {
  const char* what;
  double value;
  double most;
};

std::vector<Bound> BoundsOf(Goal goal, World world, std::size_t index, const ReceiverRecord& keyed,
                            const ReceiverRecord& plain) {
  Receiver& receiver = world.receivers[index];
  const double rate = world.queues.front().rate;
  const double seconds = SecondsUntilDone(keyed);
  std::vector<Bound> bounds;
  switch (goal) {
    case Goal::kNone:
      break;
    case Goal::kStartsSoon:
      return {{"the latest start", LatestStart(keyed, keyed.items.size()), 5}};
    case Goal::kKeepsHalf:
      return {{"the time for the backlog", seconds - ToDoubleSeconds(receiver.backlog_at),
               1.01 * receiver.backlog / (rate / 2)}};
    case Goal::kAsOnOwnHosts:
      receiver.hosts = receiver.keys;
      return {{"the start of the last key", LatestStart(keyed, receiver.keys),
               LatestStart(RunWorld(world).receivers[index], receiver.keys) + 1}};
    case Goal::kIsNotStarved:
      bounds.push_back({"the share of newer tasks", ShareOfLaterTasks(receiver, keyed), 0.75});
      [[fallthrough]];
    case Goal::kSparesApi:
      // A working host may always get 5 % of the queue's rate. If its limit is lower, most attempts
      // fail, and the backoff of the unluckiest task decides when all are done.
      if (receiver.capacity >= 0.05 * rate)
        bounds.push_back({"the time until all are done", seconds, 1.25 * SecondsUntilDone(plain)});
      bounds.push_back(
          {"the number of requests", static_cast<double>(keyed.attempts.size()),
           std::max(1.5 * static_cast<double>(plain.attempts.size()), 0.05 * rate * seconds)});
  }
  return bounds;
}

}  // namespace

std::vector<Row> Measure(const Workload& workload, std::vector<std::string>* failures) {
  World world = workload.setting;
  for (const Group& group : workload.groups) world.receivers.push_back(group.receiver);
  const Record keyed = RunWorld(world);
  const Record plain = RunWorld(WithoutKeys(world));
  if (!keyed.standstill.empty()) failures->push_back(workload.name + ": " + keyed.standstill);
  std::vector<Row> rows;
  for (std::size_t n = 0; n < workload.groups.size(); ++n) {
    const Group& group = workload.groups[n];
    const std::string name = workload.name + "/" + group.name;
    rows.push_back({name + "/keys", FiguresOf(group.receiver, keyed.receivers[n])});
    rows.push_back({name + "/plain", FiguresOf(group.receiver, plain.receivers[n])});
    for (const auto& [what, value, most] :
         BoundsOf(group.goal, world, n, keyed.receivers[n], plain.receivers[n])) {
      if (value <= most) continue;
      failures->push_back(
          fmt::format("{}: {} is {:.2f}, but may be at most {:.2f}", name, what, value, most));
    }
  }
  return rows;
}

}  // namespace sluice::sim::isolation
