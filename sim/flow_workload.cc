// SPDX-License-Identifier: Apache-2.0
#include "sim/flow_workload.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/tasks/testing/flow_requests.h"
#include "sim/history_checker.h"

namespace sluice::sim {
namespace {

constexpr std::uint64_t kReceiversPerQueue = 16;
constexpr std::size_t kOvertakesMax = 8;
// The limits of the queue "paced".
constexpr double kPacedRate = 1;
constexpr int kPacedBurst = 3;
constexpr int kPacedConcurrency = 2;

enum class ReceiverFault : std::uint8_t { kNone, kSlow, kHangs, kRefuses, kOverloaded, kFlaky };

struct FlowReceiver {
  ReceiverFault fault = ReceiverFault::kNone;
  std::set<core::Sequence> unfinished;  // acknowledged tasks without a successful request
  std::set<core::Sequence> unsent;      // those without any request
  core::Sequence latest = 0;
  int open = 0;
  std::vector<Time> arrivals;
  Time idle_since;
  // By whom and when, while it was idle and had an unsent task.
  std::map<std::string, std::vector<Time>> overtaken_by;
};

class FlowWorkload final : public Workload {
 public:
  FlowWorkload(World& world, Time chaos_end)
      : world_(world), random_(world.random()), chaos_end_(chaos_end) {
    world.receivers().on_attempt = [this](const core::StartAttempt& attempt) { Serve(attempt); };
    world.receivers().on_end = [](const core::TaskEnded&) {};
  }

  void Begin() override {
    ServerStarted();
    ScheduleNextBatch();
  }

  void ServerStarted() override {
    CreateQueue("fair", "");
    CreateQueue("paced", fmt::format("rate={}/s burst={} concurrency={}", kPacedRate, kPacedBurst,
                                     kPacedConcurrency));
    CreateQueue("ordered", "ordered");
  }

  void ServerCrashed() override {
    for (auto& [queue, receivers] : receivers_) {
      for (auto& [url, receiver] : receivers) {
        receiver.open = 0;
        receiver.overtaken_by.clear();
      }
    }
  }

  void FaultsStopped() override { is_draining_ = true; }

  bool IsDrained() override {
    const std::optional<engine::Reply> reply = world_.Call("count", engine::CollectStats{});
    return reply && std::ranges::all_of(
                        std::get<std::vector<engine::NamedStats>>(**reply), [](const auto& queue) {
                          return queue.stats.task_count == 0 && queue.stats.keys.count == 0;
                        });
  }

  void CheckFinalState() override {
    history_.Check();
    for (const auto& [queue, receivers] : receivers_) {
      for (const auto& [url, receiver] : receivers) {
        if (!receiver.unfinished.empty())
          world_.Fail(fmt::format("{} has lost a task for {}", queue, url));
      }
    }
  }

 private:
  static QueueName NameOf(const std::string& queue) { return {{"p", "l"}, queue}; }

  void CreateQueue(const std::string& queue, const std::string& settings) {
    const core::QueuePatch patch{.max_dispatches_per_second = random_.Pick<double>(5, 500),
                                 .max_concurrent_dispatches = random_.Pick(3, 20, 1000),
                                 .max_attempts = -1,
                                 .max_backoff = absl::Seconds(20)};
    world_.Send("create queue " + queue,
                engine::CreateQueue{NameOf(queue), core::testing::WithFlowControl(settings, patch)},
                [](const engine::Reply&) {});
  }

  void ScheduleNextBatch() {
    world_.loop().At(world_.now() + random_.UpTo(absl::Seconds(2)), [this] {
      if (world_.now() > chaos_end_) return;
      CreateBatch(random_.Pick("fair", "fair", "paced", "ordered"),
                  fmt::format("http://r{}/", random_.Below(kReceiversPerQueue)));
      ScheduleNextBatch();
    });
  }

  void CreateBatch(const std::string& queue, const std::string& url) {
    const auto [entry, is_new] = receivers_[queue].try_emplace(url);
    FlowReceiver& receiver = entry->second;
    if (is_new && random_.OneIn(2))
      receiver.fault = static_cast<ReceiverFault>(random_.Between(1, 5));
    engine::CreateTasks batch;
    batch.call.queue = NameOf(queue);
    batch.call.operation_id = fmt::format("b{}", ++batches_);
    batch.tasks.resize(random_.Pick<std::size_t>(1, 1, 1, 3, 12));
    for (core::BatchTask& each : batch.tasks) each.task.request.url = url;
    world_.Send(fmt::format("create {} tasks in {} for {}", batch.tasks.size(), queue, url), batch,
                [&receiver](const engine::Reply& reply) {
                  if (!reply.ok()) return;
                  for (const core::Task& task : std::get<core::BatchResult>(*reply).tasks) {
                    receiver.unfinished.insert(task.body->sequence);
                    receiver.unsent.insert(task.body->sequence);
                  }
                });
  }

  void Serve(const core::StartAttempt& attempt) {
    const std::string& queue = attempt.queue.queue_id;
    const core::TaskBody& task = *attempt.task.body;
    const Time dispatch_time = attempt.task.progress.last_attempt->dispatch_time;
    world_.Trace("attempt of {}/{} for {}", queue, task.sequence, task.request.url);
    FlowReceiver& receiver = receivers_.at(queue).at(task.request.url);
    ++receiver.open;
    receiver.unsent.erase(task.sequence);
    receiver.overtaken_by.clear();
    // A frozen node sends its requests late, and sees the responses late.
    const bool is_cluster = world_.options().is_cluster;
    if (queue == "fair" && !is_cluster) CheckFairness(task.request.url, dispatch_time);
    if (queue == "paced") CheckPace(receiver, is_cluster ? dispatch_time : world_.now());
    if (queue == "ordered") CheckOrder(receiver, task.sequence);
    Respond(receiver, attempt);
  }

  void CheckFairness(const std::string& url, Time dispatch_time) {
    const ReceiverFault fault = receivers_.at("fair").at(url).fault;
    const bool is_bad =
        !is_draining_ && (fault == ReceiverFault::kHangs || fault == ReceiverFault::kRefuses);
    // Each key that is ahead may need its turn, its record, its schedule and a task from disk.
    const Duration wait_max =
        absl::Seconds(1.5) + 4 * kReceiversPerQueue * world_.server().options().read_time_max;
    for (auto& [other_url, other] : receivers_.at("fair")) {
      const bool is_ready =
          other.fault == ReceiverFault::kNone && other.open == 0 && !other.unsent.empty();
      if (!is_ready || dispatch_time <= other.idle_since) continue;
      ++world_.report().counts["fair turns"];
      // Keys in other lanes go on while one is read from disk, but a hanging or failing one must
      // not keep it waiting for its whole backlog.
      std::vector<Time>& times = other.overtaken_by[url];
      times.push_back(dispatch_time);
      if (is_bad && times.size() > kOvertakesMax && dispatch_time > times.front() + wait_max)
        world_.Fail(fmt::format("{} has overtaken {} too often", url, other_url));
    }
  }

  void CheckPace(FlowReceiver& receiver, Time arrival) {
    ++world_.report().counts["paced attempts"];
    if (receiver.open > kPacedConcurrency) world_.Fail("a key exceeds its concurrency");
    receiver.arrivals.push_back(arrival);
    for (std::size_t i = 0; i < receiver.arrivals.size(); ++i) {
      // A request leaves when its start is durable, so an earlier one may have arrived late.
      const Duration span =
          arrival - receiver.arrivals[i] + world_.server().options().answer_delay_max;
      if (static_cast<double>(receiver.arrivals.size() - i) >
          kPacedBurst + kPacedRate * absl::ToDoubleSeconds(span)) {
        return world_.Fail("a key exceeds its rate");
      }
    }
  }

  void CheckOrder(FlowReceiver& receiver, core::Sequence sequence) {
    ++world_.report().counts["ordered attempts"];
    const bool has_skipped =
        !receiver.unfinished.empty() && *receiver.unfinished.begin() < sequence;
    if (receiver.open > 1 || has_skipped || sequence < receiver.latest)
      world_.Fail("a key is out of order");
    receiver.latest = sequence;
  }

  void Respond(FlowReceiver& receiver, const core::StartAttempt& attempt) {
    core::AttemptOutcome outcome{.http_status = 200};
    Duration latency = random_.UpTo(absl::Milliseconds(200));
    switch (is_draining_ ? ReceiverFault::kNone : receiver.fault) {
      case ReceiverFault::kNone:
        break;
      case ReceiverFault::kSlow:
        latency = random_.UpTo(absl::Seconds(8));
        break;
      case ReceiverFault::kHangs:
        outcome = {.kind = core::AttemptOutcome::Kind::kTimedOut};
        latency = absl::Seconds(15);
        break;
      case ReceiverFault::kRefuses:
        outcome = {.kind = core::AttemptOutcome::Kind::kConnectionFailed};
        break;
      case ReceiverFault::kOverloaded:
        outcome = {.http_status = random_.Pick(429, 503),
                   .retry_after = absl::Seconds(random_.Pick(0, 5, 100))};
        break;
      case ReceiverFault::kFlaky:
        outcome.http_status = random_.Pick(200, 500);
        break;
    }
    world_.loop().At(world_.now() + latency,
                     [this, &receiver, outcome, attempt, sequence = attempt.task.body->sequence,
                      process = world_.process_id()] {
                       if (process != world_.process_id() || !world_.server().is_running()) return;
                       world_.Trace("outcome of {}: {}", sequence, outcome.http_status);
                       --receiver.open;
                       receiver.idle_since = world_.now();
                       if (outcome.http_status == 200) {
                         receiver.unfinished.erase(sequence);
                         history_.Succeeded(attempt);
                       } else if (random_.OneIn(4)) {
                         ExpediteLater({attempt.queue, attempt.task.body->task_id});
                       }
                       world_.server().FinishAttempt(attempt.id, outcome);
                     });
  }

  /// No limit of a key may yield to this.
  void ExpediteLater(const TaskName& name) {
    world_.loop().At(world_.now() + random_.UpTo(absl::Seconds(2)), [this, name] {
      if (is_draining_) return;
      world_.Send("expedite " + name.task_id, engine::ExpediteTask{name},
                  [](const engine::Reply&) {});
    });
  }

  World& world_;
  HistoryChecker history_{world_};
  Random& random_;
  const Time chaos_end_;
  std::map<std::string, std::map<std::string, FlowReceiver>> receivers_;  // by queue and URL
  std::uint64_t batches_ = 0;
  bool is_draining_ = false;
};

}  // namespace

std::unique_ptr<Workload> MakeFlowWorkload(World& world, Time chaos_end) {
  return std::make_unique<FlowWorkload>(world, chaos_end);
}

}  // namespace sluice::sim
