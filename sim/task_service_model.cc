// SPDX-License-Identifier: Apache-2.0
#include "sim/task_service_model.h"

#include <algorithm>
#include <utility>

#include "base/ordered_batch.h"

namespace sluice::sim {
namespace {

constexpr std::int64_t kMillisecond = 1000;
constexpr std::int64_t kForever = INT64_MAX;

}  // namespace

class TaskServiceModel::Client : public sink::TaskCreator {
 public:
  Client(TaskServiceModel& service, const env::MonotonicClock& clock,
         std::shared_ptr<Connection> connection)
      : service_(service), clock_(clock), connection_(std::move(connection)) {}

  StatusOr<std::unique_ptr<sink::PendingCreate>> Create(
      const google::cloud::tasks::v2::CreateTaskRequest& request,
      std::optional<env::MonotonicTime> deadline, sink::CreateDone done) override {
    return Start(
        [&service = service_, task = TaskOf(request)] { return Response{service.Apply(task)}; },
        deadline, nullptr, std::move(done));
  }
  StatusOr<std::unique_ptr<sink::PendingCreate>> CreateBatch(
      const std::shared_ptr<sink::TaskBatch>& batch, std::optional<env::MonotonicTime> deadline,
      sink::CreateDone done) override {
    SLUICE_CHECK(
        IsOrderedBatch(batch->request.request_id()) && batch->request.requests_size() <= 100,
        "the service accepts the batch");
    ++service_.stats_.batches;
    std::vector<NewTask> tasks;
    for (const auto& request : batch->request.requests()) tasks.push_back(TaskOf(request));
    return Start([&service = service_, id = batch->request.request_id(), tasks = std::move(tasks),
                  connection = connection_] { return service.ApplyBatch(id, tasks, *connection); },
                 deadline, batch, std::move(done));
  }
  Status Close() override { return {}; }

  static void Answer(sink::CreateDone& done, sink::CreateOutcome outcome) {
    if (done) std::exchange(done, nullptr)(std::move(outcome));
  }

 private:
  NewTask TaskOf(const google::cloud::tasks::v2::CreateTaskRequest& request) {
    std::string name = request.task().name();
    const bool is_retry = !name.empty() && !connection_->names.insert(name).second;
    if (is_retry && connection_->renames_retries)
      name += "-" + std::to_string(service_.random_.Bits());
    return {std::move(name), request.task().http_request().body()};
  }

  StatusOr<std::unique_ptr<sink::PendingCreate>> Start(
      std::function<Response()> apply, std::optional<env::MonotonicTime> deadline,
      const std::shared_ptr<sink::TaskBatch>& batch, sink::CreateDone done) {
    if (!connection_->is_alive) return Internal("the process is dead");
    const env::MonotonicTime now = clock_.Now();
    const auto left = deadline.value_or(now + std::chrono::seconds(20)) - now;
    auto shared = std::make_shared<sink::CreateDone>(std::move(done));
    connection_->waiting.push_back(shared);
    service_.Call(std::move(apply),
                  std::chrono::duration_cast<std::chrono::microseconds>(left).count(),
                  [shared, batch](Response response) {
                    if (batch != nullptr) batch->outcomes = std::move(response.outcomes);
                    Answer(*shared, std::move(response.failure));
                  });
    struct Handle : sink::PendingCreate {
      void Cancel() override {}  // the service may still execute the call
    };
    return std::unique_ptr<sink::PendingCreate>(std::make_unique<Handle>());
  }

  TaskServiceModel& service_;
  const env::MonotonicClock& clock_;
  std::shared_ptr<Connection> connection_;
};

void TaskServiceModel::Connection::Kill() {
  is_alive = false;
  for (const auto& done : std::exchange(waiting, {})) {
    Client::Answer(*done, sink::Failure(absl::StatusCode::kInternal, "the process is dead"));
  }
}

std::unique_ptr<sink::TaskCreator> TaskServiceModel::Connect(
    const env::MonotonicClock& clock, std::shared_ptr<Connection> connection) {
  return std::make_unique<Client>(*this, clock, std::move(connection));
}

void TaskServiceModel::Trace(std::string_view what) {
  for (const char c : what) {
    trace_hash_ = (trace_hash_ ^ static_cast<unsigned char>(c)) * 1099511628211ULL;
  }
  trace_hash_ = (trace_hash_ ^ static_cast<std::uint64_t>(now_us_)) * 1099511628211ULL;
}

void TaskServiceModel::At(std::int64_t delay_us, std::function<void()> event) {
  events_.emplace(now_us_ + delay_us, std::move(event));
}

void TaskServiceModel::AdvanceTo(std::int64_t time_us) {
  while (!events_.empty() && events_.begin()->first <= time_us) {
    now_us_ = std::max(now_us_, events_.begin()->first);
    const std::function<void()> event = std::move(events_.begin()->second);
    events_.erase(events_.begin());
    event();
  }
  now_us_ = std::max(now_us_, time_us);
}

void TaskServiceModel::Call(std::function<Response()> apply, std::int64_t limit_us, Reply reply) {
  ++stats_.calls;
  if (!are_faults_stopped_ && random_.OneIn(60))
    outage_until_ = now_us_ + random_.Between(1, 4) * 1000 * kMillisecond;
  if (!are_faults_stopped_ && random_.OneIn(200))
    queue_missing_until_ = now_us_ + random_.Between(1, 900) * kMillisecond;
  std::int64_t delay = random_.Between(1, 200) * kMillisecond;
  // Some calls take effect as late as their deadline, but never later. The sink relies on this: its
  // request timeout is part of the time for which a name must be reserved.
  if (!are_faults_stopped_ && random_.OneIn(15)) delay = random_.Between(0, limit_us);
  delay = std::min(delay, limit_us);
  const bool loses_response = !are_faults_stopped_ && random_.OneIn(12);
  At(delay, [this, apply = std::move(apply), reply = std::move(reply), loses_response,
             deadline = now_us_ + limit_us] {
    Trace("call");
    if (!are_faults_stopped_ && now_us_ < outage_until_) {
      ++stats_.refused;
      reply({sink::Failure(absl::StatusCode::kUnavailable, "outage")});
      return;
    }
    if (!are_faults_stopped_ && now_us_ < queue_missing_until_) {
      ++stats_.refused;
      reply({sink::Failure(absl::StatusCode::kNotFound, "queue")});
      return;
    }
    Response response = apply();
    if (!loses_response) {
      reply(std::move(response));
      return;
    }
    ++stats_.lost_responses;
    const std::int64_t left = deadline - now_us_;
    switch (random_.Between(0, 2)) {
      case 0:
        return reply({sink::Failure(absl::StatusCode::kUnavailable, "lost")});
      case 1:
        return At(left,
                  [reply] { reply({sink::Failure(absl::StatusCode::kDeadlineExceeded, "lost")}); });
      default:  // the response arrives after the deadline
        return At(left + random_.Between(1, 9000) * kMillisecond,
                  [reply, response = std::move(response)] { reply(response); });
    }
  });
}

TaskServiceModel::Response TaskServiceModel::ApplyBatch(const std::string& request_id,
                                                        const std::vector<NewTask>& tasks,
                                                        Connection& connection) {
  if (!rules.has_batches) return {sink::Failure(absl::StatusCode::kInvalidArgument, "request_id")};
  if (const auto earlier = responses_.find(request_id); earlier != responses_.end()) {
    ++stats_.deduplicated;
    return earlier->second;
  }
  Response response;
  bool has_ended = false;
  bool has_created = false;
  for (const NewTask& task : tasks) {
    if (has_ended && !rules.continues_batches) break;
    const sink::CreateOutcome outcome = Apply(task);
    if (!has_ended) response.outcomes.push_back(outcome);
    has_ended = has_ended || (outcome && outcome->code() != absl::StatusCode::kAlreadyExists);
    has_created = has_created || !outcome;
    if (!outcome && task.name.empty() && !connection.batched_bodies.insert(task.body).second) {
      ++repeated_by_batches_;
    }
  }
  if (has_created && request_id != kOrderedBatchPrefix && !rules.forgets_request_ids) {
    responses_[request_id] = response;
  }
  return response;
}

sink::CreateOutcome TaskServiceModel::Apply(const NewTask& task) {
  const std::string& name = task.name;
  Trace(name + task.body);
  if (sink::CreateOutcome refusal = rules.refuse ? rules.refuse(task.body) : std::nullopt) {
    ++stats_.refused;
    return refusal;
  }
  if (!name.empty()) {
    const auto reserved = name_reserved_until_.find(name);
    if (reserved != name_reserved_until_.end() && now_us_ < reserved->second) {
      ++stats_.deduplicated;
      return sink::Failure(absl::StatusCode::kAlreadyExists, "task");
    }
    name_reserved_until_[name] = kForever;
    ++created_by_name_[name];
    // The task ends soon. Its name stays reserved for the retention time after that.
    At(random_.Between(10, 5000) * kMillisecond,
       [this, name] { name_reserved_until_[name] = now_us_ + name_retention_us_; });
  }
  ++stats_.created;
  ++created_by_body_[task.body];
  created_in_order_.push_back(task.body);
  return std::nullopt;
}

}  // namespace sluice::sim
