// SPDX-License-Identifier: Apache-2.0
#include "sim/isolation/world.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace sluice::sim::isolation {
namespace {

using Kind = Operation::Kind;
constexpr std::size_t kMebibyte = 1u << 20;

/// Returns the default, or a cache for about 200 flows, for about 10, or for none.
std::optional<std::size_t> DrawFlowCache(Random& random) {
  if (random.OneIn(2)) return std::nullopt;
  return random.Pick<std::size_t>(300'000, 15'000, 0);
}

class WorldDrawer {
 public:
  WorldDrawer(Random& random, bool is_push) : random_(random) { world_.is_push = is_push; }

  World Draw() && {
    // Worlds with the default sizes take longest, so most are scaled down.
    is_large_ = random_.OneIn(16);
    world_.slots = is_large_ ? (world_.is_push ? 10'000 : 5000) : random_.Pick(5000, 400, 80);
    if (!is_large_ || !random_.OneIn(8)) world_.bytes = random_.Pick(kMebibyte, 4 * kMebibyte);
    world_.deadline = absl::Seconds(random_.Pick(600, 600, 15));
    switch (random_.Below(world_.is_push ? 8 : 9)) {
      case 0:
        DrawLoneReceiver();
        break;
      case 1:
        DrawBadItems();
        break;
      case 2:
        DrawOverload();
        break;
      case 3:
        world_.is_push ? DrawBurst() : DrawChangesOfMode();
        break;
      case 8:
        random_.OneIn(12) ? DrawFailingNeighbours() : DrawManyKeys();
        break;
      default:
        if (!world_.is_push && random_.OneIn(24)) {
          DrawWebhooks();
        } else {
          DrawCrowds();
        }
    }
    return std::move(world_);
  }

 private:
  int UpTo(int most) { return static_cast<int>(random_.Between(1, std::max(1, most))); }
  /// The maximum stands in the same ratio to the byte budget as with the default settings.
  std::size_t BodyBytes() { return random_.Pick<std::size_t>(0, 0, 200, world_.bytes / 256); }

  Queue AddQueue() {
    Queue queue;
    if (!is_large_) queue = {random_.Pick(20, 50, 100), random_.Pick(10, 20, 100, 100, 1000)};
    if (world_.is_push) queue.slots = world_.slots;
    return world_.queues.emplace_back(queue);
  }

  Receiver& Add(Role role, int keys = 0, int hosts = 1) {
    return world_.receivers.emplace_back(
        Receiver{.role = role,
                 .queue = world_.queues.size() - 1,
                 .keys = world_.is_push ? 0 : keys,
                 .hosts = hosts,
                 .first_host = std::exchange(next_host_, next_host_ + hosts),
                 .latency = absl::Milliseconds(random_.Pick(2, 20, 200))});
  }

  /// Together, the healthy receivers of a queue use up to `slots`, and half of its rate in any half
  /// second. Beside others that are healthy and busy, they use no more than an equal share.
  void AddHealthy(const Queue& queue, int slots) {
    const int count = std::min(UpTo(3), slots);
    const int batch_max = std::min(slots, queue.rate / 4) / count;
    const int part = has_busy_ones_ ? 8 : 2;
    for (int n = 0; n < count; ++n) {
      const auto [keys, hosts] = random_.Pick(std::pair(0, 1), std::pair(1, 1), std::pair(0, 5),
                                              std::pair(1, 5), std::pair(kKeyForEachItem, 1));
      Receiver& receiver = Add(Role::kHealthy, keys, hosts);
      if (random_.OneIn(4)) receiver.latency = absl::Seconds(2);
      // Retries and a lost request must fit into the receiver's part of the slots and the rate.
      const bool has_mishaps = batch_max >= 3 && !random_.OneIn(3);
      if (has_mishaps) DrawMishaps(receiver);
      receiver.batch = random_.Pick(1, has_mishaps ? (batch_max - 1) / 2 : batch_max);
      const int need = has_mishaps ? 2 * receiver.batch + 1 : receiver.batch;
      receiver.period =
          std::max(1.25 * receiver.latency + absl::Seconds(1) * receiver.batch / queue.rate,
                   absl::Seconds(part) * receiver.batch * count / queue.rate) *
          random_.Pick(1, 1, 4) * 100 / (100 - receiver.error_percent);
      receiver.start = random_.OneIn(2) ? absl::ZeroDuration() : random_.UpTo(world_.length / 2);
      const auto in_flight = static_cast<std::size_t>(need) * count * queue_count_;
      const std::size_t bytes = BodyBytes();
      if ((bytes + kRequestOverheadBytes) * in_flight * 30 <= world_.bytes)
        receiver.body_bytes = bytes;
    }
  }

  void DrawMishaps(Receiver& receiver) {
    receiver.error_percent = random_.Pick(0, 5, 20, 30);
    receiver.loss_percent = receiver.error_percent == 0 ? 10 : random_.Pick(0, 2, 10);
    // Frequent 429s or 503s would ask for throttling.
    receiver.status = random_.Pick(0, 404, 500, 502);
  }

  void AddFailing(const Queue& queue) {
    const int many = random_.Pick(3, 2 * queue.rate / 3);  // three of these make 1,000 by default
    const auto [keys, hosts] = random_.Pick(std::pair(0, many), std::pair(0, many),
                                            std::pair(many, 1), std::pair(1, many));
    Receiver& receiver = Add(Role::kDisturbs, keys, hosts);
    receiver.fault = Fault::kRefuses;
    receiver.latency = absl::Milliseconds(random_.Pick(2, 20));
    receiver.status = random_.Pick(0, 404, 429, 500, 503);
    receiver.retry_after = absl::Seconds(random_.Pick(0, 0, 5));
    receiver.backlog = many * UpTo(6);
    receiver.backlog_at = random_.UpTo(world_.length / 3);
    if (has_busy_ones_ && many == 3 && random_.OneIn(2))
      receiver.fault_until = random_.UpTo(world_.length);
  }

  /// Returns the number of hanging receivers that it has added, at most `count_max`.
  int AddHanging(const Queue& queue, int count_max, int healthy_host) {
    const int hosts = random_.Pick(1, count_max);
    const int keys = hosts > 1 ? random_.Pick(0, 0, 1)
                               : random_.Pick(0, 1, shares_hosts_ ? 1 : queue.rate * 3 / 5);
    Receiver& receiver = Add(Role::kDisturbs, keys, hosts);
    if (keys == 1 && hosts == 1 && std::exchange(may_share_host_, false)) {
      receiver.first_host = healthy_host;
    }
    receiver.fault = Fault::kHangs;
    receiver.body_bytes = BodyBytes();
    const std::size_t fitting = world_.bytes / (receiver.body_bytes + kRequestOverheadBytes);
    receiver.backlog = std::min({queue.slots, static_cast<int>(fitting), 20 * queue.rate}) * 5 / 4;
    receiver.backlog_at = random_.UpTo(world_.length / 3);
    if (has_busy_ones_ && hosts <= queue.rate / 10 &&
        random_.OneIn(2)) {  // it begins as a healthy one
      receiver.batch = 1;
      receiver.fault_from = receiver.backlog_at;
    }
    return receiver.keys == 0 ? hosts : 1;  // with pushes, each host is a receiver
  }

  void DrawCrowds() {
    queue_count_ = world_.is_push ? 1 : random_.Pick(1, 1, 2, 3);
    may_share_host_ = shares_hosts_ = random_.OneIn(2) && !world_.is_push;
    // 24 of the largest bodies fit into a tenth of the budget.
    const int hanging_max = std::min(24, world_.slots / 8) / queue_count_;
    for (int n = 0; n < queue_count_; ++n) {
      const Queue queue = AddQueue();
      has_busy_ones_ = random_.OneIn(2);
      const int healthy_host = next_host_;
      AddHealthy(queue, std::max(1, std::min(queue.slots, world_.slots / queue_count_) / 20));
      for (int failing = UpTo(4); failing > 1; --failing) AddFailing(queue);
      int hanging = std::min(hanging_max, queue.slots / 8);
      while (hanging > 0 && !random_.OneIn(4)) hanging -= AddHanging(queue, hanging, healthy_host);
      if (queue.slots >= 400 && world_.slots >= 1000 && queue_count_ == 1 && random_.OneIn(2)) {
        Receiver& small = Add(Role::kDisturbs, 0, 50 - hanging_max);
        small.fault = Fault::kHangs;
        small.backlog = 2 * small.hosts;
        small.backlog_at = random_.UpTo(world_.length / 2);
      }
      if (has_busy_ones_ && random_.OneIn(2)) {
        Receiver& busy = Add(Role::kDisturbs, random_.Pick(0, 3));
        busy.latency = absl::Milliseconds(random_.Pick(20, 200, 5000));
        busy.backlog = 15 * queue.rate;
      }
    }
    for (int n = random_.Pick(0, 0, 1, 3); n > 0; --n) {
      Operation operation{.kind = random_.Pick(Kind::kRestart, Kind::kPause, Kind::kPurge,
                                               Kind::kRedrive, Kind::kUpdate),
                          .at = random_.UpTo(world_.length),
                          .queue = random_.Below(world_.queues.size())};
      if (world_.is_push) operation.kind = Kind::kRestart;
      if (operation.kind == Kind::kRedrive) world_.queues[operation.queue].max_attempts = 3;
      operation.settings = world_.queues[operation.queue];
      operation.settings.rate = std::min(500, 2 * operation.settings.rate);
      operation.settings.flow_control = "on";
      world_.operations.push_back(operation);
      if (operation.kind != Kind::kPause) continue;
      world_.operations.push_back(
          {Kind::kResume, operation.at + absl::Seconds(2), operation.queue});
    }
  }

  /// The claim of the README: 1,000 customers are down, and 50 that were healthy begin to hang.
  void DrawWebhooks() {
    world_ = {.has_preset = true, .deadline = absl::Seconds(30), .length = absl::Seconds(45)};
    const Queue queue = world_.queues.emplace_back(Queue{.flow_control = "concurrency=10"});
    for (int n = UpTo(5); n > 0; --n) AddHealthy({.rate = queue.rate / 5}, 10);

    Receiver& down = Add(Role::kDisturbs, 0, 1000);
    down.fault = Fault::kRefuses;
    down.latency = absl::Milliseconds(20);
    down.status = random_.Pick(0, 404, 500, 503);
    down.backlog = 1000 * UpTo(3);
    down.backlog_at = random_.UpTo(absl::Seconds(10));
    if (random_.OneIn(4)) {  // these were healthy too
      down.batch = 50;
      down.stop = down.fault_from = down.backlog_at = absl::Seconds(20);
      world_.length = absl::Seconds(110);
    }

    Receiver& hanging = Add(Role::kDisturbs, 0, 50);
    hanging.batch = 5;
    hanging.period = absl::Milliseconds(500);
    hanging.fault = Fault::kHangs;
    hanging.fault_from = hanging.backlog_at = absl::Seconds(5) + random_.UpTo(absl::Seconds(5));
    hanging.backlog = 50 * 30;
  }

  /// Adds a receiver whose keys are all new, and whose tasks arrive during the whole world.
  Receiver& AddNewcomers(int hosts) {
    Receiver& receiver = Add(Role::kNewcomer, kKeyForEachItem, hosts);
    receiver.batch = 1;
    return receiver;
  }

  /// A host has a backlog of thousands of keys, while new keys arrive for other hosts.
  void DrawManyKeys() {
    world_ = {.flow_cache_bytes = DrawFlowCache(random_), .length = absl::Seconds(20)};
    const Queue queue = world_.queues.emplace_back(
        Queue{.rate = random_.Pick(100, 500), .slots = random_.Pick(50, 100, 1000)});
    Receiver& crowd = Add(Role::kDisturbs, random_.Pick(kKeyForEachItem, kKeyForEachItem, 1200));
    crowd.backlog = random_.Pick(1500, 1500, 4000);
    crowd.latency = absl::Milliseconds(random_.Pick(1, 50, 200, 2000, 3000));
    crowd.response_period = absl::Milliseconds(random_.Pick(0, 0, 100));
    crowd.fault = random_.Pick(Fault::kNone, Fault::kNone, Fault::kRefuses, Fault::kOverloaded,
                               Fault::kHangs);
    crowd.status = random_.Pick(0, 404, 429, 500, 503);
    crowd.capacity = queue.rate / 10;
    // A host that hangs from the start cannot fill the reserve. Others have two short outages.
    if (crowd.fault == Fault::kRefuses) {
      crowd.fault_from = absl::Seconds(1);
      crowd.fault_until = absl::Seconds(3);
      crowd.fault_period = absl::Seconds(7);
    } else {
      crowd.fault_until = world_.length;
    }
    AddNewcomers(random_.Pick(1, 20));
    for (int n = random_.Pick(0, 0, 1, 2); n > 0; --n)
      world_.operations.push_back({Kind::kRestart, random_.UpTo(world_.length)});
  }

  /// Up to 1,000 keys keep failing on a host on which new keys work.
  void DrawFailingNeighbours() {
    world_ = {.length = absl::Seconds(25)};
    world_.queues.emplace_back();
    Receiver& orders = AddNewcomers(1);
    orders.period = absl::Milliseconds(random_.Pick(20, 200, 2000));
    const int host = orders.first_host;
    Receiver& failing = Add(Role::kDisturbs, random_.Pick(30, 300, 1000));
    failing.first_host = host;
    failing.fault = Fault::kRefuses;
    failing.status = random_.Pick(0, 404, 429, 500, 503);
    if (random_.OneIn(3)) {  // a broken endpoint, whose keys arrive with those that work
      failing.keys = kKeyForEachItem;
      failing.batch = 1;
      failing.start = absl::Seconds(1);
      failing.period = orders.period = absl::Milliseconds(random_.Pick(160, 500));
      return;
    }
    failing.backlog = failing.keys * UpTo(3);
    failing.backlog_at = absl::Seconds(1) + random_.UpTo(absl::Seconds(5));
  }

  void DrawLoneReceiver() {
    const Queue queue = AddQueue();
    Receiver& receiver = Add(Role::kAlone, random_.Pick(0, 0, 1, 7, kKeyForEachItem));
    receiver.latency = absl::Milliseconds(random_.Pick(20, 1500, 8000, 300'000));
    receiver.body_bytes = BodyBytes();
    world_.length = absl::Seconds(20);
    world_.deadline = absl::Minutes(10);
    receiver.backlog = 21 * queue.rate;
    if (world_.bytes > 4 * kMebibyte) receiver.body_bytes = 0;
    if (world_.is_push) {
      receiver.latency = absl::Milliseconds(random_.Pick(500, 1500));
      receiver.backlog = 2500;
      receiver.body_bytes = 0;
    }
  }

  void DrawBadItems() {
    world_.slots = 5000;
    const Queue queue = AddQueue();
    Receiver& receiver = Add(Role::kHasBadItems, random_.Pick(0, 1, 7));
    receiver.fault = Fault::kBadItems;
    receiver.status = random_.Pick(0, 400, 500, 503);
    world_.queues.back().slots = 1000;
    world_.length = absl::Seconds(is_large_ ? 30 : 90);
    if (random_.OneIn(2)) {
      receiver.backlog = 20 * queue.rate;
    } else {
      receiver.batch = queue.rate / 4;
    }
  }

  void DrawOverload() {
    const Queue queue = AddQueue();
    world_.length = absl::Seconds(world_.is_push ? 170 : 130);
    Receiver& receiver = Add(Role::kRelieved, random_.Pick(0, 1, 10, 100, kKeyForEachItem));
    receiver.fault = Fault::kOverloaded;
    receiver.latency = absl::Milliseconds(20);
    receiver.fault_from = absl::Seconds(random_.Pick(0, 3));
    receiver.fault_until = absl::Seconds(40);
    receiver.status = random_.Pick(429, 503);
    receiver.retry_after = absl::Seconds(random_.Pick(0, 0, 5));
    receiver.backlog = 30 * queue.rate;
    receiver.backlog_at = receiver.fault_from;
    receiver.batch = 1;
    if (world_.is_push || receiver.keys == 0) return;
    if ((receiver.keys <= 10 || receiver.keys == kKeyForEachItem) && queue.rate >= 100 &&
        random_.OneIn(2)) {
      receiver.capacity = queue.rate / 20;
    } else if (receiver.keys == 1 || random_.OneIn(2)) {
      // A customer on the same host, whom neither the failures nor their Retry-After may hold back.
      receiver.role = receiver.keys == 1 ? Role::kRelieved : Role::kDisturbs;
      // Nothing tells it from a steady stream of new keys that fail.
      if (receiver.keys > 1) receiver.batch = 0;
      const int host = receiver.first_host;
      Receiver& neighbour = Add(Role::kHealthy, 1);
      neighbour.first_host = host;
      neighbour.batch = 1;
      neighbour.start = absl::Seconds(random_.Pick(0, 25));
      neighbour.stop = absl::Seconds(40);
    }
  }

  /// A push handler that has kept up with light work, until a burst of heavy work arrives.
  void DrawBurst() {
    AddQueue();
    world_.deadline = absl::Seconds(10);
    world_.length = absl::Seconds(200);
    Receiver& receiver = Add(Role::kRelieved);
    receiver.fault = Fault::kQueues;
    receiver.capacity = 4;
    receiver.latency = absl::Milliseconds(150);
    receiver.batch = random_.Pick(4, 4, 600);
    receiver.period = receiver.batch == 4 ? absl::Milliseconds(200) : absl::Hours(1);
    receiver.stop = absl::Seconds(30);
    receiver.fault_from = receiver.backlog_at = absl::Seconds(receiver.batch == 4 ? 31 : 120);
    receiver.backlog = 600;
  }

  void DrawChangesOfMode() {
    is_large_ = false;
    AddQueue();
    world_.flow_cache_bytes = DrawFlowCache(random_);
    const bool has_limits = random_.OneIn(2);
    const auto settings = [&] {
      return Queue{random_.Pick(10, 50), random_.Pick(1, 1, 5, 100), 1,
                   random_.Pick("", "", "on", "ordered", "rate=5/s", has_limits ? "" : "off")};
    };
    world_.queues.back() = has_limits ? Queue{.max_attempts = 1} : settings();
    if (has_limits) {
      Receiver& limited = Add(Role::kLimited, random_.Pick(0, 1));
      limited.fault = Fault::kBadFirst;
      limited.batch = 1;
      limited.backlog = 100;
      limited.backlog_at = absl::Seconds(1);
    }
    for (int n = UpTo(4); n > 0; --n) {
      Receiver& receiver = Add(Role::kInOrder, random_.Pick(0, 1, 3), random_.Pick(1, 2));
      receiver.batch = random_.Pick(1, 8);
      receiver.start = random_.UpTo(world_.length / 2);
    }
    for (int n = UpTo(8); n > 0; --n) {
      world_.operations.push_back({random_.Pick(Kind::kUpdate, Kind::kUpdate, Kind::kUpdate,
                                                Kind::kRestart, Kind::kRedrive, Kind::kReplay),
                                   absl::Seconds(2) + random_.UpTo(world_.length), 0, settings()});
    }
  }

  Random& random_;
  World world_;
  bool is_large_ = false;
  int next_host_ = 0;
  int queue_count_ = 1;
  bool has_busy_ones_ =
      false;  // the queue may have other receivers that are healthy, at least at first
  // A world has either a hanging host with many keys, or one hanging key on a healthy host.
  bool shares_hosts_ = false;
  bool may_share_host_ = false;
};

}  // namespace

World DrawWorld(Random& random, bool is_push) { return WorldDrawer(random, is_push).Draw(); }

World DrawOutages(Random& random) {
  World world{.checks_health = true,
              .flow_cache_bytes = DrawFlowCache(random),
              .deadline = absl::Seconds(random.Pick(15, 600)),
              .length = absl::Minutes(40)};
  world.queues.push_back({.max_attempts = random.Pick(1, 5, 100),
                          .flow_control = random.Pick("", "ordered", "concurrency=2")});
  for (int n = random.Pick(1, 3, 6); n > 0; --n) {
    const int keys = random.Pick(0, 1, 3);
    const Duration from = random.UpTo(absl::Minutes(15));
    world.receivers.push_back(
        {.keys = keys,
         .first_host = keys == 0 ? n : 0,
         .latency = absl::Milliseconds(random.Pick(20, 8000)),
         .fault = random.Pick(Fault::kNone, Fault::kRefuses, Fault::kRefuses, Fault::kHangs,
                              Fault::kBadItems, Fault::kBadFirst),
         .fault_from = from,
         .fault_until = from + random.UpTo(absl::Minutes(30)),
         .status = random.Pick(0, 404, 500, 503),
         .period = absl::Seconds(random.Pick(30, 200, 900)),
         .batch = 1});
  }
  for (int n = random.Pick(0, 1, 4); n > 0; --n) {
    world.operations.push_back({random.Pick(Operation::Kind::kRestart, Operation::Kind::kRedrive),
                                random.UpTo(world.length)});
  }
  return world;
}

std::string Describe(const World& world) {
  const auto seconds = [](Duration span) { return absl::ToDoubleSeconds(span); };
  std::string text =
      fmt::format("{}: {} slots, {} bytes, deadline {} s\n", world.is_push ? "pushes" : "tasks",
                  world.slots, world.bytes, seconds(world.deadline));
  if (world.flow_cache_bytes)
    text += fmt::format("flow cache: {} bytes\n", *world.flow_cache_bytes);
  for (const Queue& queue : world.queues) {
    text += fmt::format("queue: rate {}, {} slots, \"{}\"\n", queue.rate, queue.slots,
                        queue.flow_control);
  }
  for (std::size_t n = 0; const Receiver& r : world.receivers) {
    text += fmt::format(
        "receiver {}: role {}, queue {}, {} keys, {} hosts from {}, {} s, {} bytes; fault {} from "
        "{} s, status {}, Retry-After {} s, capacity {}; {} % errors, {} % lost; "
        "{} every {} s from {} s, {} at {} s\n",
        n++, static_cast<int>(r.role), r.queue, r.keys, r.hosts, r.first_host, seconds(r.latency),
        r.body_bytes, static_cast<int>(r.fault), seconds(r.fault_from), r.status,
        seconds(r.retry_after), r.capacity, r.error_percent, r.loss_percent, r.batch,
        seconds(r.period), seconds(r.start), r.backlog, seconds(r.backlog_at));
  }
  for (const Operation& each : world.operations) {
    text += fmt::format("operation {} on queue {} at {} s: rate {}, {} slots, \"{}\"\n",
                        static_cast<int>(each.kind), each.queue, seconds(each.at),
                        each.settings.rate, each.settings.slots, each.settings.flow_control);
  }
  return text;
}

}  // namespace sluice::sim::isolation
