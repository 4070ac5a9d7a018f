// SPDX-License-Identifier: Apache-2.0
#include "sim/isolation/service.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "core/messages/testing/message_machine_harness.h"
#include "core/tasks/testing/flow_requests.h"
#include "core/tasks/testing/machine_harness.h"

namespace sluice::sim::isolation {
namespace {

void Require(const Status& status) { SLUICE_CHECK(status.ok(), Message(status)); }

std::size_t ItemOf(const core::Task& task) {
  const std::string& url = task.body->request.url;
  return std::strtoul(&url[url.rfind('/') + 1], nullptr, 10);
}

core::TaskLimits TaskLimitsOf(const World& world, Sabotage sabotage) {
  core::TaskLimits limits{
      .in_flight_max = world.slots,
      .in_flight_bytes_max = world.bytes * (sabotage == Sabotage::kDoubleBytes ? 2 : 1),
      .history_bytes_max = 0,
      .throttles = sabotage != Sabotage::kHideOverload};
  limits.flow_cache_bytes = world.flow_cache_bytes.value_or(limits.flow_cache_bytes);
  return limits;
}

class TaskService final : public Service {
 public:
  TaskService(const World& world, Sabotage sabotage)
      : world_(world), sabotage_(sabotage), harness_(TaskLimitsOf(world, sabotage)) {
    harness_.DisableLedgerChecks();
    if (world.flow_cache_bytes) harness_.ledger().MakeReadsCold();
    for (std::size_t n = 0; n < world.queues.size(); ++n) Configure(n, world.queues[n]);
  }
  ~TaskService() override { Require(harness_.machine().Verify()); }

  void Add(std::size_t index, int number, std::size_t item) override {
    const Receiver& receiver = world_.receivers[index];
    core::NewTask task;
    task.request.url =
        fmt::format("http://h{}/{}", receiver.first_host + number % receiver.hosts, item);
    task.request.body.resize(receiver.body_bytes);
    if (const Time due = core::testing::TestEpoch() + receiver.due_at; due > harness_.now())
      task.schedule_time = due;
    auto& headers = task.request.headers;
    if (receiver.keys > 0) {
      headers.push_back({std::string(kKeyHeader), KeyName(world_, index, number % receiver.keys)});
    }
    // The first task predates the limit.
    if (receiver.role == Role::kLimited && number > 0) {
      headers.push_back({std::string(kKeyLimitsHeader), fmt::format("rate={}/s", kLimitedRate)});
    }
    if (item == 0) first_task_ = task;
    Require(harness_.CreateTask(std::to_string(receiver.queue), std::move(task)).status());
  }

  void Finish(const Request& request, const Response& response) override {
    using Kind = core::AttemptOutcome::Kind;
    core::AttemptOutcome outcome{.http_status = response.status,
                                 .retry_after = response.retry_after};
    if (response.status == 0)
      outcome.kind = response.is_timeout ? Kind::kTimedOut : Kind::kConnectionFailed;
    if (sabotage_ == Sabotage::kBlameReceiver && response.status != 200)
      outcome = {.http_status = 503, .retry_after = absl::Seconds(1)};
    if (sabotage_ == Sabotage::kHideFailures && response.status != 200) outcome.is_local = true;
    in_flight_.erase(request.id);
    harness_.machine().AttemptFinished(request.id, outcome, harness_.now());
  }

  /// The events name them, and the statistics must agree.
  std::set<std::string> FailingKeys() override {
    for (const core::QueueEvent& event : std::exchange(harness_.events(), {})) {
      if (event.type == core::QueueEvent::Type::kKeyFailing) failing_.insert(event.key);
      if (event.type == core::QueueEvent::Type::kKeyRecovered) failing_.erase(event.key);
    }
    const core::KeyStats keys =
        harness_.machine().Stats(core::testing::TestQueue("0"), harness_.now())->keys;
    std::set<std::string> all = failing_;
    for (const auto& [key, health] : keys.some_failing) all.insert(key);
    if (keys.failing != all.size()) all.insert(fmt::format("a count of {}", keys.failing));
    return all;
  }

  void Apply(const Operation& operation) override {
    const std::string queue = std::to_string(operation.queue);
    Require(harness_.machine().Verify());
    switch (operation.kind) {
      case Operation::Kind::kRestart:
        in_flight_.clear();
        return harness_.Restart();
      case Operation::Kind::kPause:
        return Require(harness_.PauseQueue(queue).status());
      case Operation::Kind::kResume:
        return Require(harness_.ResumeQueue(queue).status());
      case Operation::Kind::kPurge:
        return Require(harness_.PurgeQueue(queue).status());
      case Operation::Kind::kRedrive:
        return Require(harness_.RedriveDeadLetters(queue, {.count_max = 1000}).status());
      case Operation::Kind::kReplay:
        return Replay(queue);
      case Operation::Kind::kUpdate:
        return Configure(operation.queue, operation.settings);
    }
  }

  void SkipTo(Duration time) override { harness_.SkipTo(core::testing::TestEpoch() + time); }

  std::vector<Request> Advance() override {
    harness_.Settle();
    harness_.ended().clear();
    std::vector<Request> requests;
    for (auto& open = harness_.open(); !open.empty(); open.pop_front()) {
      requests.push_back({open.front().id, ItemOf(open.front().task)});
      in_flight_[open.front().id] = open.front().task.body->sequence;
    }
    return requests;
  }

  Duration NextDeadline() override {
    return harness_.machine().NextDeadline() - core::testing::TestEpoch() +
           absl::Seconds(sabotage_ == Sabotage::kOversleep ? 2 : 0);
  }

  std::vector<NextItem> NextItems(std::size_t queue) override {
    std::set<core::Sequence> sent;
    for (const auto& [attempt, sequence] : in_flight_) sent.insert(sequence);
    const core::Incarnation incarnation =
        harness_.machine().GetQueue(core::testing::TestQueue(std::to_string(queue)))->incarnation;
    const auto& records = harness_.ledger().queues().at(incarnation);
    std::vector<NextItem> items;
    for (const auto& [key, schedule] : records.schedule_by_flow) {
      const auto next = std::ranges::find_if(schedule, [&](const core::ScheduleKey& entry) {
        return entry.sequence > records.queue.purged_through && !sent.contains(entry.sequence);
      });
      if (next == schedule.end()) continue;
      const core::Task& task = records.tasks.at(next->sequence);
      items.push_back({ItemOf(task), task.progress.schedule_time - core::testing::TestEpoch(),
                       task.body->is_ordered});
    }
    return items;
  }

  bool IsEmpty() override { return harness_.machine().CountTasks() == 0; }

 private:
  void Configure(std::size_t index, const Queue& queue) {
    const core::QueuePatch patch{.max_dispatches_per_second = queue.rate,
                                 .max_concurrent_dispatches = sabotage_ == Sabotage::kHalveSlots
                                                                  ? (queue.slots + 1) / 2
                                                                  : queue.slots,
                                 .max_attempts = queue.max_attempts};
    const std::string mode = sabotage_ == Sabotage::kIgnoreKeys ? "off" : queue.flow_control;
    const auto update = [&](const std::string& words) {
      return harness_
          .UpdateQueue(std::to_string(index), core::testing::WithFlowControl(words, patch))
          .status();
    };
    const Status status = update(mode);
    // A queue that has tasks refuses to become ordered.
    Require(mode == "ordered" && absl::IsFailedPrecondition(status) ? update("on") : status);
  }

  void Replay(const std::string& queue) {
    if (!first_task_) return;
    if (sabotage_ == Sabotage::kReplayAsCreate)
      return Require(harness_.CreateTask(queue, *first_task_).status());
    Require(harness_.machine()
                .AddTasks(core::testing::TestQueue(queue), {{.task = *first_task_}}, harness_.now())
                .status());
  }

  const World& world_;
  const Sabotage sabotage_;
  core::testing::MachineHarness harness_;
  std::set<std::string> failing_;
  std::optional<core::NewTask> first_task_;
  absl::flat_hash_map<core::AttemptId, core::Sequence> in_flight_;
};

class PushService final : public Service {
 public:
  explicit PushService(const World& world) : world_(world), harness_(LimitsOf(world)) {
    harness_.DisableChecks();
    for (const Receiver& receiver : world.receivers) {
      for (int host = 0; host < receiver.hosts; ++host) {
        const std::string id = std::to_string(receiver.first_host + host);
        core::SubscriptionConfig config;
        config.push = core::PushTarget{.endpoint = "http://h/"};
        config.ack_deadline_seconds = static_cast<int>(absl::ToInt64Seconds(world.deadline));
        harness_.MakeTopic(id);
        harness_.MakeSubscription(id, id, std::move(config));
      }
    }
  }
  ~PushService() override { Require(harness_.machine().Verify()); }

  void Add(std::size_t index, int number, std::size_t item) override {
    const Receiver& receiver = world_.receivers[index];
    const int host = receiver.first_host + number % receiver.hosts;
    unacknowledged_[host].insert(item);
    messages_.resize(item + 1);
    messages_[item] = {host, harness_.now() - epoch_};
    harness_.Publish(std::to_string(host),
                     {{std::to_string(item) + std::string(receiver.body_bytes + 1, '\0')}});
  }

  void Finish(const Request& request, const Response& response) override {
    using Kind = core::PushOutcome::Kind;
    core::PushOutcome outcome{.latency = response.latency, .http_status = response.status};
    if (response.is_timeout) outcome.kind = Kind::kTimedOut;
    if (response.status != 0)
      outcome.kind = response.status == 200 ? Kind::kAcknowledged : Kind::kRefused;
    if (response.status == 200) unacknowledged_[messages_[request.item].host].erase(request.item);
    harness_.machine().PushFinished(request.id, outcome, harness_.now());
    harness_.effects().failed_pushes.clear();
  }

  void Apply(const Operation& /*a restart*/) override { harness_.Restart(); }
  void SkipTo(Duration time) override { harness_.Skip(epoch_ + time - harness_.now()); }

  std::vector<Request> Advance() override {
    harness_.Settle();
    std::vector<Request> requests;
    for (const core::StartPush& push : harness_.pushes()) {
      requests.push_back(
          {push.id, std::stoul(std::string(push.message.view().data().substr(0, 9)))});
    }
    harness_.pushes().clear();
    return requests;
  }

  Duration NextDeadline() override { return harness_.machine().NextDeadline() - epoch_; }

  std::vector<NextItem> NextItems(std::size_t /*queue*/) override {
    std::vector<NextItem> items;
    for (const auto& [host, waiting] : unacknowledged_) {
      if (!waiting.empty())
        items.push_back({*waiting.begin(), messages_[*waiting.begin()].published});
    }
    return items;
  }

  bool IsEmpty() override {
    return std::ranges::all_of(unacknowledged_,
                               [](const auto& each) { return each.second.empty(); });
  }

 private:
  struct Published {
    int host = 0;
    Duration published;
  };

  static core::MessageLimits LimitsOf(const World& world) {
    core::MessageLimits limits;
    limits.pushes_max = static_cast<std::size_t>(world.slots);
    limits.push_bytes_max = world.bytes;
    return limits;
  }

  const World& world_;
  core::testing::MessageMachineHarness harness_;
  const Time epoch_ = harness_.now();
  std::vector<Published> messages_;                      // by item
  std::map<int, std::set<std::size_t>> unacknowledged_;  // by host
};

}  // namespace

std::string KeyName(const World& world, std::size_t receiver, int key) {
  const Receiver& of = world.receivers[receiver];
  return of.keys > 0 ? fmt::format("{}-{}", receiver, key)
                     : fmt::format("h{}:80", of.first_host + key);
}

std::unique_ptr<Service> MakeService(const World& world, Sabotage sabotage) {
  if (world.is_push) return std::make_unique<PushService>(world);
  return std::make_unique<TaskService>(world, sabotage);
}

}  // namespace sluice::sim::isolation
