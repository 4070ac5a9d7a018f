// SPDX-License-Identifier: Apache-2.0
#include "config/plan/execution.h"

#include <algorithm>
#include <cstddef>
#include <ranges>
#include <set>
#include <string>
#include <type_traits>
#include <utility>

#include "config/engine_call.h"

namespace sluice::config {
namespace {

/// The commands of a batch share their syncs. A batch must leave room in the engine's inbox.
constexpr std::ptrdiff_t kPlanBatchMax = 256;

/// Reads the resources of one kind among `names`, which has names of all kinds.
template <typename Name, typename Get, typename Resource>
Status ReadKind(const std::set<std::string>& names, engine::Engine& engine,
                std::map<std::string, Resource>* found) {
  constexpr bool kIsQueue = std::is_same_v<Resource, core::Queue>;
  std::vector<Name> own;
  for (const std::string& each : names) {
    if (StatusOr<Name> name = Name::Parse(each); name.ok()) own.push_back(*std::move(name));
  }
  for (const auto batch : own | std::views::chunk(kPlanBatchMax)) {
    Commands commands;
    for (const Name& name : batch)
      commands.emplace_back(std::conditional_t<kIsQueue, Get, engine::MessageCommand>(Get{name}));
    std::vector<engine::Reply> replies = CallAll(engine, std::move(commands), kDeclarationWaitMax);
    for (const auto [name, reply] : std::views::zip(batch, replies)) {
      if (absl::IsNotFound(reply.status())) continue;
      if (!reply.ok()) return reply.status();
      if constexpr (kIsQueue) {
        found->emplace(name.ToString(), std::get<Resource>(*std::move(reply)));
      } else {
        found->emplace(name.ToString(),
                       std::get<Resource>(std::get<engine::MessageResult>(*std::move(reply))));
      }
    }
  }
  return {};
}

StatusOr<std::map<std::string, core::Job>> ReadAllJobs(engine::Engine& engine) {
  SLUICE_ASSIGN_OR_RETURN(
      const engine::Result listed,
      Call(engine, engine::JobCommand(engine::ListJobs{}), kDeclarationWaitMax));
  std::map<std::string, core::Job> jobs;
  for (const core::Job& job : std::get<std::vector<core::Job>>(listed)) jobs.emplace(job.name, job);
  return jobs;
}

StatusOr<PresentResources> ReadResources(const Config& declared, const DeclaredRecord& record,
                                         engine::Engine& engine) {
  std::set<std::string> names;
  ForEachDeclaration(declared, [&](const auto& each) { names.insert(each.name.ToString()); });
  for (const auto& [name, entry] : record.entries) {
    if (!declared.foreign_names.contains(name)) names.insert(name);
  }
  PresentResources present;
  SLUICE_RETURN_IF_ERROR((ReadKind<QueueName, engine::GetQueue>(names, engine, &present.queues)));
  SLUICE_RETURN_IF_ERROR(
      (ReadKind<SchemaName, engine::GetSchema>(names, engine, &present.schemas)));
  SLUICE_RETURN_IF_ERROR((ReadKind<TopicName, engine::GetTopic>(names, engine, &present.topics)));
  SLUICE_RETURN_IF_ERROR(
      (ReadKind<SubscriptionName, engine::GetSubscription>(names, engine, &present.subscriptions)));
  SLUICE_ASSIGN_OR_RETURN(present.jobs, ReadAllJobs(engine));
  return present;
}

/// Returns whether a command that has failed like this can have had an effect nevertheless.
bool MayHaveTakenEffect(const Status& status) {
  return absl::IsDeadlineExceeded(status) || absl::IsUnavailable(status);
}

class PlanExecutor {
 public:
  PlanExecutor(const Config& declared, engine::Engine& engine, const DeclaredRecord& before)
      : declared_(declared), engine_(engine), before_(before) {}

  /// Returns the record that is valid while the plan runs.
  [[nodiscard]] DeclaredRecord RecordDuring(const Plan& plan) const {
    DeclaredRecord record = before_;
    for (const PlanStep& step : plan) {
      if (!step.commands.empty() && step.record_after)
        record.entries[step.name] = step.record_during;
    }
    return record;
  }

  void Execute(Plan& plan) {
    std::vector<PlanStep*> changes;
    std::vector<PlanStep*> deletions;
    for (PlanStep& step : plan) {
      if (step.commands.empty()) continue;
      (step.action == PlanStep::Action::kDelete ? deletions : changes).push_back(&step);
    }
    const auto is_same_kind = [](const PlanStep* a, const PlanStep* b) {
      return a->kind == b->kind;
    };
    for (const auto kind : changes | std::views::chunk_by(is_same_kind)) RunSteps(kind);
    // The refused entry may have been meant to take over the work of a job that has left.
    if (HasRefusedJob(plan)) {
      for (PlanStep* step : deletions) step->action = PlanStep::Action::kLeave;
    } else {
      RunSteps(deletions);
    }
  }

  /// Returns the record once the plan has run.
  [[nodiscard]] DeclaredRecord RecordAfter(const Plan& plan) const {
    DeclaredRecord record;
    const auto keep = [&](const std::string& name) {
      if (const auto at = before_.entries.find(name); at != before_.entries.end())
        record.entries.insert(*at);
      if (const auto at = before_.job_times.find(name); at != before_.job_times.end())
        record.job_times.insert(*at);
    };
    std::ranges::for_each(declared_.foreign_names, keep);
    const bool has_refused_job = HasRefusedJob(plan);
    const auto jobs = ReadAllJobs(engine_).value_or(std::map<std::string, core::Job>());
    for (const PlanStep& step : plan) {
      const bool is_job = step.kind == PlanStep::Kind::kJob;
      if (step.action == PlanStep::Action::kRefuse) {
        keep(step.name);
        keep(step.old_name);
        if (in_doubt_.contains(&step) && step.record_after)
          record.entries[step.name] = step.record_during;
      } else if (is_job && has_refused_job && step.action == PlanStep::Action::kLeave) {
        keep(step.name);  // so that it can still be renamed or deleted
      } else if (step.record_after) {
        record.entries[step.name] = *step.record_after;
        if (is_job && declared_.jobs.names.contains(step.name))
          record.job_times[step.name] = TimeOfJob(step, jobs);
      }
    }
    return record;
  }

 private:
  static bool HasRefusedJob(const Plan& plan) {
    return std::ranges::any_of(plan, [](const PlanStep& step) {
      return step.kind == PlanStep::Kind::kJob && step.action == PlanStep::Action::kRefuse;
    });
  }

  /// A job that keeps a change through the API gets a time that it cannot have.
  static std::int64_t TimeOfJob(const PlanStep& step,
                                const std::map<std::string, core::Job>& jobs) {
    const auto job = jobs.find(step.name);
    if (job == jobs.end() || !step.matches_entry) return 0;
    return ToMicros(job->second.progress.user_update_time);
  }

  void RunSteps(const auto& steps) {
    for (const auto batch : steps | std::views::chunk(kPlanBatchMax)) {
      std::vector<PlanStep*> open(batch.begin(), batch.end());
      for (std::size_t round = 0; !open.empty(); ++round) {
        Commands commands;
        for (PlanStep* step : open) commands.push_back(std::move(step->commands[round]));
        const auto replies = CallAll(engine_, std::move(commands), kDeclarationWaitMax);
        for (const auto [step, reply] : std::views::zip(open, replies)) {
          if (!reply.ok()) Fail(reply.status(), /*is_half_done=*/round > 0, step);
        }
        std::erase_if(open, [round](const PlanStep* step) {
          return !step->refusal.ok() || step->commands.size() == round + 1;
        });
      }
    }
  }

  void Fail(const Status& why, bool is_half_done, PlanStep* step) {
    step->refusal = why;
    // A client has deleted App Engine's queue `default`, and its name is reserved.
    const bool is_harmless = step->is_optional && absl::IsFailedPrecondition(why);
    step->action = is_harmless ? PlanStep::Action::kNone : PlanStep::Action::kRefuse;
    if (is_half_done || MayHaveTakenEffect(why)) in_doubt_.insert(step);
  }

  const Config& declared_;
  engine::Engine& engine_;
  const DeclaredRecord before_;  // a copy, because saving may replace the caller's record
  std::set<const PlanStep*> in_doubt_;
};

Status ExemptFromExpiration(const Config& declared, engine::Engine& engine) {
  engine::ExemptFromExpiration command;
  for (const SubscriptionDeclaration& each : declared.messaging.subscriptions) {
    if (!each.has_expiration_policy) command.names.push_back(each.name);
  }
  return Call(engine, engine::MessageCommand(std::move(command)), kDeclarationWaitMax).status();
}

/// Tells the engine which jobs are declared, and returns the warnings of all jobs.
std::vector<core::JobWarning> DeclareJobs(const Config& declared, engine::Engine& engine) {
  engine::SetDeclaredJobs command;
  for (const JobDeclaration& each : declared.jobs.list) command.names.insert(each.name.ToString());
  const engine::Reply warned =
      Call(engine, engine::JobCommand(std::move(command)), kDeclarationWaitMax);
  std::vector<core::JobWarning> warnings;
  if (!warned.ok()) return warnings;
  for (const core::Job& job : std::get<std::vector<core::Job>>(*warned))
    warnings.insert(warnings.end(), job.warnings.begin(), job.warnings.end());
  return warnings;
}

void AddBacklogs(engine::Engine& engine, Plan& plan) {
  std::map<std::string, PlanStep*> left;
  for (PlanStep& step : plan) {
    if (step.kind == PlanStep::Kind::kSubscription && step.action == PlanStep::Action::kLeave)
      left[step.name] = &step;
  }
  if (left.empty()) return;
  const engine::Reply reply =
      Call(engine, engine::MessageCommand(engine::CollectMessageStats{}), kDeclarationWaitMax);
  if (!reply.ok()) return;
  for (const core::SubscriptionStats& each :
       std::get<std::vector<core::SubscriptionStats>>(std::get<engine::MessageResult>(*reply))) {
    if (const auto step = left.find(each.name.ToString()); step != left.end())
      step->second->backlog = each.backlog;
  }
}

}  // namespace

StatusOr<ExecutedPlan> ApplyDeclarations(const Config& declared, const PlanOptions& options,
                                         engine::Engine& engine, const DeclaredRecord& record,
                                         absl::FunctionRef<void(const DeclaredRecord&)> save) {
  SLUICE_RETURN_IF_ERROR(ExemptFromExpiration(declared, engine));
  SLUICE_ASSIGN_OR_RETURN(const PresentResources present, ReadResources(declared, record, engine));
  Plan plan = MakePlan(declared, record, present, options);
  PlanExecutor executor(declared, engine, record);
  save(executor.RecordDuring(plan));
  executor.Execute(plan);
  std::vector<core::JobWarning> warnings = DeclareJobs(declared, engine);
  save(executor.RecordAfter(plan));
  AddBacklogs(engine, plan);
  return ExecutedPlan{std::move(plan), std::move(warnings)};
}

}  // namespace sluice::config
