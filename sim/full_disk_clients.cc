// SPDX-License-Identifier: Apache-2.0
#include "sim/full_disk_clients.h"

#include <memory>
#include <utility>
#include <variant>

#include "core/tasks/testing/flow_requests.h"

namespace sluice::sim {
namespace {

constexpr int kBacklogSize = 24;  // of each queue, and of the subscriptions
constexpr int kDeliveriesMax = 5;
constexpr int kFinalStatus = 410;
constexpr Duration kTaskTtlShortest = absl::Hours(24 * 10);
constexpr Duration kCreationTime = absl::Seconds(10);  // after which a backlog is on the disk

QueueName FullDiskQueueName(const std::string& queue) { return {{"p", "l"}, queue}; }

}  // namespace

FullDiskClients::FullDiskClients(World& world) : world_(world), random_(world.random()) {
  world.receivers().on_end = [](const core::TaskEnded&) {};
  world.receivers().on_attempt = [this](const core::StartAttempt& attempt) {
    core::AttemptOutcome outcome;
    if (attempt.job.empty()) {
      outcome.http_status = StatusOfTask(attempt);
    } else {
      const std::string name = attempt.job.substr(attempt.job.rfind('/') + 1);
      ++world_.report().counts["attempts of jobs"];
      if (IsBack(name)) succeeded_jobs_.insert(name);
      outcome.http_status = IsBack(name) ? 200 : 500;
    }
    if (outcome.http_status != 200) {
      outcome.response = std::make_shared<core::KeptResponse>(
          core::KeptResponse{.body = std::string(random_.Below(500), 'e')});
    }
    RespondSoon(
        [id = attempt.id, outcome](SimServer& server) { server.FinishAttempt(id, outcome); });
  };
  world.receivers().on_push = [this](const core::StartPush& push) {
    using Kind = core::PushOutcome::Kind;
    ++world_.report().counts["pushes"];
    core::PushOutcome outcome;
    outcome.kind = IsBack(push.subscription.id) ? Kind::kAcknowledged : Kind::kRefused;
    RespondSoon([id = push.id, outcome](SimServer& server) { server.FinishPush(id, outcome); });
  };
}

void FullDiskClients::Begin() {
  using enum Fate;
  PrepareExpiringQueue();
  CreateQueue("healthy", {.fates = {kSucceeds}});
  CreateQueue("failing", {random_.Pick(1, 3), {kSucceeds, kFails, kFails, kIsRefusedForGood}});
  CreateQueue("retrying", {.fates = {kSucceeds, kFailsUntilBack, kFailsUntilBack}});
  CreateQueue("outage", {.fates = {kFailsUntilBack}});
  CreateQueue("doomed", {2, {kFails, kIsRefusedForGood}});
  CreateQueue("spare", {.fates = {kFails}});
  MustCall("pause spare", engine::PauseQueue{FullDiskQueueName("spare")});
  CreateMessages();
  CreateJobs();
  for (const char* name : {"healthy", "failing", "retrying", "outage", "doomed", "spare"})
    CreateBacklog(name, world_.now() + kCreationTime);
  world_.RunUntil(world_.now() + kCreationTime);  // so that the next call overtakes no create
  CountTasks(std::nullopt);  // whose reply waits for the backlogs, which takes long in a cluster
  SchedulePull(absl::Seconds(60));
}

bool FullDiskClients::IsBack(const std::string& receiver) const {
  return has_room_ || (is_outage_over_ && receiver == "outage");
}

bool FullDiskClients::IsHealthyWorkDone() {
  // Messages that wait for the disk count towards the subscription's limit of held messages.
  const bool is_good_message_missing =
      good_messages_ != good_messages_delivered_ &&
      world_.server().options().lane.message_limits.held_max > bad_message_count_;
  return CountTasks("healthy") == 0 && !is_good_message_missing;
}

bool FullDiskClients::IsWorkOfOutageDone() {
  return CountTasks("outage") == 0 && Backlog("outage") == 0 && succeeded_jobs_.contains("outage");
}

bool FullDiskClients::IsAllDone() {
  return Backlog("failing") == 0 && Backlog("down") == 0 && CountTasks(std::nullopt) == 0 &&
         succeeded_jobs_.contains("down");
}

std::uint64_t FullDiskClients::RemoveQueues() {
  const QueueName doomed = FullDiskQueueName("doomed");
  MustCall("purge", engine::PurgeQueue{doomed});
  if (CountTasks("doomed") > 0) world_.Fail("a purge on a full disk has left tasks");
  MustCall("delete dead letters", engine::DeleteDeadLetters{doomed, {.count_max = 1000}});
  MustCall("delete queue", engine::DeleteQueue{doomed});
  if (random_.OneIn(2)) {
    MustCall("purge spare", engine::PurgeQueue{FullDiskQueueName("spare")});
  } else {
    MustCall("delete spare", engine::DeleteQueue{FullDiskQueueName("spare")});
  }
  return queues_.at("spare").body_bytes;
}

void FullDiskClients::CheckFinalState() {
  for (const auto& [name, queue] : queues_) {
    if (name != "doomed" && name != "spare") CheckEnds(name, queue);
  }
  const std::uint64_t letters = Backlog("dead");
  if (letters < bad_message_count_ || letters > kBacklogSize)
    world_.Fail(fmt::format("{} bad messages made {} dead letters", bad_message_count_, letters));
  // The nodes of a cluster must then be able to delete their logs.
  for (const char* name : {"orders", "dead"})
    MustCall("delete subscription",
             engine::MessageCommand(engine::DeleteSubscription{{"p", name}}));
}

std::size_t FullDiskClients::LargeSize() {
  return random_.Below(world_.server().options().reserve_bytes / 40);
}

std::optional<engine::Result> FullDiskClients::MustCall(const std::string& what,
                                                        engine::Command command) {
  const std::optional<engine::Reply> reply = world_.Call(what, std::move(command));
  if (reply && reply->ok()) return **reply;
  if (!world_.ok()) return std::nullopt;
  world_.Fail(fmt::format("{}: {}", what, reply ? Message(reply->status()) : "no reply"));
  return std::nullopt;
}

void FullDiskClients::RespondSoon(std::function<void(SimServer&)> finish) {
  world_.loop().At(world_.now() + random_.UpTo(absl::Milliseconds(200)),
                   [this, process_id = world_.process_id(), finish = std::move(finish)] {
                     if (process_id == world_.process_id() && world_.server().is_running())
                       finish(world_.server());
                   });
}

// --- Jobs ---

void FullDiskClients::CreateJobs() {
  for (const std::string name : {"outage", "down"}) {
    const auto job = std::make_shared<core::JobDefinition>();
    job->settings.schedule = "* * * * *";
    job->schedule = core::Schedule::Parse(job->settings.schedule).value();
    job->settings.retry = core::kJobRetryDefaults;
    job->settings.retry->max_retry_duration = absl::Hours(240);
    job->settings.retry->min_backoff = absl::Seconds(1);
    job->settings.retry->max_backoff = absl::Seconds(random_.Pick(1, 10));
    job->settings.attempt_deadline = absl::Seconds(15);
    job->settings.target = core::HttpRequest{.url = "http://job/"};
    MustCall("create job",
             engine::JobCommand(engine::CreateJob{"projects/p/locations/l/jobs/" + name, job}));
  }
}

// --- Tasks ---

int FullDiskClients::StatusOfTask(const core::StartAttempt& attempt) {
  const std::string what = attempt.queue.queue_id + "/" + attempt.task.body->task_id;
  world_.Trace("attempt {} of {}", attempt.task.progress.dispatch_count, what);
  ++world_.report().counts["attempts"];
  Queue& queue = queues_.at(attempt.queue.queue_id);
  Task& task = queue.tasks.at(attempt.task.body->task_id);
  ++task.attempts;
  if ((queue.attempts_max > 0 && task.attempts > queue.attempts_max) ||
      attempt.task.progress.previous_response == kFinalStatus) {
    world_.Fail(what + " gets an attempt too many");
  }
  if (task.fate == Fate::kIsRefusedForGood) return kFinalStatus;
  const bool succeeds =
      task.fate == Fate::kSucceeds || (task.fate != Fate::kFails && IsBack(attempt.queue.queue_id));
  task.has_succeeded |= succeeds;
  return succeeds ? 200 : 500;
}

void FullDiskClients::CreateQueue(const std::string& name, Queue queue,
                                  std::optional<Duration> task_ttl) {
  core::QueuePatch patch =
      core::testing::WithFlowControl(random_.Pick("off", "on", "ordered"),
                                     {.max_dispatches_per_second = random_.Pick<double>(5, 500),
                                      .max_concurrent_dispatches = random_.Pick(3, 1000),
                                      .max_attempts = queue.attempts_max,
                                      .min_backoff = absl::Seconds(1),
                                      .max_backoff = absl::Seconds(random_.Pick(1, 10)),
                                      .task_ttl = task_ttl});
  const auto targets = std::make_shared<core::TargetPatch>(*patch.targets);
  targets->headers->push_back(
      {std::string(kQueueOptionsHeader), fmt::format("history=full no-retry={}", kFinalStatus)});
  patch.targets = targets;
  queues_[name] = std::move(queue);
  MustCall("create queue " + name, engine::CreateQueue{FullDiskQueueName(name), patch});
}

// Its tasks become due within two minutes of `from`, in half of the runs all at once.
void FullDiskClients::CreateBacklog(const std::string& name, Time from) {
  const Duration spread = absl::Seconds(random_.Pick(0, 60));
  const Time due = from + random_.UpTo(absl::Seconds(60));
  for (int i = 0; i < kBacklogSize; ++i) CreateTask(name, LargeSize(), due + random_.UpTo(spread));
}

// Moves the time to shortly before the queue's backlog expires.
void FullDiskClients::PrepareExpiringQueue() {
  CreateQueue("expiring", {.fates = {Fate::kFails}}, kTaskTtlShortest);
  if (random_.OneIn(2))
    MustCall("pause expiring", engine::PauseQueue{FullDiskQueueName("expiring")});
  const Time wake_up = world_.now() + kTaskTtlShortest - absl::Seconds(random_.Between(20, 120));
  CreateBacklog("expiring", wake_up);
  world_.RunUntil(world_.now() + kCreationTime);
  world_.loop().Suspend(wake_up - world_.now());
}

void FullDiskClients::CreateTask(const std::string& name, std::size_t bytes, Time due) {
  Queue& queue = queues_.at(name);
  core::NewTask task = core::testing::TaskWithKey(fmt::format("k{}", random_.Below(4)));
  task.task_id = fmt::format("t{}", queue.tasks.size());
  task.schedule_time = due;
  task.request.body.assign(bytes, 'x');
  Task& record = queue.tasks[task.task_id];
  record.fate = queue.fates[random_.Below(queue.fates.size())];
  world_.Send(fmt::format("create task {}/{}", name, task.task_id),
              engine::CreateTask{FullDiskQueueName(name), task},
              [this, &queue, &record, bytes](const engine::Reply& reply) {
                record.is_acknowledged = reply.ok();
                if (reply.ok()) queue.body_bytes += bytes;
                if (absl::IsResourceExhausted(reply.status()))
                  ++world_.report().counts["tasks refused"];
              });
}

// Counts the tasks of one queue, or of all.
std::uint64_t FullDiskClients::CountTasks(const std::optional<std::string>& name) {
  const auto result = MustCall("count tasks", engine::CollectStats{});
  if (!result) return 0;
  std::uint64_t count = 0;
  for (const engine::NamedStats& queue : std::get<std::vector<engine::NamedStats>>(*result)) {
    if (!name || queue.name.queue_id == *name) count += queue.stats.task_count;
    world_.report().counts["queues seen waiting for the disk"] += queue.stats.waits_for_disk;
    world_.report().counts["queues seen stopped"] += queue.stats.is_stopped_for_disk;
    world_.report().counts["queues seen slowed down"] +=
        queue.stats.paused_for_disk_until.has_value();
  }
  return count;
}

void FullDiskClients::CheckEnds(const std::string& name, const Queue& queue) {
  std::set<std::string> dead;
  core::DeadLetterSelection selection{.count_max = 1000};
  do {
    const auto result =
        MustCall("list dead letters", engine::ListDeadLetters{FullDiskQueueName(name), selection});
    if (!result) return;
    const auto& step = std::get<core::DeadLetterStep>(*result);
    for (const core::DeadLetter& letter : step.letters) dead.insert(letter.task.body->task_id);
    selection.after = step.next;
  } while (selection.after);
  world_.report().counts["dead letters"] += dead.size();
  for (const auto& [id, task] : queue.tasks) {
    if (task.is_acknowledged && !task.has_succeeded && !dead.contains(id))
      world_.Fail(fmt::format("{}/{} has neither succeeded nor a dead letter", name, id));
  }
}

// --- Messages ---

void FullDiskClients::CreateMessages() {
  const auto call = [this](const std::string& what, engine::MessageCommand command) {
    MustCall(what, std::move(command));
  };
  // The subscription `orders` keeps the messages in the log.
  for (const char* name : {"orders", "dead"}) {
    call("create topic", engine::CreateTopic{{"p", name}, {}});
    call("create subscription", engine::CreateSubscription{{"p", name}, {"p", name}, {}});
  }
  core::SubscriptionConfig config;
  config.dead_letters = {{"p", "dead"}, kDeliveriesMax};
  call("create subscription",
       engine::CreateSubscription{{"p", "failing"}, {"p", "orders"}, config});
  for (const char* name : {"outage", "down"}) {
    core::SubscriptionConfig pushing;
    pushing.push.emplace().endpoint = "http://push/";
    call("create subscription", engine::CreateSubscription{{"p", name}, {"p", "orders"}, pushing});
  }
  core::MessageWriter writer;
  for (int i = 0; i < kBacklogSize; ++i) {
    const bool is_good = random_.OneIn(6);
    const std::string data =
        is_good ? fmt::format("good {}", i) : std::string(3 * LargeSize(), 'x');
    if (is_good) good_messages_.insert(data);
    writer.Begin("");
    writer.End(data);
  }
  bad_message_count_ = kBacklogSize - good_messages_.size();
  call("publish", engine::Publish{{"p", "orders"}, writer.Take(), {}});
}

void FullDiskClients::SchedulePull(Duration within) {
  world_.loop().At(world_.now() + random_.UpTo(within), [this] {
    if (is_subscription_empty_) return;
    world_.Send("pull", engine::MessageCommand(engine::Pull{{"p", "failing"}, 100, {}}),
                [this](const engine::Reply& reply) {
                  if (!reply.ok()) return;
                  const auto& result = std::get<engine::MessageResult>(*reply);
                  // In a new event: a reply must not call the lane.
                  world_.loop().At(
                      world_.now(),
                      [this, pulled = std::get<core::PulledMessages>(result)] { Settle(pulled); });
                });
    SchedulePull(absl::Seconds(4));
  });
}

void FullDiskClients::Settle(const core::PulledMessages& pulled) {
  engine::Acknowledge good{{"p", "failing"}, {}};
  engine::ModifyAckDeadlines bad{{"p", "failing"}, {}, {absl::ZeroDuration()}};
  for (const core::DeliveredMessage& message : pulled.messages) {
    if (message.attempt > kDeliveriesMax)
      world_.Fail(fmt::format("message {} gets an attempt too many", message.id));
    const std::string_view data = message.view().data();
    const bool is_good = data.starts_with("good");
    if (is_good) good_messages_delivered_.emplace(data);
    (is_good ? good.ids : bad.ids).push_back({pulled.subscription, message.token});
  }
  const auto ignore = [](const engine::Reply&) {};
  if (!good.ids.empty()) world_.Send("ack", engine::MessageCommand(good), ignore);
  if (!bad.ids.empty()) world_.Send("nack", engine::MessageCommand(bad), ignore);
}

std::uint64_t FullDiskClients::Backlog(const std::string& subscription) {
  const auto result = MustCall(
      "explain " + subscription,
      engine::MessageCommand(engine::ExplainSubscription{{"p", subscription}, std::nullopt}));
  if (!result) return 0;
  const std::uint64_t backlog =
      std::get<core::SubscriptionExplanation>(std::get<engine::MessageResult>(*result))
          .stats.backlog;
  if (subscription == "failing") is_subscription_empty_ = backlog == 0;
  return backlog;
}

}  // namespace sluice::sim
