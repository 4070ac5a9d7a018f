// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/job_lane.h"

#include <algorithm>
#include <utility>

#include "core/tasks/commands/signing.h"
#include "engine/cluster/cluster_format.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/job_records.h"
#include "env/time_zones.h"

namespace sluice::engine {

Status JobLane::Recover(const store::Store& store) {
  return ScanFamily(
      store, store::Family::kJob, [&](std::string_view key, std::string_view value) -> Status {
        core::Job job{.name = std::string(key.substr(1))};
        core::JobDefinition definition;
        SLUICE_ASSIGN_OR_RETURN(definition.settings, DecodeJobSettings(value));
        SLUICE_ASSIGN_OR_RETURN(definition.schedule,
                                core::Schedule::Parse(definition.settings.schedule));
        definition.zone = env::LoadTimeZone(definition.settings.time_zone);
        job.definition = std::make_shared<const core::JobDefinition>(std::move(definition));
        SLUICE_ASSIGN_OR_RETURN(
            job.progress,
            ReadOrDefault(store, store::NamedKey(store::Family::kJobProgress, job.name),
                          &DecodeJobProgress));
        if (const auto& zone = job.definition->zone; !zone.ok())
          context_.host.OnJobWarning({"job_held", job.name, std::string(Message(zone.status()))});
        machine_.Restore(std::move(job));
        return {};
      });
}

class JobLane::CommandRunner {
 public:
  explicit CommandRunner(JobLane& lane)
      : lane_(lane), m_(lane.machine_), now_(lane.context_.time.now()) {}

  Reply operator()(const CreateJob& c) {
    if (lane_.context_.host.format() < kFormatWithJobs) {
      return FailedPrecondition(
          "jobs need cluster format {}; upgrade all nodes, and then run `sluice cluster "
          "raise-format`",
          kFormatWithJobs);
    }
    SLUICE_RETURN_IF_ERROR(CheckSigning(c.name, *c.definition));
    return WithWarning(m_.Create(c.name, c.definition, c.is_paused, now_));
  }
  Reply operator()(const UpdateJob& c) {
    SLUICE_RETURN_IF_ERROR(CheckSigning(c.name, *c.definition));
    return WithWarning(m_.Update(c.name, c.expected, c.definition, now_));
  }
  Reply operator()(const GetJob& c) { return m_.Get(c.name); }
  Reply operator()(const DeleteJob& c) { return m_.Delete(c.name); }
  Reply operator()(const SetJobPaused& c) { return m_.SetPaused(c.name, c.is_paused, now_); }
  Reply operator()(const RunJob& c) { return m_.Run(c.name, now_); }
  Reply operator()(const ListJobs& c) {
    std::vector<core::Job> page;
    for (auto each = m_.jobs().upper_bound(std::max(c.prefix, c.after));
         each != m_.jobs().end() && each->first.starts_with(c.prefix) && page.size() < c.count_max;
         ++each) {
      if (!c.filter || c.filter(each->second, now_)) page.push_back(each->second);
    }
    return Result(std::move(page));
  }

 private:
  [[nodiscard]] Status CheckSigning(const std::string& name, const core::JobDefinition& job) const {
    return job.request() == nullptr ? Status()
                                    : core::CheckJobSigning(lane_.limits_, name, *job.request());
  }

  Reply WithWarning(StatusOr<core::Job> job) {
    if (!job.ok()) return job.status();
    std::string warning =
        job->definition->schedule.ClockChangeWarning(now_, *job->definition->zone);
    if (!warning.empty())
      lane_.context_.host.OnJobWarning(
          {"job_affected_by_clock_change", job->name, std::move(warning)});
    return Result(*std::move(job));
  }

  JobLane& lane_;
  core::JobMachine& m_;
  const Time now_;
};

Reply JobLane::Run(const JobCommand& command) { return std::visit(CommandRunner(*this), command); }

void JobLane::PutSettings(const core::Job& job) {
  context_.overlay.Put(store::NamedKey(store::Family::kJob, job.name),
                       EncodeJobSettings(job.definition->settings));
}

void JobLane::PutProgress(const core::Job& job) {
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

void JobLane::OnRunFailed(const core::Job& job) {
  context_.outbox.AddAction(
      [&host = context_.host,
       warning =
           core::JobWarning{"job_failed", job.name, job.progress.outcomes.back().status.message}] {
        host.OnJobWarning(warning);
      });
}

}  // namespace sluice::engine
