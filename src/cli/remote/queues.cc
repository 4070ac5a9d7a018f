// SPDX-License-Identifier: Apache-2.0

// `sluice queues`: creates, lists, shows, updates, pauses, resumes, purges and deletes queues
// through the public API of a running server.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/overview/overview.h"
#include "base/counted.h"
#include "base/names.h"
#include "base/sluice_headers.h"
#include "base/text.h"
#include "cli/common/display.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/short_names.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/commands.h"
#include "cli/remote/lost_settings.h"
#include "cli/remote/public_api.h"
#include "cli/remote/queue_keys.h"
#include "cli/remote/queue_option_flags.h"
#include "cli/remote/queue_progress.h"
#include "cli/remote/setting_flags.h"
#include "core/tasks/flows/queue_options.h"
#include "responses/overview.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

// All fields, including statistics, which are returned only with a read mask.
constexpr std::string_view kWithStats = "readMask=*";

constexpr std::string_view kQueueRow = "{:<8} {:>9} {:>9} {:>12}  {:<9}  {}";

constexpr SettingFlag kQueueFlags[] = {
    {"max-dispatches-per-second", "rateLimits.maxDispatchesPerSecond", SettingFlag::Kind::kRate,
     "Rate limit of the queue: a number per second, or a rate such as 260/m",
     SettingFlag::kNotZero},
    {"max-burst-size", "rateLimits.maxBurstSize", SettingFlag::Kind::kInteger,
     "Number of attempts that can start at once after the queue has been idle",
     SettingFlag::kNotZero},
    {"max-concurrent-dispatches", "rateLimits.maxConcurrentDispatches", SettingFlag::Kind::kInteger,
     "Maximum number of requests in flight", SettingFlag::kNotZero},
    {"max-attempts", "retryConfig.maxAttempts", SettingFlag::Kind::kInteger,
     "Attempts before a task becomes a dead letter; -1: unlimited", SettingFlag::kNotZero},
    {"max-retry-duration", "retryConfig.maxRetryDuration", SettingFlag::Kind::kWholeDuration,
     "Keep retrying until this long after the first attempt, even beyond --max-attempts. With 0s, "
     "--max-attempts alone decides"},
    {"min-backoff", "retryConfig.minBackoff", SettingFlag::Kind::kDuration,
     "Backoff before the first retry", SettingFlag::kNotZero},
    {"max-backoff", "retryConfig.maxBackoff", SettingFlag::Kind::kDuration, "Maximum backoff",
     SettingFlag::kNotZero},
    {"max-doublings", "retryConfig.maxDoublings", SettingFlag::Kind::kInteger,
     "How many times the backoff doubles before it grows linearly", SettingFlag::kNotZero},
    {"task-ttl", "taskTtl", SettingFlag::Kind::kDuration,
     "How long a task may wait before it expires", SettingFlag::kNotZero},
    {"tombstone-ttl", "tombstoneTtl", SettingFlag::Kind::kDuration,
     "How long a finished task's name stays reserved to prevent duplicates", SettingFlag::kNotZero},
    {"log-sampling-ratio", "stackdriverLoggingConfig.samplingRatio", SettingFlag::Kind::kNumber,
     "Fraction of attempts to log, from 0 to 1"},
    {"flow-control", kFlowControlHeader.data(), SettingFlag::Kind::kHeader,
     "Replace all per-key limits at once, such as \"rate=5/s concurrency=2\" or \"ordered\". Also "
     "accepts on, off or default"},
    {"options", kQueueOptionsHeader.data(), SettingFlag::Kind::kHeader,
     "Replace all of Sluice's queue options at once, such as \"deadline=30s history=full\". Use "
     "default to reset them"},
};

double NumberAt(const Json& queue, const char* pointer) {
  const Json::json_pointer place(pointer);
  return queue.contains(place) && queue.at(place).is_number() ? queue.at(place).get<double>() : 0;
}

/// The status of queues, which the public API lacks. Reads only as much of the overview as needed.
class QueueStatuses {
 public:
  QueueStatuses(std::string server, const std::string& project)
      : server_(std::move(server)),
        request_{.project = project, .page_size = admin::kOverviewPageMax} {}

  /// `-` if it is unknown, as for a caller who may list queues but not read the overview.
  std::string Of(const std::string& queue) {
    while (has_more_ && !statuses_.contains(queue)) {
      const auto page = PostAdmin<responses::QueueOverview>(server_, "overview", request_)
                            .value_or(responses::QueueOverview());
      for (const responses::Queue& row : page.queues) statuses_[row.name] = row.status;
      has_more_ = page.next_page_token.has_value();
      request_.page_token = page.next_page_token;
    }
    const auto found = statuses_.find(queue);
    return found == statuses_.end() ? "-" : found->second;
  }

 private:
  const std::string server_;
  requests::GetOverview request_;
  std::map<std::string, std::string> statuses_;
  bool has_more_ = true;
};

void PrintQueueRow(const Json& queue) {
  PrintLine(kQueueRow, ValueText(queue, "/state", "-"), ValueText(queue, "/stats/tasksCount", "0"),
            ValueText(queue, "/stats/concurrentDispatchesCount", "0"),
            RateText(NumberAt(queue, "/stats/effectiveExecutionRate"),
                     NumberAt(queue, "/rateLimits/maxDispatchesPerSecond")),
            queue.value("status", "-"), ValueText(queue, "/name", "-"));
}

/// Adds nothing for a caller who may read the queue, but not its explanation.
Json WithProgress(const std::string& server, const std::string& name, Json queue) {
  const auto explained =
      CallAdmin<responses::Queue>({server, "/admin/v1/explain/" + name, std::nullopt});
  if (!explained.ok()) return queue;
  const QueueProgress progress = ReadQueueProgress(server, *explained);
  Json& fields = queue["tasks"];
  if (progress.done) fields["done"] = *progress.done;
  fields["failed"] = progress.failed;
  fields["waiting"] = progress.waiting;
  if (progress.time_left) fields["timeLeft"] = *progress.time_left;
  return queue;
}

/// `parent` itself if it is a location, or all locations of a project.
StatusOr<std::vector<std::string>> Locations(const PublicApi& service, const std::string& parent) {
  if (LocationName::Parse(parent).ok()) return std::vector<std::string>{parent};
  if (!LocationName::Parse(parent + "/locations/l").ok()) {
    return InvalidArgument(
        "\"{}\" is neither a location (projects/PROJECT/locations/LOCATION) nor a project "
        "(projects/PROJECT)",
        parent);
  }
  std::vector<std::string> locations;
  std::uint64_t left = kUnlimited;
  SLUICE_RETURN_IF_ERROR(service.List(parent, "locations", "", &left, [&](const Json& location) {
    locations.push_back(location.value("name", ""));
  }));
  return locations;
}

void WarnOfTopics(const std::string& server, const Json& queue) {
  const StatusOr<QueueName> name = QueueName::Parse(queue.value("name", ""));
  if (!name.ok()) return;
  std::vector<core::Header> overrides;
  for (const Json& each :
       queue.value(Json::json_pointer("/httpTarget/headerOverrides"), Json::array())) {
    const Json header = each.value("header", Json::object());
    overrides.push_back({header.value("key", ""), header.value("value", "")});
  }
  const core::QueueTopics topics = core::TopicsIn(name->location.project, overrides);
  if (!topics.events.empty() &&
      absl::IsNotFound(PublicApi(server, PublicApi::kPubsub).Get(topics.events, "").status())) {
    PrintError("warning: the topic {} does not exist; events are dropped until it does",
               topics.events);
  }
  if (topics.results.empty()) return;
  AdminRequest request{server, "/admin/v1/explain/", std::nullopt};
  AppendPercentEncoded(name->ToString(), "-_.~/", &request.path);
  const responses::Queue explained =
      CallAdmin<responses::Queue>(request).value_or(responses::Queue());
  for (const auto* reasons : {&explained.waits, &explained.warnings}) {
    for (const responses::Reason& each : *reasons) {
      if (each.reason == "RESULTS") PrintError("warning: {}", each.text);
    }
  }
}

StatusOr<Json> CreateWithEdit(const PublicApi& service, const std::string& name,
                              const QueueEdit& edit) {
  Json queue = edit.For(Json::object()).resource;
  queue["name"] = name;
  return service.Create(name.substr(0, name.rfind('/')), queue);
}

class QueueCommands {
 public:
  void AddTo(Registry& registry);

 private:
  using Verb = CommandResult (QueueCommands::*)(const std::vector<std::string>& queues) const;

  /// Adds a verb that acts on the queues that the user names. `key_command` does the same for one
  /// key, and is suggested if an argument turns out to be a key.
  CLI::App* AddVerb(Registry& group, const char* name, const char* help, Verb verb,
                    const char* key_command = nullptr);

  CommandResult Create(const std::vector<std::string>& queues) const;
  CommandResult List() const;
  CommandResult Show(const std::vector<std::string>& queues) const;
  CommandResult Update(const std::vector<std::string>& queues) const;
  CommandResult Pause(const std::vector<std::string>& queues) const {
    return ChangeState(queues, "pause");
  }
  CommandResult Resume(const std::vector<std::string>& queues) const {
    return ChangeState(queues, "resume");
  }
  CommandResult Purge(const std::vector<std::string>& queues) const;
  CommandResult Delete(const std::vector<std::string>& queues) const;
  CommandResult Keys(const std::vector<std::string>& queues) const;

  /// Fails if a later argument is not a queue but a key of the first one, as in `queues purge hooks
  /// acme`. The user then means one key, whereas the command would act on all of them.
  Status RefuseKeyArguments(const std::vector<std::string>& queues,
                            std::string_view key_command) const;
  CommandResult ChangeState(const std::vector<std::string>& queues, std::string_view method) const;
  CommandResult PurgeAndCancel(const std::vector<std::string>& queues) const;
  Status DeleteOne(const std::string& queue) const;

  std::string server_;
  ShortNames names_;
  std::string parent_;
  std::vector<std::string> queues_;
  std::string key_;
  bool requires_empty_ = false;
  bool cancels_attempts_ = false;
  SettingFlags settings_;
  QueueOptionFlags options_;
  std::uint64_t limit_ = kUnlimited;
  bool is_json_ = false;
};

void QueueCommands::AddTo(Registry& registry) {
  Registry& group =
      registry.AddGroup("queues", "Create, list, show, update, pause, purge and delete queues.");
  constexpr const char* kOneQueue = "The queue's ID or full name";
  const auto add_change = [&](const char* name, const char* help, Verb verb,
                              const char* key_command) {
    CLI::App* const command = OnlyReportsItsWork(AddVerb(group, name, help, verb, key_command));
    command->add_option("QUEUE", queues_, fmt::format("{}; one or more", kOneQueue))->required();
    return command;
  };
  CLI::App* const create = add_change("create", "Create queues.", &QueueCommands::Create, nullptr);
  CLI::App* const list =
      group.Add("list", "List the queues of a project or a location.", this, &QueueCommands::List);
  list->add_option("PARENT", parent_, "A project, or projects/P/locations/L [default: --project]");
  AddLimitOption(list, &limit_);
  AddVerb(group, "show", "Show all settings and statistics of a queue.", &QueueCommands::Show)
      ->add_option("QUEUE", queues_, kOneQueue)
      ->required()
      ->expected(1);
  CLI::App* const update = add_change("update", "Change the settings of queues.",
                                      &QueueCommands::Update, "`sluice keys update`");
  settings_.AddTo(create, update, kQueueFlags);
  options_.AddTo(create, update);
  add_change("pause", "Stop dispatching tasks. New tasks are still accepted.",
             &QueueCommands::Pause, "`sluice keys pause`");
  add_change("resume", "Resume dispatching tasks.", &QueueCommands::Resume, "`sluice keys resume`");
  add_change("purge", "Delete all tasks. This cannot be undone.", &QueueCommands::Purge,
             "`sluice tasks bulk delete --key` or `sluice keys erase`")
      ->add_flag("--cancel-attempts", cancels_attempts_,
                 "Also abort the requests in flight, so that new tasks need not wait for them");
  add_change("delete", "Delete queues with all their tasks. This cannot be undone.",
             &QueueCommands::Delete, "`sluice keys erase`")
      ->add_flag("--if-empty", requires_empty_,
                 "Delete a queue only if it has no tasks or dead letters");
  CLI::App* const keys = AddVerb(
      group, "keys", "Show each key's backlog and current rate, and what it is waiting for.",
      &QueueCommands::Keys);
  keys->add_option("QUEUE", queues_, kOneQueue)->required()->expected(1)->allow_extra_args(false);
  keys->add_option("KEY", key_, "A Sluice-Key or HOST:PORT [default: all keys]");
  AddLimitOption(keys, &limit_);
  for (CLI::App* command : group.commands()) {
    AddJsonFlag(command, &is_json_);
    names_.AddLocationOptions(command);
    AddServerOption(command, &server_);
  }
}

CLI::App* QueueCommands::AddVerb(Registry& group, const char* name, const char* help, Verb verb,
                                 const char* key_command) {
  return group.Add(name, help, [this, verb, key_command]() -> CommandResult {
    // Checks all names before the first call, so that a typo changes nothing.
    const std::vector<std::string> queues = names_.All(queues_, &ShortNames::Queue);
    if (key_command != nullptr) SLUICE_RETURN_IF_ERROR(RefuseKeyArguments(queues, key_command));
    for (const std::string& queue : queues) {
      SLUICE_RETURN_IF_ERROR(QueueName::Parse(queue).status());
    }
    return (this->*verb)(queues);
  });
}

Status QueueCommands::RefuseKeyArguments(const std::vector<std::string>& queues,
                                         std::string_view key_command) const {
  if (!QueueName::Parse(queues.front()).ok()) return {};  // the caller reports that
  const PublicApi service(server_);
  for (std::size_t i = 1; i < queues.size(); ++i) {
    if (QueueName::Parse(queues[i]).ok() && service.Get(queues[i], "").ok()) continue;
    SLUICE_ASSIGN_OR_RETURN(const bool is_key, HasKey(server_, queues.front(), queues_[i]));
    if (!is_key) continue;
    // The message has no whole command, which would be wrong without the user's --project.
    return InvalidArgument(
        "\"{}\" is a key of the queue {}, not a queue, so nothing was changed. For one key, use "
        "{} instead",
        queues_[i], queues_.front(), key_command);
  }
  return {};
}

CommandResult QueueCommands::Create(const std::vector<std::string>& queues) const {
  SLUICE_ASSIGN_OR_RETURN(const QueueEdit edit, options_.Edit(settings_, names_));
  const PublicApi service(server_);
  std::string note = edit.preset_note;
  return ForEachName(queues, [&](const std::string& name) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const Json created, CreateWithEdit(service, name, edit));
    PrintName(created, is_json_);
    WarnOfTopics(server_, created);
    // Once, and on standard error, because scripts read the names.
    if (!note.empty()) PrintError("{}", std::exchange(note, {}));
    return absl::OkStatus();
  });
}

CommandResult QueueCommands::Update(const std::vector<std::string>& queues) const {
  SLUICE_ASSIGN_OR_RETURN(const QueueEdit edit, options_.Edit(settings_, names_));
  const PublicApi service(server_);
  return ForEachName(queues, [&](const std::string& name) -> Status {
    // UpdateQueue would create a queue whose name is mistyped.
    SLUICE_ASSIGN_OR_RETURN(const Json before, service.Get(name, ""));
    ResourcePatch merged = edit.For(before);
    const std::optional<std::int32_t> burst = KeepChosenBurst(before, &merged);
    SLUICE_ASSIGN_OR_RETURN(const Json updated,
                            service.Patch(name, "updateMask=" + merged.mask, merged.resource));
    PrintChange(updated, "updated", is_json_);
    WarnOfTopics(server_, updated);
    if (burst) {
      PrintError("{} keeps its burst size of {}; --max-burst-size default derives it from the rate",
                 name, *burst);
    }
    for (const std::string& warning : edit.Warnings(before)) {
      PrintError("warning: {}: {}", name, warning);
    }
    return absl::OkStatus();
  });
}

CommandResult QueueCommands::List() const {
  const PublicApi service(server_);
  const std::string parent = names_.Project(parent_);
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> locations, Locations(service, parent));
  const std::size_t id_begin = parent.find('/') + 1;
  QueueStatuses statuses(server_, parent.substr(id_begin, parent.find('/', id_begin) - id_begin));
  Listing listing(is_json_,
                  fmt::format(kQueueRow, "STATE", "TASKS", "IN FLIGHT", "RATE/S", "STATUS", "NAME"),
                  &PrintQueueRow);
  const auto add = [&](Json queue) {
    const std::string status = statuses.Of(queue.value("name", ""));
    if (status != "-") queue["status"] = status;
    listing.Add(queue);
  };
  std::uint64_t left = limit_;
  for (const std::string& location : locations) {
    SLUICE_RETURN_IF_ERROR(service.List(location, "queues", kWithStats, &left, add));
  }
  SLUICE_RETURN_IF_ERROR(listing.End(absl::OkStatus()));
  if (left > 0 && left == limit_) PrintEmptyListHint(server_, parent, "queues");
  return ExitCode::kOk;
}

CommandResult QueueCommands::Show(const std::vector<std::string>& queues) const {
  SLUICE_ASSIGN_OR_RETURN(const Json found, PublicApi(server_).Get(queues.front(), kWithStats));
  PrintResource(is_json_ ? found : WithProgress(server_, queues.front(), WithOptionFields(found)),
                is_json_);
  return ExitCode::kOk;
}

CommandResult QueueCommands::PurgeAndCancel(const std::vector<std::string>& queues) const {
  return ForEachName(queues, [&](const std::string& name) -> Status {
    const requests::PurgeQueue request{.queue = name, .cancel_attempts = true};
    SLUICE_ASSIGN_OR_RETURN(const auto purged,
                            PostAdmin<responses::QueuePurged>(server_, "queues:purge", request));
    PrintChange({{"name", purged.name}, {"purgeTime", purged.purge_time}},
                fmt::format("purged at {}; its open attempts were cancelled", purged.purge_time),
                is_json_);
    return absl::OkStatus();
  });
}

Status QueueCommands::DeleteOne(const std::string& queue) const {
  responses::Queue before;
  if (requires_empty_) {
    SLUICE_RETURN_IF_ERROR(
        PostAdmin<responses::QueueDeleted>(server_, "queues:delete-empty",
                                           requests::DeleteEmptyQueue{.queue = queue})
            .status());
  } else {
    // A caller may be allowed to delete a queue, but not to see its counts.
    before = CallAdmin<responses::Queue>({server_, "/admin/v1/explain/" + queue, std::nullopt})
                 .value_or(before);
    SLUICE_RETURN_IF_ERROR(PublicApi(server_).Delete(queue));
  }
  Json result = {{"name", queue}, {"deleted", true}};
  const bool had_work = before.tasks > 0 || before.dead_letters > 0;
  if (had_work) result.update({{"tasks", before.tasks}, {"dead_letters", before.dead_letters}});
  PrintChange(result, "deleted", is_json_);
  // Scripts compare the line above, so this one goes to standard error.
  if (had_work)
    PrintError("removed {} and {} with {}", Counted(before.tasks, "task"),
               Counted(before.dead_letters, "dead letter"), queue);
  return {};
}

CommandResult QueueCommands::Delete(const std::vector<std::string>& queues) const {
  return ForEachName(queues, [this](const std::string& name) { return DeleteOne(name); });
}

CommandResult QueueCommands::Purge(const std::vector<std::string>& queues) const {
  if (cancels_attempts_) return PurgeAndCancel(queues);
  const PublicApi service(server_);
  return ForEachName(queues, [&](const std::string& name) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const Json queue, service.Call(name, "purge"));
    PrintChange(queue, "purged at " + ValueText(queue, "/purgeTime", "?"), is_json_);
    return absl::OkStatus();
  });
}

CommandResult QueueCommands::ChangeState(const std::vector<std::string>& queues,
                                         std::string_view method) const {
  const PublicApi service(server_);
  return ForEachName(queues, [&](const std::string& name) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const Json queue, service.Call(name, method));
    PrintChange(queue, ValueText(queue, "/state", "?"), is_json_);
    return absl::OkStatus();
  });
}

CommandResult QueueCommands::Keys(const std::vector<std::string>& queues) const {
  return ToCommandResult(PrintQueueKeys(server_, queues.front(), key_, limit_, is_json_));
}

}  // namespace

void AddQueueCommands(Registry& registry) { registry.Make<QueueCommands>()->AddTo(registry); }

}  // namespace sluice::cli
