// SPDX-License-Identifier: Apache-2.0
#include "sim/task_service_model.h"

#include <algorithm>
#include <utility>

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
    if (!connection_->is_alive) return Internal("the process is dead");
    const env::MonotonicTime now = clock_.Now();
    const auto left = deadline.value_or(now + std::chrono::seconds(20)) - now;
    std::string name = request.task().name();
    const bool is_retry = !name.empty() && !connection_->names.insert(name).second;
    if (is_retry && connection_->renames_retries)
      name += "-" + std::to_string(service_.random_.Bits());
    auto shared = std::make_shared<sink::CreateDone>(std::move(done));
    connection_->waiting.push_back(shared);
    service_.Call(std::move(name), request.task().http_request().body(),
                  std::chrono::duration_cast<std::chrono::microseconds>(left).count(),
                  [shared](sink::CreateOutcome outcome) { Answer(*shared, std::move(outcome)); });
    struct Handle : sink::PendingCreate {
      void Cancel() override {}  // the service may still execute the call
    };
    return std::unique_ptr<sink::PendingCreate>(std::make_unique<Handle>());
  }
  Status Close() override { return {}; }

  static void Answer(sink::CreateDone& done, sink::CreateOutcome outcome) {
    if (done) std::exchange(done, nullptr)(std::move(outcome));
  }

 private:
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

void TaskServiceModel::Call(std::string name, std::string body, std::int64_t limit_us,
                            Reply reply) {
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
  At(delay, [this, name = std::move(name), body = std::move(body), reply = std::move(reply),
             loses_response, deadline = now_us_ + limit_us] {
    Trace(name + body);
    if (!are_faults_stopped_ && now_us_ < outage_until_) {
      ++stats_.refused;
      reply(sink::Failure(absl::StatusCode::kUnavailable, "outage"));
      return;
    }
    if (!are_faults_stopped_ && now_us_ < queue_missing_until_) {
      ++stats_.refused;
      reply(sink::Failure(absl::StatusCode::kNotFound, "queue"));
      return;
    }
    sink::CreateOutcome outcome = Apply(name, body);
    if (!loses_response) {
      reply(std::move(outcome));
      return;
    }
    ++stats_.lost_responses;
    const std::int64_t left = deadline - now_us_;
    switch (random_.Between(0, 2)) {
      case 0:
        return reply(sink::Failure(absl::StatusCode::kUnavailable, "lost"));
      case 1:
        return At(left,
                  [reply] { reply(sink::Failure(absl::StatusCode::kDeadlineExceeded, "lost")); });
      default:  // the response arrives after the deadline
        return At(left + random_.Between(1, 9000) * kMillisecond,
                  [reply, outcome = std::move(outcome)] { reply(outcome); });
    }
  });
}

sink::CreateOutcome TaskServiceModel::Apply(const std::string& name, const std::string& body) {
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
  ++created_by_body_[body];
  return std::nullopt;
}

}  // namespace sluice::sim
