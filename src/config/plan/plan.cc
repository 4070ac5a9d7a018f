// SPDX-License-Identifier: Apache-2.0
#include "config/plan/plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "config/plan/left_jobs.h"

namespace sluice::config {
namespace {

using Action = PlanStep::Action;
using StepKind = PlanStep::Kind;

class Planner {
 public:
  Planner(const Config& declared, const DeclaredRecord& record, const PresentResources& present,
          const PlanOptions& options)
      : declared_(declared), record_(record), present_(present), options_(options) {}

  Plan Make() && {
    for (const QueueDeclaration& each : declared_.queues) AddQueue(each);
    const MessagingDeclarations& messaging = declared_.messaging;
    for (const auto& each : messaging.schemas) Add(StepKind::kSchema, each, present_.schemas);
    for (const auto& each : messaging.topics) Add(StepKind::kTopic, each, present_.topics);
    AddSubscriptions();
    AddJobs();
    AddLeft(StepKind::kQueue, present_.queues);
    AddLeft(StepKind::kSchema, present_.schemas);
    AddLeft(StepKind::kTopic, present_.topics);
    AddLeft(StepKind::kSubscription, present_.subscriptions);
    AddLeft(StepKind::kJob, present_.jobs);
    std::ranges::stable_sort(plan_, {}, &PlanStep::kind);
    return std::move(plan_);
  }

 private:
  void AddQueue(const QueueDeclaration& entry) {
    if (!entry.is_implied) {
      Add(StepKind::kQueue, entry, present_.queues).position = entry.position.ToString();
      return;
    }
    PlanStep& step = Begin(StepKind::kQueue, entry.name.ToString());
    if (present_.queues.contains(step.name)) return;
    step.action = Action::kCreate;
    step.commands = CommandsToCreate(entry);
    step.is_optional = true;
  }

  void AddSubscriptions() {
    const std::vector<SubscriptionDeclaration>& all = declared_.messaging.subscriptions;
    std::set<TopicName> dead_letter_topics;
    for (const SubscriptionDeclaration& each : all) {
      if (each.config.dead_letters) dead_letter_topics.insert(each.config.dead_letters->topic);
    }
    for (const SubscriptionDeclaration& each : all) {
      Add(dead_letter_topics.contains(each.topic) ? StepKind::kDeadLetterSubscription
                                                  : StepKind::kSubscription,
          each, present_.subscriptions);
    }
  }

  void AddJobs() {
    const LeftJobs left = FindLeftJobs(declared_.jobs, record_, present_.jobs);
    for (const JobDeclaration& entry : declared_.jobs.list) {
      const auto renamed = left.renamed.find(entry.name.ToString());
      if (renamed == left.renamed.end()) {
        Add(StepKind::kJob, entry, present_.jobs);
      } else {
        AddRename(entry, *renamed->second);
      }
    }
    for (const core::Job* job : left.deleted) {
      PlanStep& step = Begin(StepKind::kJob, job->name);
      step.action = Action::kDelete;
      step.commands.emplace_back(engine::JobCommand(engine::DeleteJob{job->name}));
    }
  }

  /// A rename is an edit like any other, so the job keeps what was changed through the API.
  void AddRename(const JobDeclaration& entry, const core::Job& old) {
    planned_.insert(old.name);
    const bool is_half_done = present_.jobs.contains(entry.name.ToString());
    PlanStep& step = is_half_done ? Add(StepKind::kJob, entry, present_.jobs)
                                  : Begin(StepKind::kJob, entry.name.ToString());
    if (is_half_done) {
      step.commands.emplace_back(engine::JobCommand(engine::DeleteJob{old.name, step.name}));
    } else if (const auto recorded = record_.entries.find(old.name);
               recorded != record_.entries.end()) {
      Edit(entry, SettingsOfEntry(entry), old, recorded->second, &step);
    } else {
      // Without a record, only the job's pause counts as a change through the API.
      EntrySettings as_declared{.fresh = SettingsOfResource(old)};
      for (const auto& [name, value] : as_declared.fresh) as_declared.named.insert(name);
      as_declared.named.erase("state");
      Edit(entry, SettingsOfEntry(entry), old, RecordOf(as_declared), &step);
    }
    step.old_name = old.name;
    if (step.action != Action::kRefuse) step.action = Action::kRename;
  }

  template <typename Declaration, typename Resource>
  PlanStep& Add(StepKind kind, const Declaration& entry,
                const std::map<std::string, Resource>& resources) {
    PlanStep& step = Begin(kind, entry.name.ToString());
    StatusOr<EntrySettings> settings = SettingsOf(entry);
    if (!settings.ok()) return Refuse(settings.status(), &step);
    const auto present = resources.find(step.name);
    const auto recorded = record_.entries.find(step.name);
    if (present == resources.end()) {
      if (entry.origin.is_withdrawn) {
        if (recorded != record_.entries.end()) step.record_after = recorded->second;
        return step;
      }
      step.action = Action::kCreate;
      step.commands = CommandsToCreate(entry);
      step.record_after = RecordOf(*settings);
      step.record_during = InDoubt({}, *step.record_after);
    } else if (recorded != record_.entries.end()) {
      EntryRecord before = recorded->second;
      // An entry that returns has deleted no lines: their values had become the resource's own.
      if (before.contains(kLeftMark))
        std::erase_if(before,
                      [&](const auto& each) { return !settings->named.contains(each.first); });
      Edit(entry, *std::move(settings), present->second, before, &step);
    } else {
      const EntryRecord before = entry.origin.was_applied ? RecordOf(*settings) : EntryRecord();
      Edit(entry, *std::move(settings), present->second, before, &step);
    }
    return step;
  }

  template <typename Declaration, typename Resource>
  void Edit(const Declaration& entry, EntrySettings settings, const Resource& resource,
            const EntryRecord& before, PlanStep* step) const {
    if (declared_.reapplies) settings.reloaded = settings.named;
    const SettingValues present = SettingsOfResource(resource);
    StatusOr<ResourceChange> change =
        Change(entry, resource, EditedSettings(before, settings, present, options_.is_reload));
    if (!change.ok()) {
      Refuse(change.status(), step);
      return;
    }
    step->commands = std::move(change->commands);
    if (!step->commands.empty()) step->action = Action::kChange;
    const SettingValues& result = step->commands.empty() ? present : change->result;
    for (const std::string& name : DifferentSettings(present, result)) {
      const std::string& from = ValueOf(present, name).shown;
      const std::string& to = ValueOf(result, name).shown;
      step->changes.push_back(from == to ? fmt::format("{} {} (changed)", name, to)
                                         : fmt::format("{} {} -> {}", name, from, to));
    }
    for (const std::string& name : DifferentSettings(result, settings.fresh)) {
      step->differences.push_back(fmt::format("{} {} ({} {})", name, ValueOf(result, name).shown,
                                              settings.named.contains(name) ? "file:" : "default:",
                                              ValueOf(settings.fresh, name).shown));
      if (name != "state") step->matches_entry = false;
    }
    step->record_after = RecordOf(settings);
    step->record_during = InDoubt(before, *step->record_after);
  }

  template <typename Resource>
  void AddLeft(StepKind kind, const std::map<std::string, Resource>& resources) {
    for (const auto& [name, resource] : resources) {
      const auto recorded = record_.entries.find(name);
      const bool has_entry = recorded != record_.entries.end();
      if (!has_entry && !record_.job_times.contains(name)) continue;
      if (planned_.contains(name) || declared_.foreign_names.contains(name)) continue;
      PlanStep& step = Begin(kind, name);
      step.action = Action::kLeave;
      if (!has_entry || (kind == StepKind::kJob && declared_.jobs.has_list)) continue;
      // The file may be the wrong one. If the entry returns, its old lines must not count as edits.
      step.record_after = recorded->second;
      if (step.record_after->contains(kLeftMark)) step.action = Action::kRemember;
      (*step.record_after)[kLeftMark] = {0};
    }
  }

  // Only the settings of a queue depend on the server's limits.
  StatusOr<EntrySettings> SettingsOf(const auto& entry) const { return SettingsOfEntry(entry); }
  static StatusOr<EntrySettings> SettingsOf(const JobDeclaration& entry) {
    if (const core::HttpRequest* const request = entry.definition.request())
      SLUICE_RETURN_IF_ERROR(CheckNoVariables(request->headers));
    return SettingsOfEntry(entry);
  }
  StatusOr<EntrySettings> SettingsOf(const QueueDeclaration& entry) const {
    return SettingsOfEntry(entry, options_.limits);
  }
  StatusOr<ResourceChange> Change(const auto& entry, const auto& resource,
                                  const SettingNames& edited) const {
    return ChangeResource(entry, resource, edited);
  }
  StatusOr<ResourceChange> Change(const QueueDeclaration& entry, const core::Queue& queue,
                                  const SettingNames& edited) const {
    return ChangeResource(entry, queue, edited, options_.limits);
  }

  PlanStep& Begin(StepKind kind, const std::string& name) {
    planned_.insert(name);
    return plan_.emplace_back(PlanStep{.kind = kind, .name = name});
  }

  static PlanStep& Refuse(const Status& why, PlanStep* step) {
    step->action = Action::kRefuse;
    step->refusal = why;
    return *step;
  }

  const Config& declared_;
  const DeclaredRecord& record_;
  const PresentResources& present_;
  const PlanOptions& options_;
  Plan plan_;
  std::set<std::string> planned_;  // the names that have a step
};

}  // namespace

std::string_view PlanStep::RefusalReason() const {
  std::string_view reason = Message(refusal);
  const std::string subject = fmt::format("{}{}: ", kind == Kind::kQueue ? "queue " : "", name);
  if (reason.starts_with(subject)) reason.remove_prefix(subject.size());
  return reason;
}

std::string PlanStep::WhyRefused() const {
  return fmt::format("{}{}{}{}: {}", position, position.empty() ? "" : ": ",
                     kind == Kind::kQueue ? "queue " : "", name, RefusalReason());
}

Plan MakePlan(const Config& declared, const DeclaredRecord& record, const PresentResources& present,
              const PlanOptions& options) {
  return Planner(declared, record, present, options).Make();
}

}  // namespace sluice::config
