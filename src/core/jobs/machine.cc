// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/machine.h"

#include <algorithm>

#include "base/invariants.h"
#include "core/jobs/timetable.h"
#include "core/tasks/attempts/outcome.h"
#include "core/tasks/attempts/retry.h"
#include "sluice/status.h"

namespace sluice::core {
namespace {

constexpr std::size_t kAllJobsBytesMax = 64u << 20;
constexpr std::size_t kRunsPerJobMax = 10;
constexpr std::size_t kJobOutcomesKept = 5;  // and as many skips
constexpr int kJobStartsPerStep = 512;
constexpr std::int32_t kAppEngineBusyStatus = 503;
constexpr Duration kRepeatAfterMax = absl::Minutes(30);
// After downtime, the receiver may start later than the server.
constexpr Duration kReceiverWait = absl::Minutes(5);
constexpr Duration kReceiverPollMin = absl::Seconds(1);
constexpr Duration kReceiverPollMax = absl::Seconds(20);

// The bits of the index of a due set.
constexpr std::size_t kDueMessage = 1;
constexpr std::size_t kDueSteady = 2;

std::size_t DueSetOf(const Job& job) {
  return (job.definition->message() != nullptr ? kDueMessage : 0) |
         (job.progress.runs.empty() ? 0 : kDueSteady);
}

std::size_t BytesWithName(const std::string& name, const JobDefinition& definition) {
  return name.size() + BytesOfJob(definition);
}

template <typename T>
void KeepLast(T element, std::vector<T>* list) {
  if (list->size() == kJobOutcomesKept) list->erase(list->begin());
  list->push_back(std::move(element));
}

JobRun& BeginRun(JobTime now, bool is_manual, JobProgress* progress) {
  return progress->runs.emplace_back(
      JobRun{.number = ++progress->runs_begun,
             .schedule_time = progress->next_occurrence.value_or(now.clock),
             .begin_time = now.steady,
             .attempt_time = now.steady,
             .is_manual = is_manual});
}

/// Counts a failure, and returns whether the run gets another attempt.
bool PlanJobRetry(const Job& job, const AttemptOutcome& outcome, JobTime now, JobRun* run) {
  if (run->predates_pause) return false;
  if (!outcome.counts()) {
    run->attempt_time = now.steady + outcome.repeat_after;
    return true;
  }
  if (outcome.is_unreachable && now.steady < run->waits_until) {
    const Duration waited = now.steady - (run->waits_until - kReceiverWait);
    run->attempt_time = std::min(
        now.steady + std::clamp(waited / 2, kReceiverPollMin, kReceiverPollMax), run->waits_until);
    return true;
  }
  run->waits_until = absl::InfinitePast();
  const RetryConfig retry = job.definition->settings.retry.value_or(kJobRetryDefaults);
  run->attempt_time = RetryTime(now.steady, RetryBackoff(retry, ++run->failures));
  const HttpRequest* const request = job.definition->request();
  const bool is_busy =
      request != nullptr && request->app_engine && outcome.http_status == kAppEngineBusyStatus;
  if (is_busy && now.OnClock(run->attempt_time) < job.progress.next_occurrence) return true;
  return ++run->counted_failures < retry.max_attempts ||
         run->attempt_time <= run->begin_time + retry.max_retry_duration;
}

StartAttempt AttemptOfRun(const Job& job, const JobRun& run) {
  StartAttempt attempt{.id = run.attempt, .job = job.name, .is_manual_run = run.is_manual};
  attempt.task.body = std::make_shared<const TaskBody>(
      TaskBody{.task_id = std::to_string(run.number),
               .create_time = run.begin_time,
               .schedule_time = run.schedule_time,
               .dispatch_deadline = job.definition->settings.attempt_deadline,
               .request = *job.definition->request()});
  return attempt;
}

/// How long an attempt without an outcome keeps its run from being repeated.
Duration OpenSpan(const Job& job, Duration default_deadline) {
  const Duration deadline = job.definition->settings.attempt_deadline;
  return std::min(deadline == absl::ZeroDuration() ? default_deadline : deadline, kRepeatAfterMax);
}

}  // namespace

void JobMachine::Index(const Job& job) {
  bytes_ += BytesWithName(job.name, *job.definition);
  due_.at(DueSetOf(job)).emplace(job.DueTime(), job.name);
}

void JobMachine::Unindex(const Job& job) {
  bytes_ -= BytesWithName(job.name, *job.definition);
  due_.at(DueSetOf(job)).erase({job.DueTime(), job.name});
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

Status JobMachine::CheckRoomFor(std::size_t bytes_added, std::size_t bytes_removed) const {
  if (bytes_added <= bytes_removed || bytes_ - bytes_removed + bytes_added <= kAllJobsBytesMax)
    return {};
  return ResourceExhausted("all jobs together may have at most {} MiB", kAllJobsBytesMax >> 20);
}

// --- Commands ---

void JobMachine::Restore(Job job, JobTime now) {
  JobProgress& progress = job.progress;
  const bool is_of_version_1 = !progress.position;
  for (JobRun& run : progress.runs) {
    if (is_of_version_1) {
      run.predates_pause = progress.is_paused;
      if (run.attempt_time <= progress.last_attempt_time)
        run.open_until = run.attempt_time + OpenSpan(job, limits_.default_deadline);
    }
    if (run.open_until) run.attempt_time = *run.open_until;
    run.waits_until = std::max(now.steady, run.open_until.value_or(now.steady)) + kReceiverWait;
  }
  FollowZoneRules(&job);
  const bool is_corrected = FollowCorrectedClock(now.clock, absl::ZeroDuration(), &job);
  job.down_until = absl::InfiniteFuture();
  restored_at_ = now;
  Job& placed = jobs_[job.name];
  placed = std::move(job);
  Index(placed);
  if (is_corrected) host_.PutProgress(placed);
}

void JobMachine::ClockSetBack(Duration by, JobTime now) {
  for (auto& [name, job] : jobs_) {
    Unindex(job);
    const bool is_corrected = FollowCorrectedClock(now.clock, by, &job);
    Index(job);
    if (is_corrected) host_.PutProgress(job);
  }
}

StatusOr<Job> JobMachine::Create(const std::string& name, JobDefinitionPtr definition,
                                 bool is_paused, JobTime now, bool is_declared) {
  if (jobs_.contains(name)) return AlreadyExists("Job {} already exists.", name);
  if (jobs_.size() >= limits_.jobs_max)
    return ResourceExhausted("the server has {} jobs, which is limits.jobs_max", limits_.jobs_max);
  if (!is_declared) SLUICE_RETURN_IF_ERROR(CheckRoomFor(BytesWithName(name, *definition), 0));
  Job& job = jobs_[name] = {
      name,
      std::move(definition),
      {.is_paused = is_paused, .user_update_time = now.clock, .was_declared = is_declared}};
  ScheduleFrom(now.clock, &job);
  Index(job);
  host_.PutSettings(job);
  host_.PutProgress(job);
  return job;
}

StatusOr<Job> JobMachine::Update(const std::string& name, const JobDefinitionPtr& expected,
                                 JobDefinitionPtr definition, JobTime now, bool is_declared) {
  SLUICE_ASSIGN_OR_RETURN(Job* const job, Find(name));
  if (job->definition != expected)
    return Aborted("job {} was changed by another call at the same time", name);
  if (!is_declared)
    SLUICE_RETURN_IF_ERROR(
        CheckRoomFor(BytesWithName(name, *definition), BytesWithName(name, *expected)));
  const bool is_rescheduled = definition->settings.schedule != expected->settings.schedule ||
                              definition->settings.time_zone != expected->settings.time_zone ||
                              !expected->zone.ok();
  Change(*job, [&] {
    if (is_rescheduled && job->progress.is_paused) {
      SkipPassed(*job, SkipReason::kPaused, now.clock);
    } else if (is_rescheduled && !job->progress.runs.empty()) {
      SkipPassed(*job, SkipReason::kOverlap, now.clock);
    } else if (is_rescheduled) {
      RunPassed(*job, now);
    }
    if (is_rescheduled && job->progress.position && expected->zone.ok()) {
      // After the clock was set back, only an occurrence of the old schedule can have run.
      const std::optional<Time> next = definition->schedule.Next(now.clock, *definition->zone);
      if (next && expected->schedule.Next(*next - absl::Seconds(1), *expected->zone) != next)
        job->progress.position->last_occurrence.reset();
    }
    job->definition = std::move(definition);
    job->progress.user_update_time = now.clock;
    // A caller who updates a job that has left the file takes it over.
    if (std::exchange(job->is_undeclared, false)) job->progress.was_declared = false;
    if (is_rescheduled) ScheduleFrom(now.clock, job);
  });
  host_.PutSettings(*job);
  return *job;
}

StatusOr<Job> JobMachine::Get(const std::string& name) {
  SLUICE_ASSIGN_OR_RETURN(const Job* const job, Find(name));
  return *job;
}

StatusOr<Job> JobMachine::Delete(const std::string& name, JobTime now,
                                 const std::string& successor) {
  SLUICE_ASSIGN_OR_RETURN(Job* const job, Find(name));
  Job* const heir = Find(successor).value_or(nullptr);
  Unindex(*job);
  if (!job->progress.is_paused) {
    const bool is_idle = job->progress.runs.empty();
    if (heir != nullptr && heir != job && !heir->progress.is_paused &&
        heir->progress.runs.empty()) {
      if (is_idle) RunPassed(*job, now);
      for (JobRun& run : job->progress.runs) {  // the missed run, or those that have not ended
        run.number = ++heir->progress.runs_begun;
        if (run.attempt != 0) open_[run.attempt] = heir->name;
        Change(*heir, [&] { heir->progress.runs.push_back(run); });
      }
    } else if (is_idle && job->DueTime() < now.clock) {
      SkipPassed(*job, SkipReason::kMissed, now.clock);
    }
  }
  host_.Delete(name);
  return std::move(jobs_.extract(name).mapped());
}

StatusOr<Job> JobMachine::SetPaused(const std::string& name, bool is_paused, JobTime now) {
  SLUICE_ASSIGN_OR_RETURN(Job* const job, Find(name));
  JobProgress& progress = job->progress;
  if (progress.is_paused == is_paused) {
    if (!is_paused || progress.runs.empty()) return *job;
    Change(*job, [&] {  // a manual run has followed the first pause
      for (JobRun& run : progress.runs) run.predates_pause = true;
      CancelRuns(*job, now);
    });
    return *job;
  }
  if (const auto& zone = job->definition->zone; !is_paused && !zone.ok())
    return FailedPrecondition("{}", Message(zone.status()));
  Change(*job, [&] {
    const bool is_overlap = is_paused && !progress.runs.empty();
    for (JobRun& run : progress.runs) run.predates_pause = is_paused;
    CancelRuns(*job, now);
    SkipPassed(*job, is_overlap ? SkipReason::kOverlap : SkipReason::kPaused, now.clock);
    progress.is_paused = is_paused;
    progress.user_update_time = now.clock;
    ScheduleFrom(now.clock, job);
  });
  return *job;
}

StatusOr<Job> JobMachine::Run(const std::string& name, JobTime now, bool ignores_pause,
                              bool has_own_time) {
  SLUICE_ASSIGN_OR_RETURN(Job* const job, Find(name));
  if (job->progress.is_paused && !ignores_pause)
    return FailedPrecondition("Job.state must be ENABLED for RunJob.");
  if (job->progress.runs.size() >= kRunsPerJobMax)
    return ResourceExhausted("job {} already has {} unfinished runs", name, kRunsPerJobMax);
  Change(*job, [&] {
    JobRun& run = BeginRun(now, /*is_manual=*/true, &job->progress);
    // In whole seconds like an occurrence, because handlers parse it.
    if (has_own_time) run.schedule_time = absl::FromUnixSeconds(absl::ToUnixSeconds(now.clock));
  });
  return *job;
}

void JobMachine::SetDeclared(const std::set<std::string>& names) {
  for (auto& [name, job] : jobs_) {
    const bool is_declared = names.contains(name);
    job.is_undeclared = job.progress.was_declared && !is_declared;
    if (is_declared && !std::exchange(job.progress.was_declared, true)) host_.PutProgress(job);
  }
}

// --- Occurrences ---

void JobMachine::Skip(Job& job, const JobSkip& skip) {
  job.progress.skipped.at(static_cast<std::size_t>(skip.reason)) += skip.occurrences.count;
  KeepLast(skip, &job.progress.skips);
  host_.OnSkipped(job, skip);
}

void JobMachine::SkipPassed(Job& job, SkipReason reason, Time now) {
  FollowReturnedClock(now, &job);
  if (job.omitted && job.omitted->first <= now) Skip(job, {SkipReason::kClockChange, *job.omitted});
  if (const std::optional<Occurrences> passed = PassedOccurrences(job, now)) {
    job.progress.position->last_occurrence = passed->last;
    Skip(job, {reason, *passed});
  }
  ScheduleFrom(now, &job);
}

void JobMachine::RunPassed(Job& job, JobTime now) {
  FollowReturnedClock(now.clock, &job);
  JobProgress& progress = job.progress;
  if (!job.definition->zone.ok() || job.DueTime() > now.clock) return;
  SkipReason reason = SkipReason::kMissed;
  if (const std::optional<Time> due = progress.next_occurrence; due && *due <= now.clock) {
    JobRun& run = BeginRun(now, /*is_manual=*/false, &progress);
    run.waits_until = restored_at_.steady + kReceiverWait;
    const bool is_after_downtime =
        *due <= job.down_until && (*due <= restored_at_.clock || *due < now.clock - kOnTimeWithin);
    if (is_after_downtime) {
      run.waits_until = now.steady + kReceiverWait;
    } else if (!progress.outcomes.empty() && progress.outcomes.back().end_time > *due) {
      reason = SkipReason::kOverlap;
    }
    job.down_until = absl::InfinitePast();
    progress.position->last_occurrence = *due;
    progress.next_occurrence = job.definition->schedule.Next(*due, *job.definition->zone);
    progress.position->after = *due;
    progress.position->after_max = std::max(*due, progress.position->after_max);
  }
  SkipPassed(job, reason, now.clock);
}

// --- Runs ---

void JobMachine::CancelRuns(Job& job, JobTime now) {
  std::erase_if(job.progress.runs, [&](const JobRun& run) {
    if (!run.predates_pause || run.attempt != 0 || run.open_until > now.steady) return false;
    if (run.is_interrupted()) {
      const AttemptStatus unknown{
          static_cast<std::int32_t>(absl::StatusCode::kUnknown),
          "a restart or failover interrupted the attempt, so its outcome is unknown; it was not "
          "repeated because the job was paused"};
      KeepLast({job.progress.last_attempt_time.value_or(now.clock), now.clock, 0, unknown},
               &job.progress.outcomes);
      job.progress.last_response.reset();
      ++job.progress.runs_failed;
      ++job.progress.consecutive_failures;
    } else if (!run.is_manual && run.failures == 0) {
      Skip(job, {SkipReason::kPaused, {run.schedule_time, run.schedule_time, 1}});
    }
    return true;
  });
}

JobMachine::Due JobMachine::FirstDue(JobTime now, Room room) const {
  Due first;
  for (std::size_t set = 0; set < due_.size(); ++set) {
    const bool has_room = (set & kDueMessage) != 0 ? room.message_bytes > 0 : room.requests > 0;
    if (!has_room || due_[set].empty()) continue;
    const auto& [time, job] = *due_[set].begin();
    const Duration in = time - ((set & kDueSteady) != 0 ? now.steady : now.clock);
    if (in < first.in) first = {in, job};
  }
  return first;
}

Duration JobMachine::UntilDue(JobTime now, Room room) const { return FirstDue(now, room).in; }

void JobMachine::Step(JobTime now, Room room) {
  for (std::int64_t work = 0; work < kJobStartsPerStep; ++work) {
    const Due due = FirstDue(now, room);
    if (due.in > absl::ZeroDuration()) return;
    work += -due.in / absl::Hours(24 * 7);  // counting what a job has missed takes time, too
    Job& job = jobs_.at(std::string(due.job));
    if (job.definition->message() != nullptr)
      room.message_bytes -= std::min(room.message_bytes, BytesOfJob(*job.definition));
    std::optional<StartAttempt> request;
    Change(job, [&] { request = StartDueAttempt(job, now); });
    if (!request) continue;
    --room.requests;
    host_.Send(*std::move(request));
  }
}

std::optional<StartAttempt> JobMachine::StartDueAttempt(Job& job, JobTime now) {
  JobProgress& progress = job.progress;
  if (progress.runs.empty()) {
    RunPassed(job, now);
  } else {
    CancelRuns(job, now);
  }
  const auto run = std::ranges::find_if(progress.runs, [now](const JobRun& each) {
    return each.attempt == 0 && each.attempt_time <= now.steady;
  });
  if (run == progress.runs.end()) return std::nullopt;
  run->attempt_time = now.steady;
  progress.last_attempt_time = now.clock;
  job.down_until = std::min(job.down_until, now.clock);
  if (const JobMessage* const message = job.definition->message()) {
    const Status status = host_.Publish(*message);
    EndAttempt(job, *run, {status.raw_code(), std::string(Message(status))}, {}, now);
    return std::nullopt;
  }
  run->attempt = next_attempt_++;
  run->open_until = now.steady + OpenSpan(job, limits_.default_deadline);
  open_.emplace(run->attempt, job.name);
  return AttemptOfRun(job, *run);
}

void JobMachine::AttemptFinished(AttemptId id, const AttemptOutcome& outcome, JobTime now) {
  const auto open = open_.extract(id);
  Job* const job = open.empty() ? nullptr : Find(open.mapped()).value_or(nullptr);
  if (job == nullptr) return;
  const auto run = std::ranges::find(job->progress.runs, id, &JobRun::attempt);
  if (run == job->progress.runs.end()) return;  // it belongs to a deleted job of this name
  Change(*job, [&] {
    EndAttempt(*job, *run, IsSuccess(outcome) ? AttemptStatus() : StatusOf(outcome), outcome, now);
  });
}

void JobMachine::EndAttempt(Job& job, JobRun& run, AttemptStatus status,
                            const AttemptOutcome& outcome, JobTime now) {
  JobProgress& progress = job.progress;
  const bool is_success = status.code == 0;
  const JobRun before = run;
  progress.last_response =
      outcome.response == nullptr ? std::nullopt : std::optional(*outcome.response);
  KeepLast({now.OnClock(run.attempt_time), now.clock, outcome.http_status, std::move(status)},
           &progress.outcomes);
  run.attempt = 0;
  run.open_until.reset();
  if (!is_success && PlanJobRetry(job, outcome, now, &run)) return;

  std::erase_if(progress.runs,
                [&before](const JobRun& each) { return each.number == before.number; });
  ++(is_success ? progress.runs_succeeded : progress.runs_failed);
  progress.consecutive_failures = is_success ? 0 : progress.consecutive_failures + 1;
  if (is_success) progress.last_success_time = now.clock;
  if (progress.is_paused) return;
  const Schedule& schedule = job.definition->schedule;
  const bool makes_up_missed = schedule.is_cron && before.failures == 0;
  // A run displaces neither an occurrence that was due when it began, nor one in a downtime.
  const bool was_due =
      progress.next_occurrence <= job.down_until ||
      (before.is_manual && progress.next_occurrence <= now.OnClock(before.begin_time));
  if (!before.is_manual && schedule.is_interval()) {
    ScheduleFrom(now.clock, &job);
  } else if (progress.next_occurrence < now.clock && !makes_up_missed && !was_due) {
    SkipPassed(job, SkipReason::kOverlap, now.clock);
  }
}

Status JobMachine::Verify() const {
  Invariants all;
  std::size_t bytes = 0;
  for (const auto& [name, job] : jobs_) {
    bytes += BytesWithName(name, *job.definition);
    all.Require(due_.at(DueSetOf(job)).contains({job.DueTime(), name}),
                "a job is indexed by the time when it is due");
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
      all.Require(progress.is_paused ? run.predates_pause || run.is_manual : !run.predates_pause,
                  "a paused job continues only manual runs");
    }
    if (!all.ok()) return all.Result(name);
  }
  std::size_t indexed = 0;
  for (const DueSet& due : due_) indexed += due.size();
  all.Require(indexed == jobs_.size(), "each due time belongs to a job");
  all.Require(bytes == bytes_, "the size of all jobs is counted");
  return all.Result("the job machine");
}

}  // namespace sluice::core
