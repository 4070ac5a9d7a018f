// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/jobs.h"

#include <nlohmann/json.hpp>

#include "base/names.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/explain.h"
#include "cli/remote/public_api.h"
#include "responses/jobs.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;
using SettingKind = SettingFlag::Kind;

constexpr SettingFlag kJobFlags[] = {
    {"schedule", "schedule", SettingKind::kText, R"(Such as "30 3 * * *" or "every 5 minutes")"},
    {"time-zone", "timeZone", SettingKind::kText, "Such as Europe/Berlin [default: UTC]"},
    {"description", "description", SettingKind::kText, "Shown in lists"},
    {"url", "httpTarget.uri", SettingKind::kText, "Send a request to this URL"},
    {"method", "httpTarget.httpMethod", SettingKind::kText, "HTTP method [default: POST]"},
    {"header", "httpTarget.headers", SettingKind::kPairs, "Repeatable; replaces all headers"},
    {"body", "httpTarget.body", SettingKind::kBytes, "Request body"},
    {"service-account", "httpTarget.oidcToken.serviceAccountEmail", SettingKind::kMainText,
     "Send an OIDC token for this account"},
    {"topic", "pubsubTarget.topicName", SettingKind::kTopic, "Publish a message to this topic"},
    {"message", "pubsubTarget.data", SettingKind::kBytes, "Data of the message"},
    {"attribute", "pubsubTarget.attributes", SettingKind::kPairs,
     "Repeatable; replaces all attributes"},
    {"attempt-deadline", "attemptDeadline", SettingKind::kDuration, "Time limit of a request",
     SettingFlag::kNotZero},
    {"max-retry-attempts", "retryConfig.retryCount", SettingKind::kInteger,
     "Retries of a run, from 0 to 5"},
    {"max-retry-duration", "retryConfig.maxRetryDuration", SettingKind::kWholeDuration,
     "Keep retrying a run for this time"},
    {"min-backoff", "retryConfig.minBackoffDuration", SettingKind::kDuration,
     "Delay before the first retry", SettingFlag::kNotZero},
    {"max-backoff", "retryConfig.maxBackoffDuration", SettingKind::kDuration,
     "Longest delay between retries", SettingFlag::kNotZero},
    {"max-doublings", "retryConfig.maxDoublings", SettingKind::kInteger,
     "How often the delay doubles", SettingFlag::kNotZero},
};

}  // namespace

void JobCommands::AddTo(CLI::App* app) {
  command_ = app->add_subcommand("jobs", "Manage jobs, which run on a schedule.");
  command_->require_subcommand(1);
  const auto add = [this](const char* verb, const char* help) {
    CLI::App* const command = command_->add_subcommand(verb, help);
    command->add_option("JOB", jobs_, "J or projects/P/locations/L/jobs/J; one or more")
        ->required();
    names_.AddLocationOptions(command);
    return command;
  };
  CLI::App* const create =
      add("create", "Create jobs, with --schedule and either --url or --topic.");
  CLI::App* const list = command_->add_subcommand("list", "List the jobs of a project.");
  list->add_flag("--failing", only_failing_, "Only jobs whose last attempt failed");
  AddLimitOption(list, &limit_);
  names_.AddProjectOption(list);
  add("show", "Show all settings of jobs.");
  settings_.AddTo(create, add("update", "Change the settings of jobs."), kJobFlags);
  add("pause", "Stop scheduling jobs, and cancel their retries.");
  add("resume", "Schedule paused jobs from now on.");
  add("run", "Start an additional run now.")
      ->add_flag("--even-if-paused", runs_if_paused_, "Run a paused job once; it stays paused");
  add("delete", "Delete jobs. This cannot be undone.");
  for (CLI::App* command : command_->get_subcommands({})) {
    AddJsonFlag(command, &is_json_);
    AddServerOption(command, &server_);
  }
}

CommandResult JobCommands::Run() const {
  const std::string verb = command_->get_subcommands().front()->get_name();
  if (verb == "list") {
    SLUICE_RETURN_IF_ERROR(List());
    return ExitCode::kOk;
  }
  const std::vector<std::string> jobs = names_.All(jobs_, &ShortNames::Job);
  for (const std::string& job : jobs) SLUICE_RETURN_IF_ERROR(JobName::Parse(job).status());
  const PublicApi service(server_, PublicApi::kScheduler);
  if (verb == "delete") return DeleteNamed(service, jobs, is_json_);
  return ForEachName(jobs, [&](const std::string& name) -> Status {
    if (verb == "create" || verb == "update") return CreateOrUpdate(name, verb == "create");
    if (runs_if_paused_) {
      SLUICE_ASSIGN_OR_RETURN(const auto row,
                              PostAdmin<responses::Job>(server_, "jobs:run", Json{{"job", name}}));
      is_json_ ? PrintJson(row) : PrintChange(Json{{"name", name}}, "started", false);
      return {};
    }
    SLUICE_ASSIGN_OR_RETURN(const Json job,
                            verb == "show" ? service.Get(name, "") : service.Call(name, verb));
    if (verb == "show") {
      PrintResource(job, is_json_);
    } else {
      PrintChange(job, verb == "run" ? "started" : ValueText(job, "/state", ""), is_json_);
    }
    return {};
  });
}

Status JobCommands::CreateOrUpdate(const std::string& name, bool is_new) const {
  SLUICE_ASSIGN_OR_RETURN(ResourcePatch patch, settings_.Patch(names_));
  const std::size_t targets =
      patch.resource.count("httpTarget") + patch.resource.count("pubsubTarget");
  if (targets > 1 || (is_new && targets == 0))
    return InvalidArgument("a job either sends a request (--url) or publishes a message (--topic)");
  patch.resource["name"] = name;
  const PublicApi service(server_, PublicApi::kScheduler);
  SLUICE_ASSIGN_OR_RETURN(const Json job,
                          is_new ? service.Create(name.substr(0, name.rfind('/')), patch.resource)
                                 : service.Patch(name, "updateMask=" + patch.mask, patch.resource));
  is_new ? PrintName(job, is_json_) : PrintChange(job, "updated", is_json_);
  // The caller may lack the permission to explain the job, so an error is ignored.
  if (const auto explained = CallAdmin<responses::Job>(ExplainRequest(server_, name, ""));
      explained.ok()) {
    for (const responses::Reason& each : explained->warnings) PrintError("warning: {}", each.text);
  }
  return {};
}

Status JobCommands::List() const {
  constexpr std::string_view kRow = "{:<10} {:<26} {:<20} {}  {}";
  Json request = {{"project", names_.Project()}, {"failing", only_failing_}};
  for (std::uint64_t left = limit_; left > 0;) {
    SLUICE_ASSIGN_OR_RETURN(const auto page,
                            PostAdmin<responses::JobPage>(server_, "jobs:list", request));
    if (!is_json_ && left == limit_) PrintLine(kRow, "STATUS", "NEXT RUN", "SCHEDULE", "NAME", "");
    for (auto job = page.jobs.begin(); job != page.jobs.end() && left > 0; ++job, --left) {
      is_json_ ? PrintJson(*job)
               : PrintLine(kRow, job->status, job->next_runs.empty() ? "-" : job->next_runs.front(),
                           job->schedule, job->name, job->description);
    }
    if (const auto& missing = OrEmpty(page.unavailable_shards); !missing.empty())
      return Unavailable("the list is incomplete: {}", missing.front().reason);
    if (left == limit_ && !only_failing_) PrintEmptyListHint(server_, names_.Project(), "jobs");
    if (!page.next_page_token) break;
    request["page_token"] = *page.next_page_token;
  }
  return {};
}

}  // namespace sluice::cli
