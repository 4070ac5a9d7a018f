// SPDX-License-Identifier: Apache-2.0
// The part of kinds.h for jobs. A job's target is one setting, whatever its kind.

#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "api/jobs/job_codec.h"
#include "base/json_codec.h"
#include "config/plan/kinds.h"
#include "config/plan/message_fields.h"

namespace sluice::config {
namespace {

using ApiJob = api::scheduler::Job;

/// The settings that are fields of the API's message, under their own names.
constexpr const char* kJobFields[] = {"description",      "schedule",     "time_zone",
                                      "attempt_deadline", "retry_config", "state"};

core::Job JobWith(core::JobDefinition definition, bool is_paused) {
  core::Job job;
  job.definition = std::make_shared<const core::JobDefinition>(std::move(definition));
  job.progress.is_paused = is_paused;
  return job;
}

ApiJob JobMessageOf(const core::Job& job) {
  ApiJob message;
  api::EncodeJob(job, &message);
  return message;
}

}  // namespace

SettingValues SettingsOfResource(const core::Job& job) {
  ApiJob message = JobMessageOf(job);
  // A job without a time zone is in UTC, which an entry may also name in two ways.
  if (message.time_zone() == "UTC" || message.time_zone() == "Etc/UTC") message.clear_time_zone();
  SettingValues values;
  for (const char* name : kJobFields) {
    const std::string text = FieldText(message, *ApiJob::descriptor()->FindFieldByName(name));
    values[name] = {text, text};
  }
  // The text of a message depends on the version of the library.
  values["retry_config"].exact = ExactBytesOf(message.retry_config());
  if (message.time_zone().empty()) values["time_zone"] = {"", "UTC"};
  const auto* const target = ApiJob::GetReflection()->GetOneofFieldDescriptor(
      message, ApiJob::descriptor()->oneof_decl(0));
  values["target"] = {
      fmt::format("{} {}", target->number(),
                  ExactBytesOf(ApiJob::GetReflection()->GetMessage(message, target))),
      fmt::format("{} {}", target->name(), kHiddenValue)};
  const char* const list = job.definition->settings.is_from_cron_file ? "cron" : "jobs";
  values["list"] = {list, list};
  return values;
}

EntrySettings SettingsOfEntry(const JobDeclaration& entry) {
  EntrySettings settings{
      {"target", "list"},
      SettingsOfResource(JobWith(entry.definition, entry.is_paused.value_or(false)))};
  const auto source = ParseUnboundedJson<nlohmann::json>(entry.origin.source);
  for (const char* name : kJobFields) {
    const auto value = source.find(ApiJob::descriptor()->FindFieldByName(name)->json_name());
    if (value != source.end() && !value->is_null()) settings.named.insert(name);
  }
  return settings;
}

Commands CommandsToCreate(const JobDeclaration& entry) {
  Commands commands;
  commands.emplace_back(engine::JobCommand(engine::CreateJob{
      entry.name.ToString(), std::make_shared<const core::JobDefinition>(entry.definition),
      entry.is_paused.value_or(false), /*is_declared=*/true}));
  return commands;
}

StatusOr<ResourceChange> ChangeResource(const JobDeclaration& entry, const core::Job& present,
                                        const SettingNames& edited) {
  const std::string name = entry.name.ToString();
  if (edited.empty() && present.name == name) return ResourceChange{};
  core::JobDefinition merged = *present.definition;
  // This binding stops compiling when a setting is added.
  auto& [description, schedule, time_zone, deadline, retry, target, is_from_cron] = merged.settings;
  const core::JobSettings& fresh = entry.definition.settings;
  if (edited.contains("description")) description = fresh.description;
  if (edited.contains("schedule")) schedule = fresh.schedule;
  if (edited.contains("time_zone")) time_zone = fresh.time_zone;
  if (edited.contains("retry_config")) retry = fresh.retry;
  if (edited.contains("list")) is_from_cron = fresh.is_from_cron_file;
  if (edited.contains("target")) target = fresh.target;
  // Each kind of target has its own default and bounds for the deadline.
  const bool has_other_kind =
      JobMessageOf(JobWith(merged, false)).target_case() != JobMessageOf(present).target_case();
  if (edited.contains("attempt_deadline") || has_other_kind) deadline = fresh.attempt_deadline;
  SLUICE_RETURN_IF_ERROR(api::DecodeJobSchedule(kScheduleCheckTime, {}, &merged));

  const bool is_paused =
      edited.contains("state") ? entry.is_paused.value_or(false) : present.progress.is_paused;
  const core::Job result = JobWith(std::move(merged), is_paused);
  ResourceChange change{SettingsOfResource(result), {}};
  const auto add = [&](engine::JobCommand each) { change.commands.emplace_back(std::move(each)); };
  if (present.name != name) {
    add(engine::CreateJob{name, result.definition, is_paused, /*is_declared=*/true});
    add(engine::DeleteJob{present.name, /*successor=*/name});
    return change;
  }
  if (result.definition->settings != present.definition->settings)
    add(engine::UpdateJob{name, present.definition, result.definition, /*is_declared=*/true});
  if (is_paused != present.progress.is_paused) add(engine::SetJobPaused{name, is_paused});
  return change;
}

}  // namespace sluice::config
