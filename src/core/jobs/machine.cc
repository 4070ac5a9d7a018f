// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/machine.h"

#include <algorithm>

#include "base/status.h"
#include "core/invariants.h"
#include "core/tasks/attempts/outcome.h"
#include "core/tasks/attempts/retry.h"

namespace sluice::core {
namespace {

constexpr std::size_t kAllJobsBytesMax = 64u << 20;
constexpr std::size_t kRunsPerJobMax = 10;
constexpr std::size_t kJobOutcomesKept = 5;
constexpr int kJobStartsPerStep = 512;
constexpr std::int32_t kAppEngineBusyStatus = 503;

void ScheduleFrom(Time now, Job* job) {
  const JobDefinition& definition = *job->definition;
  if (job->progress.is_paused) {
    job->progress.next_occurrence.reset();
  } else if (definition.zone.ok()) {
    job->progress.next_occurrence = definition.schedule.Next(now, *definition.zone);
  }
}

void BeginRun(Time now, bool is_manual, JobProgress* progress) {
  progress->runs.push_back({.number = ++progress->runs_begun,
                            .schedule_time = progress->next_occurrence.value_or(now),
                            .begin_time = now,
                            .attempt_time = now,
                            .is_manual = is_manual});
}

/// Counts a failure, and returns whether the run gets another attempt.
bool PlanJobRetry(const Job& job, const JobOutcome& outcome, JobRun* run) {
  const RetryConfig retry = job.definition->settings.retry.value_or(kJobRetryDefaults);
  run->attempt_time = RetryTime(outcome.end_time, RetryBackoff(retry, ++run->failures));
  if (job.progress.is_paused) return false;
  const HttpRequest* const request = job.definition->request();
  const bool is_busy =
      request != nullptr && request->app_engine && outcome.http_status == kAppEngineBusyStatus;
  if (is_busy && run->attempt_time < job.progress.next_occurrence) return true;
  return ++run->counted_failures < retry.max_attempts ||
         run->attempt_time <= run->begin_time + retry.max_retry_duration;
}

StartAttempt AttemptOfRun(const Job& job, const JobRun& run) {
  StartAttempt attempt{.id = run.attempt, .job = job.name};
  attempt.task.body = std::make_shared<const TaskBody>(
      TaskBody{.task_id = std::to_string(run.number),
               .create_time = run.begin_time,
               .schedule_time = run.schedule_time,
               .dispatch_deadline = job.definition->settings.attempt_deadline,
               .request = *job.definition->request()});
  return attempt;
}

}  // namespace

void JobMachine::Index(const Job& job) {
  bytes_ += BytesOfJob(*job.definition);
  DueSetOf(job).emplace(job.DueTime(), job.name);
}

void JobMachine::Unindex(const Job& job) {
  bytes_ -= BytesOfJob(*job.definition);
  DueSetOf(job).erase({job.DueTime(), job.name});
}

template <typename Function>
void JobMachine::Change(Job& job, Function change) {
  const std::uint64_t failed_before = job.progress.runs_failed;
  Unindex(job);
  change();
  Index(job);
  host_.PutProgress(job);
  if (job.progress.runs_failed != failed_before) host_.OnRunFailed(job);
}

StatusOr<Job*> JobMachine::Find(const std::string& name) {
  const auto found = jobs_.find(name);
  if (found == jobs_.end()) return NotFound("Job not found.");
  return &found->second;
}

Status JobMachine::CheckRoomFor(const JobDefinition& added, std::size_t bytes_removed) const {
  if (bytes_ - bytes_removed + BytesOfJob(added) <= kAllJobsBytesMax) return {};
  return ResourceExhausted("all jobs together may have at most {} MiB", kAllJobsBytesMax >> 20);
}

// --- Commands ---

void JobMachine::Restore(Job job) {
  Job& placed = jobs_[job.name];
  placed = std::move(job);
  Index(placed);
}

StatusOr<Job> JobMachine::Create(const std::string& name, JobDefinitionPtr definition,
                                 bool is_paused, Time now) {
  if (jobs_.contains(name)) return AlreadyExists("Job {} already exists.", name);
  if (jobs_.size() >= jobs_max_)
    return ResourceExhausted("the server has {} jobs, which is limits.jobs_max", jobs_max_);
  SLUICE_RETURN_IF_ERROR(CheckRoomFor(*definition, 0));
  Job job{name, std::move(definition), {.is_paused = is_paused, .user_update_time = now}};
  ScheduleFrom(now, &job);
  host_.PutSettings(job);
  host_.PutProgress(job);
  Restore(job);
  return job;
}

StatusOr<Job> JobMachine::Update(const std::string& name, const JobDefinitionPtr& expected,
                                 JobDefinitionPtr definition, Time now) {
  SLUICE_ASSIGN_OR_RETURN(Job* const job, Find(name));
  if (job->definition != expected)
    return Aborted("job {} was changed by another call at the same time", name);
  SLUICE_RETURN_IF_ERROR(CheckRoomFor(*definition, BytesOfJob(*expected)));
  const bool is_rescheduled = definition->settings.schedule != expected->settings.schedule ||
                              definition->settings.time_zone != expected->settings.time_zone;
  Change(*job, [&] {
    job->definition = std::move(definition);
    job->progress.user_update_time = now;
    if (is_rescheduled) ScheduleFrom(now, job);
  });
  host_.PutSettings(*job);
  return *job;
}

StatusOr<Job> JobMachine::Get(const std::string& name) {
  SLUICE_ASSIGN_OR_RETURN(const Job* const job, Find(name));
  return *job;
}

StatusOr<Job> JobMachine::Delete(const std::string& name) {
  SLUICE_ASSIGN_OR_RETURN(const Job* const job, Find(name));
  Unindex(*job);
  host_.Delete(name);
  return std::move(jobs_.extract(name).mapped());
}

StatusOr<Job> JobMachine::SetPaused(const std::string& name, bool is_paused, Time now) {
  SLUICE_ASSIGN_OR_RETURN(Job* const job, Find(name));
  if (job->progress.is_paused == is_paused) return *job;
  if (const auto& zone = job->definition->zone; !is_paused && !zone.ok())
    return FailedPrecondition("{}", Message(zone.status()));
  Change(*job, [&] {
    job->progress.is_paused = is_paused;
    job->progress.user_update_time = now;
    std::erase_if(job->progress.runs,
                  [](const JobRun& run) { return run.attempt == 0 && run.failures > 0; });
    ScheduleFrom(now, job);
  });
  return *job;
}

StatusOr<Job> JobMachine::Run(const std::string& name, Time now) {
  SLUICE_ASSIGN_OR_RETURN(Job* const job, Find(name));
  if (job->progress.is_paused) return FailedPrecondition("Job.state must be ENABLED for RunJob.");
  if (job->progress.runs.size() >= kRunsPerJobMax)
    return ResourceExhausted("job {} already has {} unfinished runs", name, kRunsPerJobMax);
  Change(*job, [&] { BeginRun(now, /*is_manual=*/true, &job->progress); });
  return *job;
}

// --- Runs ---

Time JobMachine::NextDeadline(Room room) const {
  const auto first = [](const DueSet& due, bool has_room) {
    return has_room && !due.empty() ? due.begin()->first : absl::InfiniteFuture();
  };
  return std::min(first(due_requests_, room.requests > 0),
                  first(due_messages_, room.message_bytes > 0));
}

void JobMachine::Step(Time now, Room room) {
  for (int started = 0; started < kJobStartsPerStep && NextDeadline(room) <= now; ++started) {
    const bool is_request = NextDeadline({.requests = room.requests}) == NextDeadline(room);
    Job& job = jobs_.at(std::string((is_request ? due_requests_ : due_messages_).begin()->second));
    if (is_request) {
      --room.requests;
    } else {
      room.message_bytes -= std::min(room.message_bytes, BytesOfJob(*job.definition));
    }
    std::optional<StartAttempt> request;
    Change(job, [&] { request = StartDueAttempt(job, now); });
    if (request) host_.Send(*std::move(request));
  }
}

std::optional<StartAttempt> JobMachine::StartDueAttempt(Job& job, Time now) {
  JobProgress& progress = job.progress;
  if (progress.runs.empty()) {
    BeginRun(now, /*is_manual=*/false, &progress);
    ScheduleFrom(now, &job);  // so that all missed occurrences become this one run
  }
  JobRun& run = *std::ranges::find_if(progress.runs, [now](const JobRun& each) {
    return each.attempt == 0 && each.attempt_time <= now;
  });
  progress.last_attempt_time = run.attempt_time = now;
  if (const JobMessage* const message = job.definition->message()) {
    const Status status = host_.Publish(*message);
    progress.last_response.reset();
    EndAttempt(job, run, {now, now, 0, {status.raw_code(), std::string(Message(status))}});
    return std::nullopt;
  }
  run.attempt = next_attempt_++;
  open_.emplace(run.attempt, job.name);
  return AttemptOfRun(job, run);
}

void JobMachine::AttemptFinished(AttemptId id, const AttemptOutcome& outcome, Time now) {
  const auto open = open_.extract(id);
  Job* const job = open.empty() ? nullptr : Find(open.mapped()).value_or(nullptr);
  if (job == nullptr) return;
  const auto run = std::ranges::find(job->progress.runs, id, &JobRun::attempt);
  if (run == job->progress.runs.end()) return;  // it belongs to a deleted job of this name
  Change(*job, [&] {
    job->progress.last_response =
        outcome.response == nullptr ? std::nullopt : std::optional(*outcome.response);
    EndAttempt(*job, *run,
               {run->attempt_time, now, outcome.http_status,
                IsSuccess(outcome) ? AttemptStatus() : StatusOf(outcome)});
  });
}

void JobMachine::EndAttempt(Job& job, JobRun& run, JobOutcome outcome) {
  JobProgress& progress = job.progress;
  const Time now = outcome.end_time;
  const bool is_success = outcome.status.code == 0;
  const JobRun before = run;
  run.attempt = 0;
  const bool is_retried = !is_success && PlanJobRetry(job, outcome, &run);
  if (progress.outcomes.size() == kJobOutcomesKept)
    progress.outcomes.erase(progress.outcomes.begin());
  progress.outcomes.push_back(std::move(outcome));
  if (is_retried) return;

  std::erase_if(progress.runs,
                [&before](const JobRun& each) { return each.number == before.number; });
  ++(is_success ? progress.runs_succeeded : progress.runs_failed);
  progress.consecutive_failures = is_success ? 0 : progress.consecutive_failures + 1;
  if (is_success) progress.last_success_time = now;
  const Schedule& schedule = job.definition->schedule;
  const bool restarts_interval =
      !before.is_manual && std::holds_alternative<IntervalSchedule>(schedule.rule);
  const bool makes_up_missed = schedule.is_cron && before.failures == 0;
  if (restarts_interval || (progress.next_occurrence < now && !makes_up_missed))
    ScheduleFrom(now, &job);
}

Status JobMachine::Verify() const {
  Invariants all;
  std::size_t bytes = 0;
  for (const auto& [name, job] : jobs_) {
    bytes += BytesOfJob(*job.definition);
    const DueSet& due = job.definition->message() != nullptr ? due_messages_ : due_requests_;
    all.Require(due.contains({job.DueTime(), name}), "a job is indexed by the time when it is due");
    const JobProgress& progress = job.progress;
    all.Require(
        progress.runs.size() <= kRunsPerJobMax && progress.outcomes.size() <= kJobOutcomesKept,
        "a job has a limited number of runs and outcomes");
    all.Require(progress.runs_succeeded + progress.runs_failed + progress.runs.size() <=
                    progress.runs_begun,
                "a run ends once");
    all.Require(!progress.is_paused || !progress.next_occurrence,
                "a paused job has no next occurrence");
    for (const JobRun& run : progress.runs) {
      const auto open = open_.find(run.attempt);
      all.Require(run.attempt == 0 || (open != open_.end() && open->second == name),
                  "the attempt that a run waits for is open");
    }
    if (!all.ok()) return all.Result(name);
  }
  all.Require(due_requests_.size() + due_messages_.size() == jobs_.size(),
              "each due time belongs to a job");
  all.Require(bytes == bytes_, "the size of all jobs is counted");
  return all.Result("the job machine");
}

}  // namespace sluice::core
