// SPDX-License-Identifier: Apache-2.0
#include "sim/result_workload.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/tasks/testing/flow_requests.h"

namespace sluice::sim {
namespace {

constexpr const char* kResultQueues[] = {"plain", "ordered"};

QueueName ResultQueueName(const std::string& queue) { return {{"p", "l"}, queue}; }

class ResultWorkload final : public Workload {
 public:
  ResultWorkload(World& world, Time chaos_end)
      : world_(world), random_(world.random()), chaos_end_(chaos_end) {
    world.receivers().on_end = [](const core::TaskEnded&) {};
    world.receivers().on_attempt = [this](const core::StartAttempt& each) { OnAttempt(each); };
  }

  void Begin() override {
    for (const char* topic : {"answers", "events"}) {
      CallOrFail("create topic", engine::MessageCommand(engine::CreateTopic{{"p", topic}, {}}));
      // This subscription gets every message. It has a filter, so no queue can rely on it.
      core::SubscriptionConfig config;
      config.filter = "attributes:type";
      CallOrFail("create subscription", engine::MessageCommand(engine::CreateSubscription{
                                            {"p", topic}, {"p", topic}, config}));
    }
    for (const std::string queue : kResultQueues) CreateQueue(queue);
    Repeat(absl::Seconds(2), &ResultWorkload::CreateTask);
    Repeat(absl::Seconds(15), &ResultWorkload::ChangeStore);
    Repeat(absl::Seconds(10), &ResultWorkload::RunTask);
    if (world_.has_small_disk()) Repeat(absl::Seconds(30), &ResultWorkload::ChangeFreeSpace);
  }

  void ServerCrashed() override {}

  void FaultsStopped() override {
    if (!world_.has_small_disk()) return;
    for (SimServer* server : world_.machines()) server->LeaveFree(std::nullopt);
  }

  bool IsDrained() override {
    CreateStore();
    const std::optional<engine::Reply> reply = world_.Call("stats", engine::CollectStats{});
    if (!reply || !reply->ok()) return false;
    return std::ranges::all_of(std::get<std::vector<engine::NamedStats>>(**reply),
                               [](const auto& queue) { return queue.stats.task_count == 0; });
  }

  void CheckFinalState() override {
    for (const core::DeliveredMessage& message : PullAll("answers")) NoteResult(message.view());
    for (const core::DeliveredMessage& message : PullAll("events")) NoteEvent(message.view());
    for (const std::string queue : kResultQueues) NoteDeadLetters(queue);
    for (const auto& [id, task] : tasks_) {
      const int ends = task.results + (task.is_dead_letter ? 1 : 0);
      if (ends > 1 || (ends == 0 && (task.is_acknowledged || task.is_attempted))) {
        world_.Fail(fmt::format("task {} has {} results and {} dead letter", id, task.results,
                                task.is_dead_letter ? "a" : "no"));
      }
      const int events = task.is_dead_letter ? 1 : 0;
      if (task.events > events || (task.events < events && !world_.has_small_disk()))
        world_.Fail(fmt::format("task {} has {} events instead of {}", id, task.events, events));
    }
    // The nodes of a cluster must then be able to delete their logs.
    for (const char* name : {"answers", "events", "store"})
      CallOrFail("delete subscription",
                 engine::MessageCommand(engine::DeleteSubscription{{"p", name}}));
  }

 private:
  struct Task {
    std::string queue;
    std::string key;
    bool is_acknowledged = false;
    bool is_attempted = false;
    bool is_forced = false;              // whether RunTask was called, which may repeat a call
    std::set<std::string> answers = {};  // the bodies of its whole 2xx responses
    int results = 0;
    int events = 0;
    bool is_dead_letter = false;
  };

  std::optional<engine::Result> CallOrFail(const std::string& what, engine::Command command) {
    const std::optional<engine::Reply> reply = world_.Call(what, std::move(command));
    if (reply && reply->ok()) return **reply;
    if (world_.ok())
      world_.Fail(fmt::format("{}: {}", what, reply ? Message(reply->status()) : "no reply"));
    return std::nullopt;
  }

  void Repeat(Duration within, void (ResultWorkload::*step)()) {
    world_.loop().At(world_.now() + random_.UpTo(within), [this, within, step] {
      if (world_.now() > chaos_end_) return;
      (this->*step)();
      Repeat(within, step);
    });
  }

  // --- Clients ---

  void CreateQueue(const std::string& name) {
    core::QueuePatch patch =
        core::testing::WithFlowControl(name == "ordered" ? "ordered" : random_.Pick("off", "on"),
                                       {.max_dispatches_per_second = random_.Pick<double>(2, 500),
                                        .max_concurrent_dispatches = random_.Pick(3, 1000),
                                        .max_attempts = 3,
                                        .min_backoff = absl::Seconds(1),
                                        .max_backoff = absl::Seconds(5)});
    const auto targets = std::make_shared<core::TargetPatch>(*patch.targets);
    targets->headers->push_back(
        {std::string(kQueueOptionsHeader), "results=answers events=events no-retry=422"});
    patch.targets = targets;
    CallOrFail("create queue " + name, engine::CreateQueue{ResultQueueName(name), patch});
  }

  void CreateTask() {
    const std::string id = fmt::format("t{}", tasks_.size());
    Task& record = tasks_[id] = {.queue = kResultQueues[random_.Below(2)],
                                 .key = fmt::format("k{}", random_.Below(3))};
    core::NewTask task = core::testing::TaskWithKey(record.key);
    task.task_id = id;
    task.request.headers.push_back({std::string(kReferenceHeader), "row of " + id});
    world_.Send("create task " + id, engine::CreateTask{ResultQueueName(record.queue), task},
                [&record](const engine::Reply& reply) { record.is_acknowledged = reply.ok(); });
  }

  /// Runs a recent task, which may then have two open attempts.
  void RunTask() {
    if (tasks_.empty()) return;
    const std::size_t age = random_.Below(std::min<std::size_t>(tasks_.size(), 3));
    const std::string id = fmt::format("t{}", tasks_.size() - 1 - age);
    Task& task = tasks_.at(id);
    task.is_forced = true;
    world_.Send("run task " + id, engine::RunTask{{ResultQueueName(task.queue), id}},
                [this, deletion = store_deleted_by_](const engine::Reply& reply) {
                  if (reply.ok() && deletion != 0 && deletion == store_deleted_by_)
                    world_.Fail("RunTask succeeds while the topic would not keep the result");
                });
  }

  void ChangeStore() {
    if (!random_.OneIn(3)) return CreateStore();
    world_.Send("delete store", engine::MessageCommand(engine::DeleteSubscription{{"p", "store"}}),
                [this, change = ++store_changes_](const engine::Reply& reply) {
                  if (reply.ok() && change == store_changes_) store_deleted_by_ = change;
                });
  }

  void CreateStore() {
    store_deleted_by_ = 0;
    const std::uint64_t change = ++store_changes_;
    world_.Send(
        "create store",
        engine::MessageCommand(engine::CreateSubscription{{"p", "store"}, {"p", "answers"}, {}}),
        [this, change](const engine::Reply& reply) {
          // In a new event, because a reply must not call the lane.
          if (reply.ok()) world_.loop().At(world_.now(), [this, change] { CheckResumed(change); });
        });
  }

  void CheckResumed(std::uint64_t change) {
    if (change != store_changes_) return;
    world_.Send("stats", engine::CollectStats{}, [this](const engine::Reply& reply) {
      if (!reply.ok()) return;
      ++world_.report().counts["returns of the results' topic"];
      for (const engine::NamedStats& queue : std::get<std::vector<engine::NamedStats>>(*reply)) {
        const std::string& cause = queue.stats.results_wait;
        if (!cause.empty() && !(world_.has_small_disk() && cause.contains("disk")))
          world_.Fail("a queue still waits although its topic is back: " + cause);
      }
    });
  }

  void ChangeFreeSpace() {
    const std::uint64_t reserve = world_.server().options().reserve_bytes;
    for (SimServer* server : world_.machines()) {
      if (random_.OneIn(4)) {
        server->TakeAllSpace();
      } else {
        server->LeaveFree(reserve / 2 + random_.Below(4 * reserve));
      }
    }
  }

  // --- The provider ---

  void OnAttempt(const core::StartAttempt& attempt) {
    const std::string& id = attempt.task.body->task_id;
    world_.Trace("attempt {} of {}", attempt.task.progress.dispatch_count, id);
    Task& task = tasks_.at(id);
    task.is_attempted = true;
    if (!attempt.wants_result) world_.Fail(id + " is sent without the wish for a result");
    if (!task.is_forced && store_deleted_by_ != 0)
      world_.Fail(id + " is sent while the topic would not keep its result");
    if (!task.is_forced && attempt.task.progress.previous_response == 200)
      world_.Fail(id + " is called again after a 2xx");
    core::AttemptOutcome outcome;
    outcome.http_status = random_.Pick(200, 200, 200, 200, 500, 422);
    outcome.is_result_lost = outcome.http_status == 200 && random_.OneIn(10);
    if (outcome.http_status == 200 && !outcome.is_result_lost) {
      std::string body = fmt::format("answer {} to {}", task.answers.size(), id);
      body.append(random_.Below(random_.Pick<std::uint64_t>(
                      10, 10, world_.has_small_disk() ? 300'000 : 30'000)),
                  '.');
      task.answers.insert(body);
      outcome.result = std::make_shared<const core::WholeResponse>("text/plain", "", body);
    }
    const Duration latency = random_.UpTo(absl::Milliseconds(random_.Pick(20, 4000)));
    world_.loop().At(world_.now() + latency,
                     [this, process = world_.process_id(), id = attempt.id, outcome] {
                       if (process == world_.process_id() && world_.server().is_running())
                         world_.server().FinishAttempt(id, outcome);
                     });
  }

  // --- The final state ---

  /// Returns each message once, although a lease may end before its acknowledgement arrives.
  std::vector<core::DeliveredMessage> PullAll(const std::string& name) {
    std::map<core::MessageId, core::DeliveredMessage> all;
    while (world_.ok() && Backlog(name) > 0) {
      const auto result =
          CallOrFail("pull", engine::MessageCommand(engine::Pull{{"p", name}, 100, {}}));
      if (!result) break;
      const auto& pulled = std::get<core::PulledMessages>(std::get<engine::MessageResult>(*result));
      engine::Acknowledge ack{{"p", name}, {}};
      for (const core::DeliveredMessage& message : pulled.messages) {
        all.emplace(message.id, message);
        ack.ids.push_back({pulled.subscription, message.token});
      }
      if (!ack.ids.empty()) CallOrFail("ack", engine::MessageCommand(ack));
      world_.RunUntil(world_.now() + absl::Milliseconds(100));
    }
    std::vector<core::DeliveredMessage> messages;
    messages.reserve(all.size());
    for (auto& [id, message] : all) messages.push_back(std::move(message));
    return messages;
  }

  std::uint64_t Backlog(const std::string& name) {
    const auto result = CallOrFail(
        "explain", engine::MessageCommand(engine::ExplainSubscription{{"p", name}, std::nullopt}));
    if (!result) return 0;
    return std::get<core::SubscriptionExplanation>(std::get<engine::MessageResult>(*result))
        .stats.backlog;
  }

  void NoteResult(const core::MessageView& result) {
    ++world_.report().counts["results"];
    const std::string id(result.FindAttribute("task").value_or(""));
    Task& task = tasks_.at(id);
    ++task.results;
    if (!task.answers.contains(std::string(result.data())) ||
        result.FindAttribute("reference") != "row of " + id ||
        result.ordering_key() != (task.queue == "ordered" ? task.key : "")) {
      world_.Fail(fmt::format("the result of {} has other bytes, reference or ordering key", id));
    }
  }

  void NoteEvent(const core::MessageView& event) {
    if (event.FindAttribute("type") != "task.dead_letter") return;
    ++world_.report().counts["events of dead letters"];
    constexpr std::string_view kBeforeId = R"("task":")";
    const std::string_view rest =
        event.data().substr(event.data().find(kBeforeId) + kBeforeId.size());
    ++tasks_.at(std::string(rest.substr(0, rest.find('"')))).events;
  }

  void NoteDeadLetters(const std::string& queue) {
    core::DeadLetterSelection selection{.count_max = 1000};
    do {
      const auto result = CallOrFail("list dead letters",
                                     engine::ListDeadLetters{ResultQueueName(queue), selection});
      if (!result) return;
      const auto& step = std::get<core::DeadLetterStep>(*result);
      for (const core::DeadLetter& letter : step.letters) {
        tasks_.at(letter.task.body->task_id).is_dead_letter = true;
        const std::string& message = letter.task.progress.last_attempt->status.message;
        world_.report().counts["results without a topic"] += message.contains("the topic");
        world_.report().counts["results without disk space"] += message.contains("the disk");
      }
      selection.after = step.next;
    } while (selection.after);
  }

  World& world_;
  Random& random_;
  const Time chaos_end_;
  std::map<std::string, Task> tasks_;
  // The subscription `store` is the one on which the queues rely.
  std::uint64_t store_changes_ = 0;     // the requests to create or delete it
  std::uint64_t store_deleted_by_ = 0;  // the number of such a request, or zero if it may exist
};

}  // namespace

std::unique_ptr<Workload> MakeResultWorkload(World& world, Time chaos_end) {
  return std::make_unique<ResultWorkload>(world, chaos_end);
}

}  // namespace sluice::sim
