// SPDX-License-Identifier: Apache-2.0
#include "sim/isolation/run.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/split_mix.h"
#include "sim/event_loop.h"
#include "sim/isolation/progress.h"

namespace sluice::sim::isolation {
namespace {

constexpr Duration kRecentSuccess = absl::Minutes(1);
constexpr int kFailuresInRowMax = 4;  // of a healthy key
constexpr Duration kDrainSpanMax = absl::Hours(3);
constexpr Duration kDrainLatencyMax = absl::Seconds(2);

struct KeyState {
  Duration succeeded_at = -kNever;
  int unfinished = 0;
  int errors_in_row = 0;
  bool has_caught_up = false;
  Duration last_success = -kNever;  // unlike `succeeded_at`, it survives a restart
  Duration failures_since = kNever;
};

struct ReceiverState {
  std::vector<KeyState> keys;
  int open = 0;
  Duration succeeded_at = -kNever;
  std::int64_t second = -1;  // in which it has served `served` requests
  int served = 0;
  Duration busy_until;
  Duration lost_until;  // the deadline of its latest lost request
};

/// The use of one limit.
struct Use {
  std::size_t all = 0;
  std::size_t excused = 0;  // see Record::suspended_at

  void Add(std::size_t amount, bool is_excused) {
    all += amount;
    if (is_excused) excused += amount;
  }
  [[nodiscard]] bool Suspends(std::size_t limit) const {
    return excused > 0 && all + std::max<std::size_t>(1, limit / 20) > limit;
  }
};

class WorldRun {
 public:
  WorldRun(const World& world, bool is_quiet, Sabotage sabotage, bool is_verbose)
      : world_(world),
        is_quiet_(is_quiet),
        is_verbose_(is_verbose),
        service_(MakeService(world, sabotage)),
        progress_(world, *service_),
        receivers_(world.receivers.size()),
        queues_(world.queues.size()),
        senders_(world.queues.size()) {
    record_.receivers.resize(world.receivers.size());
    record_.suspended_at.resize(world.queues.size(), kNever);
  }

  Record Run() && {
    for (std::size_t index = 0; index < world_.receivers.size(); ++index) {
      const Receiver& receiver = world_.receivers[index];
      if (is_quiet_ && receiver.role == Role::kDisturbs) continue;
      if (receiver.batch > 0) At(receiver.start, [this, index] { AddBatch(index); });
      At(receiver.backlog_at, [this, index] { AddItems(index, world_.receivers[index].backlog); });
    }
    for (const Operation& each : world_.operations) At(each.at, [this, &each] { Apply(each); });
    RunUntil(world_.length);
    if (is_quiet_) return std::move(record_);
    Record record = record_;
    const Duration end = world_.length + kDrainSpanMax;
    while (now() < end && !service_->IsEmpty()) RunUntil(now() + absl::Seconds(5));
    record.standstill = progress_.failure();
    if (record.standstill.empty() && !service_->IsEmpty()) record.standstill = "work is left over";
    return record;
  }

 private:
  void RunUntil(Duration end) {
    while (now() < end) {
      if (!loop_.RunOne(absl::UnixEpoch() + std::min(end, service_->NextDeadline()))) MoveTime();
      for (const Request& request : service_->Advance()) Serve(request);
      if (world_.checks_health && now() <= world_.length) CheckHealth();
    }
  }

  void MoveTime() {
    if (!is_quiet_) progress_.Check(now());
    service_->SkipTo(now());
  }

  [[nodiscard]] Duration now() const { return loop_.now() - absl::UnixEpoch(); }

  template <typename Action>
  void At(Duration time, Action action) {
    loop_.At(FloorToMicros(absl::UnixEpoch() + time), [this, action] {
      MoveTime();
      action();
    });
  }

  void AddBatch(std::size_t index) {
    const Receiver& receiver = world_.receivers[index];
    if (now() >= std::min(receiver.stop, world_.length)) return;
    AddItems(index, receiver.batch);
    At(now() + receiver.period, [this, index] { AddBatch(index); });
  }

  void AddItems(std::size_t index, int count) {
    const Receiver& receiver = world_.receivers[index];
    std::vector<Item>& items = record_.receivers[index].items;
    std::vector<KeyState>& keys = receivers_[index].keys;
    if (items.empty() && count > 0) senders_[receiver.queue] += receiver.hosts + receiver.keys;
    for (; count > 0; --count) {
      const int number = static_cast<int>(items.size());
      Item& item = items.emplace_back();
      item.key = number % (receiver.keys > 0 ? receiver.keys : receiver.hosts);
      item.created = now();
      item.is_bad = receiver.fault == Fault::kBadFirst
                        ? number == 0
                        : receiver.fault == Fault::kBadItems &&
                              SplitMix(items.size() + world_.queues[0].rate) % 20 == 0;
      if (is_quiet_ && item.is_bad) continue;
      keys.resize(std::max<std::size_t>(keys.size(), item.key + 1));
      KeyState& key = keys[item.key];
      const bool is_known = now() < key.succeeded_at + kRecentSuccess - absl::Seconds(5);
      key.has_caught_up = is_known && (key.has_caught_up || key.unfinished == 0);
      if (key.has_caught_up) item.promise = Item::Promise::kPrompt;
      if (!is_known && key.unfinished == 0) item.promise = Item::Promise::kFirst;
      ++key.unfinished;
      items_.emplace_back(index, number);
      progress_.Created(index, item.key);
      service_->Add(index, number, items_.size() - 1);
    }
  }

  void Apply(const Operation& operation) {
    service_->Apply(operation);
    progress_.Applied(operation, now());
    const bool is_restart = operation.kind == Operation::Kind::kRestart;
    for (std::size_t index = 0; index < receivers_.size(); ++index) {
      if (!is_restart && world_.receivers[index].queue != operation.queue) continue;
      if (is_restart) receivers_[index].open = 0;
      for (KeyState& key : receivers_[index].keys) {
        if (is_restart) key.succeeded_at = -kNever;
        if (operation.kind == Operation::Kind::kResume) key.has_caught_up = false;
      }
    }
    if (!is_restart) return;
    ++process_;
    std::ranges::fill(queues_, Use{});
    slots_ = bytes_ = {};
  }

  Response ResponseTo(const Receiver& receiver, ReceiverState& state, const Item& item,
                      int number) {
    const Response success{.latency = receiver.latency};
    const Response failure{
        .status = receiver.status,
        .latency = item.is_bad ? absl::Milliseconds(1) : receiver.latency,
        .retry_after = item.is_bad ? absl::ZeroDuration() : receiver.retry_after};
    if (!receiver.IsFaultyAt(now())) return success;
    switch (receiver.fault) {
      case Fault::kRefuses:
        return failure;
      case Fault::kHangs:
        return {.latency = kNever};
      case Fault::kOverloaded:
        if (const auto second = absl::ToInt64Seconds(now()); second != state.second) {
          state.second = second;
          state.served = 0;
        }
        return ++state.served <= receiver.capacity ? success : failure;
      case Fault::kQueues:
        state.busy_until = std::max(state.busy_until, now()) + receiver.latency / receiver.capacity;
        return {.latency = std::max(receiver.latency, state.busy_until - now())};
      case Fault::kFlaky:
        return SplitMix(SplitMix(number) + item.attempts) % 20 == 0 ? failure : success;
      case Fault::kNotReady:
        return item.attempts == 1 ? failure : success;
      default:
        return item.is_bad ? failure : success;
    }
  }

  /// The error or the loss that replaces a success of a healthy receiver. It depends on the item
  /// and not on the time, so that both runs of a world have much the same mishaps.
  std::optional<Response> MishapOf(std::size_t index, int number) {
    const Receiver& receiver = world_.receivers[index];
    ReceiverState& state = receivers_[index];
    Item& item = record_.receivers[index].items[number];
    KeyState& key = state.keys[item.key];
    const std::uint64_t salt = absl::ToInt64Microseconds(receiver.start + receiver.period) + index;
    const auto dice =
        static_cast<int>(SplitMix(SplitMix(SplitMix(salt) + number) + item.attempts) % 100);
    const bool has_succeeded = key.succeeded_at != -kNever;
    if (has_succeeded && dice >= 100 - receiver.loss_percent && now() > state.lost_until) {
      state.lost_until = now() + world_.deadline;
      item.is_lost = true;
      ++record_.lost;
      return Response{.latency = kNever};
    }
    // The timeout of a lost request can add one failure to a run of errors.
    const int errors_max = kFailuresInRowMax - (receiver.loss_percent > 0 ? 1 : 0);
    if (has_succeeded && dice < receiver.error_percent && key.errors_in_row < errors_max) {
      ++key.errors_in_row;
      ++record_.errors;
      return Response{.status = receiver.status, .latency = receiver.latency};
    }
    key.errors_in_row = 0;
    return std::nullopt;
  }

  void Serve(const Request& request) {
    const auto [index, number] = items_[request.item];
    const Receiver& receiver = world_.receivers[index];
    ReceiverRecord& record = record_.receivers[index];
    ReceiverState& state = receivers_[index];
    Item& item = record.items[number];
    ++record_.attempts;
    ++item.attempts;
    if (item.started == kNever) {
      item.started = now();
      item.rank = record_.attempts;
    }
    record.attempts.push_back(now());
    record.open_max = std::max(record.open_max, ++state.open);
    Response response = MishapOf(index, number).value_or(ResponseTo(receiver, state, item, number));
    if (now() > world_.length) response = {.latency = std::min(receiver.latency, kDrainLatencyMax)};
    if (receiver.response_period > absl::ZeroDuration())
      response.latency = absl::Ceil(now() + response.latency, receiver.response_period) - now();
    if (response.latency > world_.deadline)
      response = {.status = 0, .is_timeout = true, .latency = world_.deadline};
    if (is_verbose_) {
      fmt::print("{:.3f} s: receiver {}, key {}, item {}: {}; {} open in the queue\n",
                 absl::ToDoubleSeconds(now()), index, item.key, number, response.status,
                 queues_[receiver.queue].all);
    }
    const Duration succeeded_at =
        receiver.keys > 0 ? state.succeeded_at : state.keys[item.key].succeeded_at;
    const bool is_excused = receiver.role == Role::kDisturbs &&
                            response.latency > absl::Seconds(1) &&
                            (now() < succeeded_at + kRecentSuccess ||
                             (!world_.is_push && senders_[receiver.queue] == 1));
    Count(receiver, 1, is_excused);
    progress_.Started(request.item, now());
    At(now() + response.latency,
       [=, this, index = index, number = number, process = process_, start = now()] {
         if (process != process_) return;
         Count(world_.receivers[index], -1, is_excused);
         --receivers_[index].open;
         if (response.status == 200) Succeeded(index, record_.receivers[index].items[number]);
         if (world_.checks_health) NoteHealth(index, number, response.status == 200, start);
         progress_.Ended(request.item, response, now());
         service_->Finish(request, response);
       });
  }

  void NoteHealth(std::size_t index, int number, bool is_success, Duration start) {
    const int key_number = record_.receivers[index].items[number].key;
    KeyState& key = receivers_[index].keys[key_number];
    const std::string name = KeyName(world_, index, key_number);
    if (is_success) {
      key.last_success = now();
      key.failures_since = kNever;
      failing_.erase(name);
      return;
    }
    if (key.failures_since == kNever) key.failures_since = std::max(start, key.last_success);
    if (key.failures_since + absl::Minutes(10) <= now() && failing_.insert(name).second)
      ++record_.failing_keys;
  }

  void CheckHealth() {
    const std::set<std::string> reported = service_->FailingKeys();
    if (reported == failing_ || !record_.wrong_health.empty()) return;
    record_.wrong_health = fmt::format("at {} s, {} are failing, but {} are reported",
                                       absl::ToDoubleSeconds(now()), failing_, reported);
  }

  void Succeeded(std::size_t index, Item& item) {
    KeyState& key = receivers_[index].keys[item.key];
    receivers_[index].succeeded_at = key.succeeded_at = now();
    if (item.done != kNever) return;
    item.done = now();
    --key.unfinished;
  }

  void Count(const Receiver& receiver, int change, bool is_excused) {
    const auto one = static_cast<std::size_t>(change);  // wraps around for -1
    queues_[receiver.queue].Add(one, is_excused);
    slots_.Add(one, is_excused);
    bytes_.Add(one * receiver.body_bytes, is_excused);
    record_.bytes_max = std::max(record_.bytes_max, bytes_.all);
    for (std::size_t n = 0; n < queues_.size(); ++n) {
      if (queues_[n].Suspends(world_.queues[n].slots) || slots_.Suspends(world_.slots) ||
          bytes_.Suspends(world_.bytes)) {
        record_.suspended_at[n] = std::min(record_.suspended_at[n], now());
      }
    }
  }

  const World& world_;
  const bool is_quiet_;
  const bool is_verbose_;
  const std::unique_ptr<Service> service_;
  ProgressCheck progress_;
  EventLoop loop_{absl::UnixEpoch()};
  Record record_;
  std::vector<ReceiverState> receivers_;
  std::vector<std::pair<std::size_t, int>> items_;  // the receiver and the number of each
  std::vector<Use> queues_;
  std::vector<int> senders_;  // of each queue; 1: it has only ever had one destination, and no keys
  Use slots_;
  Use bytes_;
  int process_ = 0;
  std::set<std::string> failing_;
};

}  // namespace

Record Run(const World& world, bool is_quiet, Sabotage sabotage, bool is_verbose) {
  return WorldRun(world, is_quiet, sabotage, is_verbose).Run();
}

}  // namespace sluice::sim::isolation
