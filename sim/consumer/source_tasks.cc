// SPDX-License-Identifier: Apache-2.0
#include "sim/consumer/source_tasks.h"

#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "base/error_texts.h"
#include "base/ordered_batch.h"
#include "sim/consumer/service.h"

namespace sluice::sim::consumers {
namespace {

using absl::StatusCode;
using google::cloud::tasks::v2::Task;

// The sink's default retries outlast the short outage, but not the long one.
constexpr Duration kShortOutage = absl::Seconds(1);
constexpr Duration kLongOutage = absl::Seconds(20);

std::size_t NumberOfTask(const Task& task) { return NumberOf(task.http_request().body()); }

class SimulatedMailbox final : public sink::Mailbox {
 public:
  explicit SimulatedMailbox(World* world) : world_(*world) {}

  void Post(Mail mail) override { posted_.push_back(std::move(mail)); }
  bool RunOneUntil(std::optional<env::MonotonicTime> until) override {
    if (posted_.empty() && (!until || *until > world_.Monotonic())) {
      const Time end = until ? World::TimeOf(*until) : world_.now() + absl::Hours(1);
      while (posted_.empty() && world_.loop.RunOne(end)) {
      }
      SLUICE_CHECK(until || !posted_.empty(), "the sink waits only for a response that will come");
    }
    if (posted_.empty()) return false;
    Mail mail = std::move(posted_.front());
    posted_.pop_front();
    mail();
    return true;
  }

 private:
  World& world_;
  std::deque<Mail> posted_;
};

/// Runs each job after a while, unless the process has ended by then.
class SimulatedThread final : public env::Executor {
 public:
  explicit SimulatedThread(World* world) : world_(*world) {}

  void Post(Job job) override {
    world_.At(world_.Arrival(), [life = std::weak_ptr(life_), run = std::move(job)]() mutable {
      if (!life.expired()) run();
    });
  }

 private:
  World& world_;
  const std::shared_ptr<int> life_ = std::make_shared<int>();
};

}  // namespace

class TaskService::Creator final : public sink::TaskCreator {
 public:
  Creator(TaskService* service, const ClientHost* machine)
      : service_(*service), machine_(*machine) {}

  StatusOr<std::unique_ptr<sink::PendingCreate>> Create(
      const google::cloud::tasks::v2::CreateTaskRequest& request,
      std::optional<env::MonotonicTime> /*deadline*/, sink::CreateDone done) override {
    if (machine_.is_dead()) return Aborted("the process was killed");
    Call([&service = service_, task = request.task()] { return service.Create(task); },
         [this, callback = std::move(done),
          number = NumberOfTask(request.task())](const sink::CreateOutcome& outcome) mutable {
           callback(outcome);
           Tell(number, outcome);
         });
    return nullptr;
  }

  StatusOr<std::unique_ptr<sink::PendingCreate>> CreateBatch(
      const std::shared_ptr<sink::TaskBatch>& batch, std::optional<env::MonotonicTime> /*deadline*/,
      sink::CreateDone done) override {
    if (machine_.is_dead()) return Aborted("the process was killed");
    Call([&service = service_, batch] { return service.CreateBatch(batch.get()); },
         [this, callback = std::move(done), batch](const sink::CreateOutcome& outcome) mutable {
           callback(outcome);
           for (int i = 0; !outcome && i < std::ssize(batch->outcomes); ++i) {
             Tell(NumberOfTask(batch->request.requests(i).task()),
                  batch->outcomes[static_cast<std::size_t>(i)]);
           }
         });
    return nullptr;
  }

  Status Close() override { return {}; }

 private:
  /// `apply` runs at the service, even if the process has ended by then.
  void Call(std::function<sink::CreateOutcome()> apply, sink::CreateDone done) {
    World& world = service_.world_;
    auto respond = [life = std::weak_ptr(life_),
                    callback = std::move(done)](const sink::CreateOutcome& outcome) mutable {
      if (!life.expired()) callback(outcome);
    };
    world.At(world.Arrival(), [&world, &service = service_, effect = std::move(apply),
                               reply = std::move(respond)]() mutable {
      sink::CreateOutcome outcome = effect();
      if (service.Has(RunPlan::Trouble::kLostResponses) && world.random.OneIn(5))
        outcome = sink::Failure(StatusCode::kUnavailable, "the response was lost");
      world.At(world.Arrival(), [outcome, run = std::move(reply)]() mutable { run(outcome); });
    });
  }

  /// Tells the checker of a result once the sink has processed it.
  void Tell(std::size_t number, const sink::CreateOutcome& outcome) {
    const auto code = outcome ? outcome->code() : StatusCode::kOk;
    service_.mailbox_->Post([&checker = service_.checker_, code, number] {
      if (code == StatusCode::kOk || code == StatusCode::kAlreadyExists) checker.OnTaskSeen();
      if (code == StatusCode::kInvalidArgument || code == StatusCode::kFailedPrecondition)
        checker.OnRefusalSeen(number);
    });
  }

  TaskService& service_;
  const ClientHost& machine_;
  const std::shared_ptr<int> life_ = std::make_shared<int>();  // ends with the process
};

/// Stores its messages only at a flush.
class TaskService::Topic final : public sink::DeadLetterQueue {
 public:
  Topic(TaskService* service, const ClientHost* machine, sink::OriginalRecord original)
      : service_(*service), machine_(*machine), original_(std::move(original)) {}

  Status Offer(const sink::FailedTask& failed) override {
    pubsub::PubsubMessage message;
    if (failed.task() == nullptr) original_(&message);
    offered_.push_back(failed.task() == nullptr ? NumberOf(message) : NumberOfTask(*failed.task()));
    return {};
  }
  Status Flush() override {
    const std::vector<std::size_t> offered = std::exchange(offered_, {});
    if (machine_.is_dead()) return Aborted("the process was killed");
    if (!offered.empty() && service_.is_down()) return Unavailable("the topic is down");
    for (const std::size_t number : offered) service_.checker_.OnDeadLetter(number);
    return {};
  }

 private:
  TaskService& service_;
  const ClientHost& machine_;
  const sink::OriginalRecord original_;
  std::vector<std::size_t> offered_;
};

sink_runner::SinkEnvironment TaskService::Connect(ClientHost* machine, const RunPlan& run,
                                                  std::shared_ptr<env::FileSystem> files) {
  run_ = run;
  trouble_until_ = absl::InfinitePast();
  mailbox_ = nullptr;
  sink_runner::SinkEnvironment environment;
  environment.client.make_creator = [this, machine] {
    return StatusOr<std::unique_ptr<sink::TaskCreator>>(std::make_unique<Creator>(this, machine));
  };
  environment.client.keeps_order = [this](const sink::QueueDestination& /*queue*/) {
    return plan_.is_queue_ordered;
  };
  environment.make_topic = [this, machine](const sink::PubSubDeadLetterSettings& /*settings*/,
                                           sink::OriginalRecord original) {
    return std::make_unique<Topic>(this, machine, std::move(original));
  };
  environment.make_mailbox = [this] {
    auto mailbox = std::make_shared<SimulatedMailbox>(&world_);
    if (mailbox_ == nullptr) mailbox_ = mailbox;
    return mailbox;
  };
  environment.make_thread = [this] { return std::make_unique<SimulatedThread>(&world_); };
  environment.files = std::move(files);
  environment.clock = &clock_;
  environment.wall_clock = &wall_clock_;
  environment.random = machine;
  return environment;
}

void TaskService::BeginTrouble() {
  world_.Trace("queue: trouble begins");
  checker_.OnTrouble();
  const bool is_short = run_.trouble == RunPlan::Trouble::kShortOutage ||
                        run_.trouble == RunPlan::Trouble::kLostResponses;
  trouble_until_ = world_.now() + (is_short ? kShortOutage : kLongOutage);
}

bool TaskService::Has(RunPlan::Trouble trouble) const {
  return run_.trouble == trouble && world_.now() < trouble_until_;
}

bool TaskService::is_down() const {
  return Has(RunPlan::Trouble::kShortOutage) || Has(RunPlan::Trouble::kLongOutage);
}

sink::CreateOutcome TaskService::CreateBatch(sink::TaskBatch* batch) {
  if (is_down()) return sink::Failure(StatusCode::kUnavailable, "the queue is down");
  if (!plan_.has_batches) return sink::Failure(StatusCode::kInvalidArgument, "the id is invalid");
  world_.Trace("queue: a batch of {}", batch->request.requests_size());
  const std::string& id = batch->request.request_id();
  std::vector<sink::CreateOutcome>& outcomes = batches_[id];
  if (id == kOrderedBatchPrefix || outcomes.empty()) {
    outcomes.clear();
    for (const auto& each : batch->request.requests()) {
      const sink::CreateOutcome& outcome = outcomes.emplace_back(Create(each.task()));
      if (outcome && outcome->code() != StatusCode::kAlreadyExists) break;
    }
  }
  batch->outcomes = outcomes;
  return std::nullopt;
}

sink::CreateOutcome TaskService::Create(const Task& task) {
  if (is_down()) return sink::Failure(StatusCode::kUnavailable, "the queue is down");
  if (Has(RunPlan::Trouble::kDenial)) return sink::Failure(StatusCode::kPermissionDenied, "no");
  const std::size_t number = NumberOfTask(task);
  const Flaw flaw = plan_.records.at(number).flaw;
  if (flaw == Flaw::kRefused || run_.mistake == RunPlan::Mistake::kInServiceAccount)
    return sink::Failure(StatusCode::kInvalidArgument, "the task is invalid");
  if (flaw == Flaw::kUnknownSecret && !has_secret_)
    return sink::Failure(UnknownSecret("unknown", "the queue"));
  if (!task.name().empty() && !names_.insert(task.name()).second)
    return sink::Failure(StatusCode::kAlreadyExists, "the task exists");
  checker_.OnTask(number);
  return std::nullopt;
}

}  // namespace sluice::sim::consumers
