// SPDX-License-Identifier: Apache-2.0
#include "sim/job_workload.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/job_checker.h"

namespace sluice::sim {
namespace {

constexpr std::uint64_t kJobsOfEachKind = 6;
constexpr std::uint64_t kFirstPausedJob = 3;  // up to the last one that sends requests

class JobWorkload final : public Workload {
 public:
  explicit JobWorkload(World& world) : world_(world), random_(world.random()), checker_(world) {
    world.receivers().on_job_warning = [this](const core::JobWarning& warning) {
      if (warning.skip) checker_.NoteSkip(warning.job, *warning.skip);
    };
    world.receivers().on_attempt = [this](const core::StartAttempt& attempt) { Serve(attempt); };
  }

  void Begin() override {
    ServerStarted();
    ScheduleManualRun();
    SchedulePause();
    checker_.Begin();
  }

  void ServerStarted() override {
    // A crash can lose the line in the log, but `explain` still shows the skip.
    world_.Send("list", engine::JobCommand(engine::ListJobs{}), [this](const engine::Reply& reply) {
      if (!reply.ok()) return;
      for (const core::Job& job : std::get<std::vector<core::Job>>(*reply)) NoteJob(job);
    });
    Create(engine::MessageCommand(engine::CreateTopic{topic_, {}}), [this] {
      Create(engine::MessageCommand(engine::CreateSubscription{subscription_, topic_, {}}), [this] {
        for (std::uint64_t i = 0; i < 2 * kJobsOfEachKind; ++i) CreateJob(i);
      });
    });
  }

  void ServerCrashed() override {}
  void FaultsStopped() override {
    is_draining_ = true;
    checker_.FaultsStopped();
  }

  bool IsDrained() override {
    const auto reply = world_.Call("list", engine::JobCommand(engine::ListJobs{}));
    if (!reply) return false;
    const auto& jobs = std::get<std::vector<core::Job>>(**reply);
    for (const core::Job& job : jobs) {
      NoteJob(job);
      if (job.progress.is_paused) SetPaused(job.name, false);
    }
    const auto is_idle = [this](const core::Job& job) {
      return job.progress.runs.empty() && job.progress.runs_succeeded > 0 &&
             (!IsChecked(job) || checker_.IsUpToDate(job.name));
    };
    if (jobs.size() < 2 * kJobsOfEachKind || !std::ranges::all_of(jobs, is_idle)) return false;
    for (const core::Job& job : jobs) drained_through_[job.name] = job.progress.runs_begun;
    return true;
  }

  void CheckFinalState() override {
    for (const auto& [run, begin_time] : started_) {
      const bool may_be_cancelled = run.first >= NameOf(kFirstPausedJob);
      if (run.second <= drained_through_[run.first] && !succeeded_.contains(run) &&
          !may_be_cancelled)
        world_.Fail(fmt::format("run {} of {} was lost", run.second, run.first));
    }
    for (const auto& [job, first] : first_seen_) checker_.CheckEveryMinute(job, first);
    world_.report().counts["job runs"] += started_.size();
    std::map<std::string, std::uint64_t> runs;
    for (std::uint64_t i = 0; i < 2 * kJobsOfEachKind; ++i) {
      const auto reply =
          world_.Call("pause", engine::JobCommand(engine::SetJobPaused{NameOf(i), true}));
      if (!reply) return world_.Fail("a job cannot be paused");
      if (i >= kJobsOfEachKind) runs[NameOf(i)] = std::get<core::Job>(**reply).progress.runs_begun;
    }
    world_.RunUntil(world_.now() + absl::Seconds(10));  // for the attempts that are still open
    if (CountMessages() != runs) world_.Fail("the messages of a job differ from its runs");
    // A cluster then checks that no node keeps its log.
    world_.Call("delete", engine::MessageCommand(engine::DeleteSubscription{subscription_}));
    world_.Call("delete", engine::MessageCommand(engine::DeleteTopic{topic_}));
  }

 private:
  using RunId = std::pair<std::string, std::uint64_t>;

  static std::string NameOf(std::uint64_t index) {
    return fmt::format("projects/p/locations/l/jobs/j{}", index);
  }

  static bool IsChecked(const core::Job& job) {
    return job.definition->schedule.is_cron && job.definition->request() != nullptr;
  }

  void NoteOutcomes(const core::Job& job) {
    for (const core::JobOutcome& outcome : job.progress.outcomes) {
      if (outcome.status.message.find("its outcome is unknown") != std::string::npos)
        checker_.NoteUnknownOutcome(job.name, outcome.end_time);
    }
  }

  void NoteJob(const core::Job& job) {
    NoteOutcomes(job);
    for (const core::JobSkip& skip : job.progress.skips) checker_.NoteSkip(job.name, skip);
    if (IsChecked(job) && job.progress.position->last_occurrence && !first_seen_.contains(job.name))
      first_seen_[job.name] = job.progress.position->after_max + absl::Minutes(1);
  }

  void SetPaused(const std::string& name, bool is_paused) {
    const std::uint64_t change = ++pause_changes_[name];
    if (!is_paused) checker_.NoteResume(name);
    world_.Send((is_paused ? "pause " : "resume ") + name,
                engine::JobCommand(engine::SetJobPaused{name, is_paused}),
                [this, name, is_paused, change](const engine::Reply& reply) {
                  if (!reply.ok()) return;
                  const auto& job = std::get<core::Job>(*reply);
                  NoteJob(job);
                  // If an earlier pause lost its reply, manual runs may have followed it.
                  std::uint64_t last_run = job.progress.runs_begun;
                  for (const core::JobRun& run : job.progress.runs) {
                    if (job.progress.is_paused && !run.predates_pause)
                      last_run = std::min(last_run, run.number - 1);
                  }
                  if (is_paused && change == pause_changes_[name])
                    checker_.NotePause(name, last_run);
                });
  }

  void SchedulePause() {
    world_.loop().At(world_.now() + random_.UpTo(absl::Seconds(60)), [this] {
      if (is_draining_) return;
      SetPaused(NameOf(kFirstPausedJob + random_.Below(kJobsOfEachKind - kFirstPausedJob)),
                random_.OneIn(2));
      SchedulePause();
    });
  }

  /// Continues also if the resource exists.
  void Create(engine::Command command, const std::function<void()>& then) {
    world_.Send("create", std::move(command),
                [this, then](const engine::Reply&) { world_.loop().At(world_.now(), then); });
  }

  void CreateJob(std::uint64_t index) {
    const auto job = std::make_shared<core::JobDefinition>();
    job->settings.schedule = index % 2 == 0 ? "* * * * *" : "every 1 minutes";
    job->schedule = core::Schedule::Parse(job->settings.schedule).value();
    job->settings.retry = core::kJobRetryDefaults;
    // Without retries, only the repetition of an open attempt keeps a crash from losing a run.
    if (index % 3 != 0) job->settings.retry->max_retry_duration = absl::Hours(240);
    if (index < kJobsOfEachKind) {
      job->settings.attempt_deadline = absl::Seconds(40);
      job->settings.target =
          core::HttpRequest{.url = index % 3 == 0 ? "http://good/" : "http://flaky/",
                            .body = index % 2 == 0 ? "cron" : "interval"};
    } else {
      job->settings.target = core::JobMessage{topic_.ToString(), NameOf(index), {}};
    }
    Create(engine::JobCommand(engine::CreateJob{NameOf(index), job}), [] {});
  }

  void ScheduleManualRun() {
    world_.loop().At(world_.now() + random_.UpTo(absl::Seconds(8)), [this] {
      if (is_draining_) return;
      const std::string name = NameOf(random_.Below(kJobsOfEachKind));
      world_.Send("run " + name, engine::JobCommand(engine::RunJob{name, /*ignores_pause=*/true}),
                  [this, name](const engine::Reply& reply) {
                    if (!reply.ok()) return;
                    const auto& job = std::get<core::Job>(*reply);
                    NoteOutcomes(job);
                    const core::JobRun& run = job.progress.runs.back();
                    NoteRun({name, run.number}, run.begin_time);
                  });
      ScheduleManualRun();
    });
  }

  void NoteRun(const RunId& run, Time begin_time) {
    if (started_.emplace(run, ToMicros(begin_time)).first->second != ToMicros(begin_time))
      world_.Fail(
          fmt::format("run {} of {} was lost, and its number reused", run.second, run.first));
  }

  void Serve(const core::StartAttempt& attempt) {
    const core::TaskBody& body = *attempt.task.body;
    const RunId run{attempt.job, std::stoull(body.task_id)};
    world_.Trace("attempt of run {} of {}", run.second, run.first);
    NoteRun(run, body.create_time);
    const bool fails = !is_draining_ && body.request.url == "http://flaky/" && random_.OneIn(3);
    const Duration latency = random_.UpTo(absl::Seconds(is_draining_ ? 1 : random_.Pick(1, 15)));
    checker_.NoteAttempt(attempt, latency);
    world_.loop().At(world_.now() + latency,
                     [this, run, fails, id = attempt.id, process = world_.process_id()] {
                       if (process != world_.process_id() || !world_.server().is_running()) return;
                       if (!fails) succeeded_.insert(run);
                       world_.server().FinishAttempt(id, {.http_status = fails ? 500 : 200});
                     });
  }

  /// By job. Each occurrence has a minute of its own, even if it runs late.
  std::map<std::string, std::uint64_t> CountMessages() {
    std::map<std::string, std::uint64_t> counts;
    std::set<std::pair<std::string, std::int64_t>> minutes;
    core::MessageId after = 0;
    do {
      const auto reply = world_.Call(
          "peek", engine::MessageCommand(engine::PeekMessages{subscription_, after, 100}));
      if (!reply || !reply->ok()) break;
      const auto& page = std::get<core::MessagePage>(std::get<engine::MessageResult>(**reply));
      for (const core::MessageExplanation& each : page.messages) {
        const std::string job(each.batch->At(each.sequence).data());
        ++counts[job];
        if (!minutes.emplace(job, absl::ToUnixSeconds(each.batch->publish_time) / 60).second &&
            checker_.has_steady_clock())
          world_.Fail(job + " has published twice for one occurrence");
      }
      after = page.next_after;
    } while (after != 0);
    world_.report().counts["job messages"] += minutes.size();
    return counts;
  }

  World& world_;
  Random& random_;
  JobChecker checker_;
  const TopicName topic_{"p", "ticks"};
  const SubscriptionName subscription_{"p", "ticks"};
  std::map<RunId, std::int64_t> started_;  // with the time at which each began
  std::set<RunId> succeeded_;
  std::map<std::string, std::uint64_t> drained_through_;
  std::map<std::string, Time> first_seen_;  // from when each minute of a job is checked
  std::map<std::string, std::uint64_t> pause_changes_;
  bool is_draining_ = false;
};

}  // namespace

std::unique_ptr<Workload> MakeJobWorkload(World& world) {
  return std::make_unique<JobWorkload>(world);
}

}  // namespace sluice::sim
