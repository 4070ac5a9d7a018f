// SPDX-License-Identifier: Apache-2.0
#include "sim/isolation/properties.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace sluice::sim::isolation {
namespace {

constexpr Duration kPromptDelayMax = absl::Seconds(1);
constexpr Duration kFirstDelayMax = absl::Seconds(5);

int CountBetween(const std::vector<Duration>& times, Duration from, Duration until) {
  return static_cast<int>(std::ranges::lower_bound(times, until) -
                          std::ranges::lower_bound(times, from));
}

int CountDone(const ReceiverRecord& record, Duration by) {
  return static_cast<int>(
      std::ranges::count_if(record.items, [by](const Item& item) { return item.done <= by; }));
}

/// Checks the property of one receiver.
class Check {
 public:
  Check(const World& world, std::size_t index, const Record& full, const Record& quiet,
        Report* report)
      : world_(world),
        index_(index),
        receiver_(world.receivers[index]),
        queue_(world.queues[receiver_.queue]),
        all_(full),
        full_(full.receivers[index]),
        quiet_(quiet.receivers[index]),
        suspended_at_(full.suspended_at[receiver_.queue]),
        report_(*report) {}

  void Run() {
    switch (receiver_.role) {
      case Role::kDisturbs:
        return CheckNotStarved();
      case Role::kHealthy:
        return CheckService();
      case Role::kAlone:
        return world_.is_push ? CheckWindowIsUsed() : CheckLimitsAreUsed();
      case Role::kNewcomer:
        return CheckFirstAttempts();
      case Role::kHasBadItems:
        return CheckGoodItems();
      case Role::kRelieved:
        return receiver_.fault == Fault::kQueues ? CheckBurst() : CheckRelief();
      case Role::kLimited:
        CheckLimit();
        [[fallthrough]];
      case Role::kInOrder:
        return CheckOrder();
    }
  }

 private:
  template <typename... Args>
  void Expect(bool holds, const char* property, fmt::format_string<Args...> text, Args&&... args) {
    ++report_.counts[property];
    if (holds) return;
    report_.failures.push_back(fmt::format("{}: {} receiver {} {}", property,
                                           world_.is_push ? "push" : "task", index_,
                                           fmt::format(text, std::forward<Args>(args)...)));
  }

  /// The sum has no limit. It serves to compare two schedulers over the same seeds.
  void AddDelay(Duration delay) {
    if (delay > absl::ZeroDuration())
      report_.counts["delay in ms"] += static_cast<std::uint64_t>(absl::ToInt64Milliseconds(delay));
  }

  /// Whether the operator stops or empties the queue while an item from `created` may wait.
  [[nodiscard]] bool IsInterrupted(Duration created) const {
    return std::ranges::any_of(world_.operations, [&](const Operation& each) {
      using Kind = Operation::Kind;
      if (each.kind == Kind::kUpdate || each.kind == Kind::kRedrive) return false;
      return (each.kind == Kind::kRestart || each.queue == receiver_.queue) && created <= each.at &&
             each.at <= created + kFirstDelayMax;
    });
  }

  /// Whether receivers that still count as healthy begin an outage with a backlog at about that
  /// time, so that the healthy ones need more than half of the rate.
  [[nodiscard]] bool IsCrowded(Duration created) const {
    return std::ranges::any_of(world_.receivers, [&](const Receiver& other) {
      if (other.queue != receiver_.queue || other.batch == 0) return false;
      if (other.fault == Fault::kRefuses) return created <= other.backlog_at + absl::Minutes(1);
      return other.fault == Fault::kHangs &&
             absl::AbsDuration(created - other.backlog_at) <= absl::Seconds(2);
    });
  }

  void CheckService() {
    const Duration end = std::min(world_.length, suspended_at_) - kFirstDelayMax;
    int prompt = 0;
    int late = 0;
    int done = 0;
    int done_if_quiet = 0;
    Duration first_delay;
    Duration late_from;
    for (std::size_t n = 0; n < full_.items.size() && full_.items[n].created < end; ++n) {
      const Item& item = full_.items[n];
      const Item& twin = quiet_.items[n];
      if (IsInterrupted(item.created) || twin.started == kNever) continue;
      AddDelay(std::min(item.started, world_.length) - twin.started);
      // The new keys of a host share one turn, so a crowd delays them as it delays a single key.
      const bool shares_turn = receiver_.keys > 1 && IsCrowded(item.created);
      if (item.promise == Item::Promise::kFirst && !shares_turn)
        first_delay = std::max(first_delay, item.started - twin.started);
      if (item.promise == Item::Promise::kPrompt && !IsCrowded(item.created)) {
        ++prompt;
        if (item.started > twin.started + kPromptDelayMax && ++late == 1) late_from = item.created;
      }
      if (item.created + 5 * receiver_.latency >= end || item.is_lost || twin.is_lost) continue;
      if (item.done != kNever) ++done;
      if (twin.done != kNever) ++done_if_quiet;
    }
    report_.counts["prompt attempts"] += static_cast<std::uint64_t>(prompt);
    if (suspended_at_ != kNever) ++report_.counts["suspensions"];
    if (world_.has_preset) {
      Expect(suspended_at_ == kNever, "preset", "lacks slots from {} on",
             absl::FormatDuration(suspended_at_));
    }
    Expect(late * 100 <= prompt && first_delay <= kFirstDelayMax && done * 10 >= done_if_quiet * 9,
           "service",
           "completed {} of {}; {} of {} attempts were late from {} on, and a first one by {}",
           done, done_if_quiet, late, prompt, absl::FormatDuration(late_from),
           absl::FormatDuration(first_delay));
  }

  void CheckFirstAttempts() {
    Duration delay;
    for (const Item& item : full_.items) {
      if (IsInterrupted(item.created) || item.created >= suspended_at_ - kFirstDelayMax) continue;
      delay = std::max(delay, std::min(item.started, world_.length) - item.created);
    }
    AddDelay(delay);
    Expect(delay <= kFirstDelayMax, "service", "waited {} for the first attempt of a new key",
           absl::FormatDuration(delay));
  }

  void CheckNotStarved() {
    if (receiver_.fault != Fault::kRefuses || suspended_at_ != kNever) return;
    if (!world_.operations.empty() || receiver_.fault_until != kNever) return;
    const auto tried =
        std::ranges::count_if(full_.items, [](const Item& item) { return item.started != kNever; });
    const auto wanted = receiver_.keys == 0 ? receiver_.hosts : 1;
    Expect(tried >= wanted && (std::ssize(full_.attempts) > wanted || IsInRoundOfFailingKeys()),
           "capacity", "is starved: {} attempts for {} items", full_.attempts.size(), tried);
  }

  /// Failing keys take turns, and one round of many can outlast the world. Requires: an attempt.
  [[nodiscard]] bool IsInRoundOfFailingKeys() const {
    int keys = 0;
    int attempts = 0;
    for (std::size_t index = 0; index < world_.receivers.size(); ++index) {
      const Receiver& other = world_.receivers[index];
      if (other.fault != Fault::kRefuses || other.queue != receiver_.queue) continue;
      keys += other.keys == 0 ? other.hosts : std::min(other.keys, other.backlog);
      attempts += CountBetween(all_.receivers[index].attempts, full_.attempts.back(), kNever);
    }
    return attempts > keys / 2 && attempts <= keys;
  }

  void CheckLimitsAreUsed() {
    // A queue's share of the server is at least four fifths.
    const std::size_t slots = std::min<std::size_t>(
        {static_cast<std::size_t>(queue_.slots), static_cast<std::size_t>(world_.slots) * 4 / 5,
         world_.bytes * 4 / 5 / (receiver_.body_bytes + 50)});
    std::vector<Duration> ideal;
    while (std::ssize(ideal) < receiver_.backlog) {
      Duration start = absl::Seconds(ideal.size()) / queue_.rate;
      if (ideal.size() >= slots)
        start = std::max(start, ideal[ideal.size() - slots] + receiver_.latency);
      if (start >= world_.length) break;
      ideal.push_back(start);
    }
    const std::size_t wanted = receiver_.keys == 0 ? ideal.size() : ideal.size() * 4 / 5;
    Expect(full_.attempts.size() >= wanted, "capacity", "got {} attempts instead of {}",
           full_.attempts.size(), wanted);
  }

  void CheckWindowIsUsed() {
    const int wanted = std::min(1000, world_.slots * 4 / 5);
    Expect(full_.open_max >= wanted, "capacity", "got {} requests at once instead of {}",
           full_.open_max, wanted);
  }

  void CheckGoodItems() {
    Duration by;
    for (const Item& item : quiet_.items) {
      if (item.done != kNever) by = std::max(by, item.done);
    }
    const int wanted = CountDone(quiet_, by) * 4 / 5;
    // A window that doubles in each round trip completes most of a backlog in the last one.
    if (world_.is_push) by += 2 * receiver_.latency + absl::Milliseconds(500);
    const int done = CountDone(full_, by);
    const bool is_at_rate_limit = !world_.is_push && receiver_.backlog > 0;
    Expect((is_at_rate_limit ? CountBetween(full_.attempts, {}, by) : done) >= wanted, "bad items",
           "completed {} good items instead of {}", done, wanted);
  }

  void CheckRelief() {
    const Duration until = receiver_.fault_until;
    const int load = CountBetween(full_.attempts, until - absl::Seconds(10), until) / 10;
    Expect(load <= queue_.rate / (receiver_.capacity > 0 ? 2 : 10), "relief",
           "is overloaded, but still gets {} requests a second", load);

    Duration recovered = kNever;
    for (const Item& item : full_.items) {
      if (item.done >= until) recovered = std::min(recovered, item.done);
    }
    const Duration by = recovered + absl::Minutes(1);
    const auto waiting = std::ranges::count_if(full_.items, [by](const Item& item) {
      return item.created < by - absl::Seconds(1) && item.started > by;
    });
    const int rate = CountBetween(full_.attempts, by - absl::Seconds(1), by);
    Expect(by <= world_.length && (waiting == 0 || rate * 5 >= queue_.rate * 4), "capacity",
           "has recovered at {}, but a minute later gets {} requests a second while {} wait",
           absl::FormatDuration(recovered), rate, waiting);
  }

  void CheckBurst() {
    const int repeated = static_cast<int>(full_.attempts.size() - full_.items.size());
    const int left = static_cast<int>(full_.items.size()) - CountDone(full_, world_.length);
    Expect(left == 0 && repeated * 20 <= receiver_.backlog, "relief",
           "is flooded: {} requests at once, {} repeated", full_.open_max, repeated);
  }

  void CheckLimit() {
    const auto too_close = std::ranges::adjacent_find(full_.attempts, [&](Duration a, Duration b) {
      return a > receiver_.backlog_at && b - a < absl::Seconds(1) / kLimitedRate;
    });
    Expect(too_close == full_.attempts.end(), "limits and order", "exceeds its rate");
  }

  void CheckOrder() {
    std::map<int, const Item*> previous;
    int overtaken = 0;
    for (const Item& item : full_.items) {
      const Item* const older = std::exchange(previous[item.key], &item);
      if (older != nullptr && item.rank != 0 && (older->rank == 0 || older->rank > item.rank))
        ++overtaken;
    }
    Expect(overtaken == 0, "limits and order", "had {} tasks overtaken by newer ones", overtaken);
  }

  const World& world_;
  const std::size_t index_;
  const Receiver& receiver_;
  const Queue& queue_;
  const Record& all_;
  const ReceiverRecord& full_;
  const ReceiverRecord& quiet_;
  const Duration suspended_at_;
  Report& report_;
};

}  // namespace

void CheckProperties(const World& world, const Record& full, const Record& quiet, Report* report) {
  std::size_t body_bytes_max = 0;
  for (std::size_t index = 0; index < world.receivers.size(); ++index) {
    Check(world, index, full, quiet, report).Run();
    body_bytes_max = std::max(body_bytes_max, world.receivers[index].body_bytes);
  }
  if (!full.standstill.empty()) report->failures.push_back("progress: " + full.standstill);
  // The request that reaches the budget may exceed it.
  if (full.bytes_max > world.bytes + body_bytes_max) {
    report->failures.push_back(fmt::format("memory: {} bytes were in flight, but the budget is {}",
                                           full.bytes_max, world.bytes));
  }
}

}  // namespace sluice::sim::isolation
