// SPDX-License-Identifier: Apache-2.0
#include "service/worker_runs.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "base/text.h"
#include "call_handler.h"

namespace sluice::workqueue {
namespace {

Run RunOf(const WorkerRuns::Method::Call& call) {
  const wire::ProcessRequest& request = call.request();
  return {.key = request.key(),
          .priority = request.priority(),
          .attempt = request.attempts(),
          .attempts_max = request.max_attempts(),
          .fencing_token = ParseNumber<std::int64_t>(call.metadata()).value_or(0),
          .lost = call.left()};
}

bool IsFailure(const Outcome& outcome) {
  return outcome.kind != Outcome::Kind::kDone && outcome.kind != Outcome::Kind::kLater;
}

}  // namespace

WorkerRuns::WorkerRuns(Handler handler, std::size_t concurrency)
    : handler_(std::move(handler)), pool_({.name = "work-handler", .threads_max = concurrency}) {}

void WorkerRuns::Add(Method::Call* call) {
  {
    const env::MutexLock lock(mutex_);
    if (!drain_.stop_requested()) {
      auto pending = std::make_shared<Pending>(Pending{.call = call, .run = RunOf(*call)});
      pending_.insert(pending);
      pool_.Post([this, pending = std::move(pending)] { Process(pending); });
      return;
    }
  }
  WorkerReply reply = ToReply(Postpone(), clock_.Now());
  call->Reply(std::move(reply.status), std::move(reply.response));
}

bool WorkerRuns::Begin(const std::shared_ptr<Pending>& pending) {
  const env::MutexLock lock(mutex_);
  pending->has_begun = true;
  return pending_.contains(pending);
}

void WorkerRuns::Process(const std::shared_ptr<Pending>& pending) {
  if (!Begin(pending)) return;
  Run run = pending->run;
  if (run.lost.stop_requested())
    return Respond(pending, Outcome::Failed("the caller cancelled the call"));
  std::stop_source ending;
  const auto end = [&ending] { ending.request_stop(); };
  const std::stop_callback on_loss(run.lost, end);
  const std::stop_callback on_drain(drain_.get_token(), end);
  run.stop = ending.get_token();
  const Outcome outcome = CallHandler(handler_, run);
  const bool is_interrupted = IsFailure(outcome) && drain_.stop_requested();
  Respond(pending, is_interrupted ? Postpone() : outcome);
}

void WorkerRuns::Respond(const std::shared_ptr<Pending>& pending, const Outcome& outcome) {
  WorkerReply reply = ToReply(outcome, clock_.Now());
  const env::MutexLock lock(mutex_);
  if (pending_.erase(pending) == 0) return;
  pending->call->Reply(std::move(reply.status), std::move(reply.response));
  responded_.NotifyAll();
}

void WorkerRuns::PostponeAll(bool is_begun_included) {
  std::vector<std::shared_ptr<Pending>> left;
  {
    const env::MutexLock lock(mutex_);
    std::ranges::copy_if(pending_, std::back_inserter(left), [&](const auto& pending) {
      return is_begun_included || !pending->has_begun;
    });
  }
  for (const std::shared_ptr<Pending>& pending : left) Respond(pending, Postpone());
}

void WorkerRuns::Drain(Duration limit) {
  drain_.request_stop();
  PostponeAll(false);
  {
    const env::MutexLock lock(mutex_);
    responded_.WaitFor(mutex_, limit,
                       [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return pending_.empty(); });
  }
  PostponeAll(true);
}

}  // namespace sluice::workqueue
