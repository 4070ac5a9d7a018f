// SPDX-License-Identifier: Apache-2.0

// `sluice jobs`, through the APIs of a running server.

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/names.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/short_names.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/body_flags.h"
#include "cli/remote/commands.h"
#include "cli/remote/explain.h"
#include "cli/remote/lost_settings.h"
#include "cli/remote/moved_target.h"
#include "cli/remote/public_api.h"
#include "cli/remote/setting_flags.h"
#include "responses/jobs.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;
using SettingKind = SettingFlag::Kind;

constexpr SettingFlag kJobFlags[] = {
    {"schedule", "schedule", SettingKind::kText, R"(Such as "30 3 * * *" or "every 5 minutes")"},
    {"time-zone", "timeZone", SettingKind::kText, "Such as Europe/Berlin [default: UTC]"},
    {"description", "description", SettingKind::kText, "A description to show in lists of jobs"},
    {"url", "httpTarget.uri", SettingKind::kText, "Send a request to this URL"},
    {"method", "httpTarget.httpMethod", SettingKind::kText, "HTTP method [default: POST]"},
    {"header", "httpTarget.headers", SettingKind::kPairs,
     "A header of the request; repeatable. An update keeps the others"},
    {"clear-headers", "httpTarget.headers", SettingKind::kClear,
     "Remove all headers except those in --header", SettingFlag::kUpdateOnly},
    {"body", "httpTarget.body", SettingKind::kBytes, "", SettingFlag::kNoFlag},
    {"service-account", "httpTarget.oidcToken.serviceAccountEmail", SettingKind::kMainText,
     "Send an OIDC token for this account; an empty value removes the token and its audience"},
    {"token-audience", "httpTarget.oidcToken.audience", SettingKind::kText,
     "Audience of the OIDC token [default: the URL]"},
    {"topic", "pubsubTarget.topicName", SettingKind::kTopic, "Publish a message to this topic"},
    {"message", "pubsubTarget.data", SettingKind::kBytes, "Data of the message, taken literally"},
    {"attribute", "pubsubTarget.attributes", SettingKind::kPairs,
     "An attribute of the message; repeatable. An update keeps the others"},
    {"clear-attributes", "pubsubTarget.attributes", SettingKind::kClear,
     "Remove all attributes except those in --attribute", SettingFlag::kUpdateOnly},
    {"attempt-deadline", "attemptDeadline", SettingKind::kDuration,
     "How long to wait for the response", SettingFlag::kNotZero},
    {"max-retry-attempts", "retryConfig.retryCount", SettingKind::kInteger,
     "How many times to retry a failed run, from 0 to 5"},
    {"max-retry-duration", "retryConfig.maxRetryDuration", SettingKind::kWholeDuration,
     "How long to keep retrying a failed run"},
    {"min-backoff", "retryConfig.minBackoffDuration", SettingKind::kDuration,
     "Delay before the first retry", SettingFlag::kNotZero},
    {"max-backoff", "retryConfig.maxBackoffDuration", SettingKind::kDuration,
     "Longest delay between retries", SettingFlag::kNotZero},
    {"max-doublings", "retryConfig.maxDoublings", SettingKind::kInteger,
     "How many times the retry delay doubles", SettingFlag::kNotZero},
};

class JobCommands {
 public:
  void AddTo(Registry& registry);

 private:
  using Verb = Status (JobCommands::*)(const std::string& name) const;

  /// Adds a verb that runs for each of the jobs that the user names.
  CLI::App* AddVerb(Registry& group, const char* name, const char* help, Verb verb);

  Status Create(const std::string& name) const { return CreateOrUpdate(name, /*is_new=*/true); }
  Status List() const;
  Status Show(const std::string& name) const;
  Status Update(const std::string& name) const { return CreateOrUpdate(name, /*is_new=*/false); }
  Status Pause(const std::string& name) const { return ChangeState(name, "pause"); }
  Status Resume(const std::string& name) const { return ChangeState(name, "resume"); }
  Status RunNow(const std::string& name) const;
  CommandResult Delete() const;

  void AddJobArguments(CLI::App* command);
  /// Checks all names before the first call, so that a typo changes nothing.
  StatusOr<std::vector<std::string>> CheckedJobs() const;
  Status CreateOrUpdate(const std::string& name, bool is_new) const;
  Status ChangeState(const std::string& name, std::string_view method) const;
  [[nodiscard]] PublicApi Service() const { return PublicApi(server_, PublicApi::kScheduler); }

  std::string server_;
  ShortNames names_;
  std::vector<std::string> jobs_;
  SettingFlags settings_;
  BodyFlags body_;
  std::uint64_t limit_ = kUnlimited;
  bool only_failing_ = false;
  bool runs_if_paused_ = false;
  bool is_json_ = false;
};

void JobCommands::AddTo(Registry& registry) {
  Registry& group = registry.AddGroup("jobs", "Manage jobs, which run on a schedule.");
  CLI::App* const create = OnlyReportsItsWork(
      AddVerb(group, "create", "Create jobs, with --schedule and either --url or --topic.",
              &JobCommands::Create));
  CLI::App* const list =
      group.Add("list", "List the jobs of a project.", [this] { return ToCommandResult(List()); });
  list->add_flag("--failing", only_failing_, "Only jobs whose last attempt failed");
  AddLimitOption(list, &limit_);
  names_.AddProjectOption(list);
  AddVerb(group, "show", "Show all settings of jobs.", &JobCommands::Show);
  CLI::App* const update = OnlyReportsItsWork(
      AddVerb(group, "update", "Change the settings of jobs.", &JobCommands::Update));
  settings_.AddTo(create, update, kJobFlags);
  for (CLI::App* command : {create, update}) body_.AddTo(command);
  OnlyReportsItsWork(AddVerb(group, "pause", "Stop scheduling jobs, and cancel their retries.",
                             &JobCommands::Pause));
  OnlyReportsItsWork(AddVerb(group, "resume",
                             "Resume paused jobs. Runs that they missed are skipped.",
                             &JobCommands::Resume));
  OnlyReportsItsWork(AddVerb(group, "run", "Start an additional run now.", &JobCommands::RunNow))
      ->add_flag("--even-if-paused", runs_if_paused_, "Run a paused job once; it stays paused");
  AddJobArguments(OnlyReportsItsWork(
      group.Add("delete", "Delete jobs. This cannot be undone.", this, &JobCommands::Delete)));
  for (CLI::App* command : group.commands()) {
    AddJsonFlag(command, &is_json_);
    AddServerOption(command, &server_);
  }
}

CLI::App* JobCommands::AddVerb(Registry& group, const char* name, const char* help, Verb verb) {
  CLI::App* const command = group.Add(name, help, [this, verb]() -> CommandResult {
    SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> jobs, CheckedJobs());
    // All jobs get the same body, which may come from standard input.
    SLUICE_ASSIGN_OR_RETURN(std::optional<std::string> body, body_.Read());
    if (body) settings_.Set("body", *std::move(body));
    return ForEachName(jobs, [&](const std::string& job) { return (this->*verb)(job); });
  });
  AddJobArguments(command);
  return command;
}

void JobCommands::AddJobArguments(CLI::App* command) {
  command->add_option("JOB", jobs_, "J or projects/P/locations/L/jobs/J; one or more")->required();
  names_.AddLocationOptions(command);
}

StatusOr<std::vector<std::string>> JobCommands::CheckedJobs() const {
  std::vector<std::string> jobs = names_.All(jobs_, &ShortNames::Job);
  for (const std::string& job : jobs) SLUICE_RETURN_IF_ERROR(JobName::Parse(job).status());
  return jobs;
}

CommandResult JobCommands::Delete() const {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> jobs, CheckedJobs());
  return DeleteNamed(Service(), jobs, is_json_);
}

Status JobCommands::Show(const std::string& name) const {
  SLUICE_ASSIGN_OR_RETURN(const Json job, Service().Get(name, ""));
  PrintResource(job, is_json_);
  return {};
}

Status JobCommands::ChangeState(const std::string& name, std::string_view method) const {
  SLUICE_ASSIGN_OR_RETURN(const Json job, Service().Call(name, method));
  PrintChange(job, ValueText(job, "/state", ""), is_json_);
  return {};
}

Status JobCommands::RunNow(const std::string& name) const {
  if (runs_if_paused_) {
    SLUICE_ASSIGN_OR_RETURN(
        const auto row,
        PostAdmin<responses::Job>(server_, "jobs:run", requests::RunJob{.job = name}));
    if (is_json_) {
      PrintJson(row);
    } else {
      PrintChange(Json{{"name", name}}, "started", false);
    }
    return {};
  }
  SLUICE_ASSIGN_OR_RETURN(const Json job, Service().Call(name, "run"));
  PrintChange(job, "started", is_json_);
  return {};
}

/// UpdateJob would ignore an audience without an OIDC token, and remove an OAuth token for it.
Status CheckAudienceHasToken(const PublicApi& service, const std::string& name,
                             const ResourcePatch& patch) {
  if (!patch.Names("httpTarget.oidcToken.audience") ||
      patch.Names("httpTarget.oidcToken.serviceAccountEmail")) {
    return {};
  }
  SLUICE_ASSIGN_OR_RETURN(const Json job, service.Get(name, ""));
  if (job.contains(Json::json_pointer("/httpTarget/oidcToken"))) return {};
  return FailedPrecondition(
      "{} was not changed, because it has no OIDC token for --token-audience; add "
      "--service-account EMAIL to give it one",
      name);
}

Status JobCommands::CreateOrUpdate(const std::string& name, bool is_new) const {
  SLUICE_ASSIGN_OR_RETURN(ResourcePatch patch, settings_.Patch(names_));
  const std::size_t targets =
      patch.resource.count("httpTarget") + patch.resource.count("pubsubTarget");
  if (targets > 1 || (is_new && targets == 0))
    return InvalidArgument("a job either sends a request (--url) or publishes a message (--topic)");
  patch.resource["name"] = name;
  const PublicApi service = Service();
  if (is_new) {
    SLUICE_ASSIGN_OR_RETURN(const Json job,
                            service.Create(name.substr(0, name.rfind('/')), patch.resource));
    PrintName(job, is_json_);
  } else {
    SLUICE_RETURN_IF_ERROR(CheckNoCredentialMoves(
        service, name, patch, {"httpTarget", "uri", "--service-account", "--token-audience"}));
    SLUICE_RETURN_IF_ERROR(CheckAudienceHasToken(service, name, patch));
    // An empty --service-account removes a token of either kind.
    if (settings_.ValueOf("service-account") == "") patch.mask += ",httpTarget.oauthToken";
    for (const std::string& path : patch.merged_maps) {
      SLUICE_RETURN_IF_ERROR(KeepOtherEntries(service, name, path, &patch));
    }
    // A job has one target and one kind of token, and only a request has a deadline.
    const RemovedSettings removed(
        service, name, patch,
        {"httpTarget", "appEngineHttpTarget", "pubsubTarget", "attemptDeadline"});
    SLUICE_ASSIGN_OR_RETURN(const Json job,
                            service.Patch(name, "updateMask=" + patch.mask, patch.resource));
    PrintChange(job, "updated", is_json_);
    removed.Warn(job);
  }
  // The caller may lack the permission to explain the job, so an error is ignored.
  if (const auto explained = CallAdmin<responses::Job>(ExplainRequest(server_, name, ""));
      explained.ok()) {
    for (const responses::Reason& each : explained->warnings) PrintError("warning: {}", each.text);
  }
  return {};
}

Status JobCommands::List() const {
  constexpr std::string_view kRow = "{:<10} {:<26} {:<20} {}  {}";
  requests::ListJobs request{.project = names_.Project(), .failing = only_failing_};
  for (std::uint64_t left = limit_; left > 0;) {
    SLUICE_ASSIGN_OR_RETURN(const auto page,
                            PostAdmin<responses::JobPage>(server_, "jobs:list", request));
    if (!is_json_ && left == limit_) PrintLine(kRow, "STATUS", "NEXT RUN", "SCHEDULE", "NAME", "");
    for (auto job = page.jobs.begin(); job != page.jobs.end() && left > 0; ++job, --left) {
      if (is_json_) {
        PrintJson(*job);
      } else {
        PrintLine(kRow, job->status, job->next_runs.empty() ? "-" : job->next_runs.front(),
                  job->schedule, job->name, job->description);
      }
    }
    if (const auto& missing = OrEmpty(page.unavailable_shards); !missing.empty())
      return Unavailable("the list is incomplete: {}", missing.front().reason);
    if (left == limit_ && !only_failing_) PrintEmptyListHint(server_, names_.Project(), "jobs");
    if (!page.next_page_token) break;
    request.page_token = *page.next_page_token;
  }
  return {};
}

}  // namespace

void AddJobCommands(Registry& registry) { registry.Make<JobCommands>()->AddTo(registry); }

}  // namespace sluice::cli
