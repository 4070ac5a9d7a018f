// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/job_lane.h"

#include <algorithm>
#include <utility>

#include "base/url_host.h"
#include "core/jobs/timetable.h"
#include "core/tasks/commands/signing.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/job_records.h"
#include "env/time_zones.h"

namespace sluice::engine {

Status JobLane::Recover(const store::Store& store) {
  std::vector<core::Job> jobs;
  const auto load = [&](std::string_view key, std::string_view value) -> Status {
    core::Job job{.name = std::string(key.substr(1))};
    core::JobDefinition definition;
    SLUICE_ASSIGN_OR_RETURN(definition.settings, DecodeJobSettings(value));
    SLUICE_ASSIGN_OR_RETURN(definition.schedule,
                            core::Schedule::Parse(definition.settings.schedule));
    if (!limits_.compatibility.is_strict()) definition.schedule.RunOnceIfFixedTimes();
    definition.zone = env::LoadTimeZone(definition.settings.time_zone);
    job.definition = std::make_shared<const core::JobDefinition>(std::move(definition));
    SLUICE_ASSIGN_OR_RETURN(
        job.progress, ReadOrDefault(store, store::NamedKey(store::Family::kJobProgress, job.name),
                                    &DecodeJobProgress));
    if (const auto& zone = job.definition->zone; !zone.ok())
      context_.host.OnJobWarning({"job_held", job.name, std::string(Message(zone.status()))});
    jobs.push_back(std::move(job));
    return {};
  };
  SLUICE_RETURN_IF_ERROR(ScanFamily(store, store::Family::kJob, load));
  const Time clock = context_.time.clock();
  const Duration ahead = context_.time.now() - clock;
  const auto is_by_engine_time = [&](const core::Job& job) {
    const std::optional<Time>& next = job.progress.next_occurrence;
    return !job.progress.position && (!next || *next - clock > ahead / 2);
  };
  uses_engine_time_ = ahead >= core::kLargeCorrection && !jobs.empty() &&
                      std::ranges::all_of(jobs, is_by_engine_time);
  for (core::Job& job : jobs) machine_.Restore(std::move(job), now());
  return {};
}

void JobLane::Step(core::JobMachine::Room room) {
  machine_.Step(now(), room);
  if (has_progressed_ && std::exchange(uses_engine_time_, false))
    machine_.ClockSetBack(context_.time.now() - context_.time.clock(), now());
}

Status JobLane::CheckTarget(const core::Job& job) const {
  if (const core::HttpRequest* const request = job.definition->request()) {
    SLUICE_RETURN_IF_ERROR(core::CheckJobSigning(limits_, job.name, *request));
    return options_.check_request ? options_.check_request(*request) : Status();
  }
  SLUICE_ASSIGN_OR_RETURN(const TopicName topic,
                          TopicName::Parse(job.definition->message()->topic));
  return messages_.machine().GetTopic(topic).ok()
             ? Status()
             : NotFound("the topic {} does not exist", topic.ToString());
}

std::vector<core::JobWarning> JobLane::WarningsOf(const core::Job& job) const {
  std::vector<core::JobWarning> all;
  const auto add = [&](std::string_view event, std::string_view code, std::string reason) {
    if (!reason.empty()) all.push_back({event, job.name, std::move(reason), code});
  };
  if (const Status status = CheckTarget(job); !status.ok()) {
    add("job_cannot_succeed", "CANNOT_SUCCEED",
        fmt::format("no run can succeed: {}", Message(status)));
    all.back().is_topic_missing = job.definition->message() != nullptr && absl::IsNotFound(status);
  }
  if (job.is_undeclared) all.push_back(core::UndeclaredJobWarning(job.name));
  if (const core::HttpRequest* const request = job.definition->request())
    add("job_url_ends_in_space", "URL_ENDS_IN_SPACE",
        std::string(TrailingSpaceWarning(request->url)));
  const core::Schedule& schedule = job.definition->schedule;
  add("job_step_misleading", "MISLEADING_STEP", schedule.step_warning);
  if (const auto& zone = job.definition->zone; zone.ok())
    add("job_affected_by_clock_change", "CLOCK_CHANGE",
        schedule.ClockChangeWarning(now().clock, *zone));
  return all;
}

class JobLane::CommandRunner {
 public:
  explicit CommandRunner(JobLane& lane) : lane_(lane), m_(lane.machine_), now_(lane.now()) {}

  Reply operator()(const CreateJob& c) {
    SLUICE_RETURN_IF_ERROR(Check(c.name, *c.definition));
    return Changed(m_.Create(c.name, c.definition, c.is_paused, now_, c.is_declared),
                   c.is_declared);
  }
  Reply operator()(const UpdateJob& c) {
    SLUICE_RETURN_IF_ERROR(Check(c.name, *c.definition));
    return Changed(m_.Update(c.name, c.expected, c.definition, now_, c.is_declared), c.is_declared);
  }
  Reply operator()(const GetJob& c) {
    StatusOr<core::Job> job = m_.Get(c.name);
    if (job.ok() && c.needs_warnings) job->warnings = lane_.WarningsOf(*job);
    return WithTime(std::move(job));
  }
  Reply operator()(const DeleteJob& c) { return WithTime(m_.Delete(c.name, now_, c.successor)); }
  Reply operator()(const SetJobPaused& c) {
    return WithTime(m_.SetPaused(c.name, c.is_paused, now_));
  }
  Reply operator()(const RunJob& c) {
    // With the next occurrence's time, a handler would take that run for a duplicate.
    const bool has_own_time = !lane_.limits_.compatibility.is_strict();
    return WithTime(m_.Run(c.name, now_, c.ignores_pause, has_own_time));
  }
  Reply operator()(const ListJobs& c) {
    std::vector<core::Job> page;
    for (auto each = m_.jobs().upper_bound(std::max(c.prefix, c.after));
         each != m_.jobs().end() && each->first.starts_with(c.prefix) && page.size() < c.count_max;
         ++each) {
      if (!c.filter || c.filter(each->second, now_)) CompleteCopy(page.emplace_back(each->second));
    }
    return Result(std::move(page));
  }
  Reply operator()(const SetDeclaredJobs& c) {
    m_.SetDeclared(c.names);
    std::vector<core::Job> warned;
    for (const auto& [name, job] : m_.jobs()) {
      std::vector<core::JobWarning> warnings = lane_.WarningsOf(job);
      if (!warnings.empty()) warned.emplace_back(job).warnings = std::move(warnings);
    }
    return Result(std::move(warned));
  }

 private:
  [[nodiscard]] Status Check(const std::string& name, const core::JobDefinition& job) const {
    return job.request() == nullptr ? Status()
                                    : core::CheckJobSigning(lane_.limits_, name, *job.request());
  }

  void CompleteCopy(core::Job& copy) const {
    copy.copied_at = now_;
    copy.is_stopped_for_disk = lane_.context_.is_stopped_for_disk();
  }

  [[nodiscard]] Reply WithTime(StatusOr<core::Job> job) const {
    if (job.ok()) CompleteCopy(*job);
    return job;
  }

  Reply Changed(StatusOr<core::Job> job, bool is_declared) {
    if (job.ok() && !is_declared) {
      for (core::JobWarning& each : lane_.WarningsOf(*job)) lane_.LogWhenDurable(std::move(each));
    }
    return WithTime(std::move(job));
  }

  JobLane& lane_;
  core::JobMachine& m_;
  const core::JobTime now_;
};

Reply JobLane::Run(const JobCommand& command) { return std::visit(CommandRunner(*this), command); }

void JobLane::PutSettings(const core::Job& job) {
  context_.overlay.Put(store::NamedKey(store::Family::kJob, job.name),
                       EncodeJobSettings(job.definition->settings));
}

void JobLane::PutProgress(const core::Job& job) {
  has_progressed_ = true;
  context_.overlay.Put(store::NamedKey(store::Family::kJobProgress, job.name),
                       EncodeJobProgress(job.progress));
}

void JobLane::Delete(const std::string& name) {
  context_.overlay.Delete(store::NamedKey(store::Family::kJob, name));
  context_.overlay.Delete(store::NamedKey(store::Family::kJobProgress, name));
}

Status JobLane::Publish(const core::JobMessage& message) {
  SLUICE_ASSIGN_OR_RETURN(const engine::Publish unchecked, options_.make_publish(message, nullptr));
  SLUICE_ASSIGN_OR_RETURN(const Result result, messages_.PublishNow(unchecked));
  const auto* const schema = std::get_if<core::SchemaCheckNeeded>(&std::get<MessageResult>(result));
  if (schema == nullptr) return {};
  SLUICE_ASSIGN_OR_RETURN(const engine::Publish checked, options_.make_publish(message, schema));
  return messages_.PublishNow(checked).status();
}

void JobLane::LogWhenDurable(core::JobWarning warning) {
  context_.outbox.AddAction(
      [&host = context_.host, warning = std::move(warning)] { host.OnJobWarning(warning); });
}

void JobLane::OnRunFailed(const core::Job& job) {
  LogWhenDurable({"job_failed", job.name, job.progress.outcomes.back().status.message});
}

void JobLane::OnSkipped(const core::Job& job, const core::JobSkip& skip) {
  PutProgress(job);  // so that the line waits for the frame that has the skip
  const absl::TimeZone zone = job.definition->zone.value_or(absl::UTCTimeZone());
  LogWhenDurable({"job_skipped", job.name, core::DescribeSkip(skip, zone), {}, skip});
}

}  // namespace sluice::engine
