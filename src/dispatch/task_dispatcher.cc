// SPDX-License-Identifier: Apache-2.0
#include "dispatch/task_dispatcher.h"

#include <memory>
#include <string_view>
#include <utility>
#include <variant>

#include "base/sluice_headers.h"
#include "dispatch/request_headers.h"
#include "dispatch/webhook_signature.h"
#include "sluice/env/system.h"

namespace sluice::dispatch {
namespace {

core::AttemptOutcome OutcomeOf(HttpResult result) {
  core::AttemptOutcome outcome;
  switch (result.kind) {
    case HttpResult::Kind::kResponse:
      outcome.kind = core::AttemptOutcome::Kind::kResponse;
      break;
    case HttpResult::Kind::kTimedOut:
      outcome.kind = core::AttemptOutcome::Kind::kTimedOut;
      break;
    case HttpResult::Kind::kConnectionFailed:
      outcome.kind = core::AttemptOutcome::Kind::kConnectionFailed;
      break;
  }
  outcome.http_status = result.http_status;
  outcome.message = std::move(result.message);
  outcome.retry_after = result.retry_after;
  outcome.response = std::move(result.response);
  outcome.is_unreachable = result.is_unreachable;
  outcome.is_local = result.is_local;
  outcome.repeat_after = result.repeat_after;
  outcome.url = std::move(result.url);
  outcome.result = std::move(result.result);
  outcome.is_result_lost = result.is_result_lost;
  return outcome;
}

}  // namespace

class TaskDispatcher::Attempt final : public TokenExchange {
 public:
  Attempt(core::StartAttempt start, engine::Dispatcher::Finished finished,
          const TargetOptions* targets, DispatchRecorder* recorder,
          const Cancellations* cancellations)
      : start_(std::move(start)),
        finished_(std::move(finished)),
        targets_(targets),
        recorder_(recorder),
        cancellations_(cancellations),
        generation_(cancellations->generation()) {}

  [[nodiscard]] const core::StartAttempt& start() const { return start_; }

  [[nodiscard]] std::string_view url_hint() const override { return start_.task.body->request.url; }

  [[nodiscard]] std::string resource() const override {
    return start_.job.empty() ? start_.queue.ToString() : start_.job;
  }

  [[nodiscard]] bool IsCancelled() const override {
    return cancellations_->IsCancelled(start_.queue, generation_);
  }

  Status Describe(HttpRequestParts* parts) override {
    SLUICE_ASSIGN_OR_RETURN(Target target, TargetOf(start_, *targets_));
    parts->url = std::move(target.url);
    parts->method = target.method;
    parts->deadline = target.deadline;
    parts->may_redirect = target.may_redirect;
    parts->is_last_attempt = start_.may_be_last || !start_.job.empty();
    const core::UriOverride& uri = start_.targets.http().uri;
    parts->is_url_a_setting = !start_.job.empty() || start_.has_key_url || uri.path || uri.query;
    parts->wants_result = start_.wants_result;
    parts->body = start_.task.body->request.body;
    SLUICE_RETURN_IF_ERROR(AddAttemptHeaders(start_, &parts->headers));
    if (start_.is_manual_run && !targets_->compatibility.is_strict()) {
      parts->headers.Remove(kManualRunHeader);
      SLUICE_RETURN_IF_ERROR(parts->headers.Add(kManualRunHeader, start_.task.body->task_id));
    }
    if (parts->headers.Has(kSignHeader)) {
      // Receivers compare the timestamp with the real time, even if ours is virtual.
      const Status status =
          SignRequest(start_, targets_->signing_secrets, env::SystemClock().Now(), parts);
      if (!status.ok())
        return FailedPrecondition("nothing was sent, because the request cannot be signed: {}",
                                  Message(status));
    }
    return AddToken(parts);
  }

  void Finished(HttpResult result) override {
    const Duration latency = result.latency;
    core::AttemptOutcome outcome = OutcomeOf(std::move(result));
    recorder_->Count(outcome, latency);
    finished_(std::move(outcome));
  }

 private:
  core::StartAttempt start_;
  engine::Dispatcher::Finished finished_;
  const TargetOptions* targets_;
  DispatchRecorder* recorder_;
  const Cancellations* cancellations_;
  std::uint64_t generation_;
};

TaskDispatcher::TaskDispatcher(const HttpClient::Options& options, TargetOptions targets,
                               DispatchTokens tokens)
    : targets_(std::move(targets)), tokens_(tokens), client_(options) {}

TaskDispatcher::~TaskDispatcher() = default;

void TaskDispatcher::Start(core::StartAttempt attempt, Finished finished) {
  auto exchange = std::make_unique<Attempt>(std::move(attempt), std::move(finished), &targets_,
                                            &recorder_, &cancellations_);
  const core::Token& token = TokenOf(exchange->start());
  if (std::holds_alternative<std::monostate>(token)) return client_.Submit(std::move(exchange));
  const StatusOr<Target> target = TargetOf(exchange->start(), targets_);
  if (!target.ok()) return client_.Submit(std::move(exchange));  // Describe returns the same error
  TokenExchange::SubmitWithToken(std::move(exchange), token, target->url, tokens_, client_);
}

void TaskDispatcher::Cancel(const QueueName& queue) {
  cancellations_.Cancel(queue);
  client_.EndCancelled();
}

void TaskDispatcher::Stop(Duration grace) { client_.Stop(grace); }

DispatchStats TaskDispatcher::stats() const {
  DispatchStats stats;
  const HttpClient::Stats client = client_.stats();
  stats.attempts_started = client.submitted;
  stats.attempts_open = client.open;
  stats.attempts_refused = client.refused;
  stats.attempts_abandoned = client.abandoned;
  stats.connections_opened = client.connections_opened;
  stats.local_failures = client.local_failures;
  recorder_.Read(&stats);
  return stats;
}

}  // namespace sluice::dispatch
