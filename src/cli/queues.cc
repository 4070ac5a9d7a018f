// SPDX-License-Identifier: Apache-2.0
#include "cli/queues.h"

#include <nlohmann/json.hpp>

#include "base/names.h"
#include "cli/resources.h"
#include "cli/terminal.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

// All fields, including statistics, which are returned only with a read mask.
constexpr std::string_view kWithStats = "readMask=*";

double NumberAt(const Json& queue, const char* pointer) {
  const Json::json_pointer place(pointer);
  return queue.contains(place) && queue.at(place).is_number() ? queue.at(place).get<double>() : 0;
}

/// The configured rate, preceded by the effective one while the target is overloaded.
std::string RateText(const Json& queue) {
  const double configured = NumberAt(queue, "/rateLimits/maxDispatchesPerSecond");
  const double now = NumberAt(queue, "/stats/effectiveExecutionRate");
  return now < configured ? fmt::format("{:g} of {:g}", now, configured)
                          : fmt::format("{:g}", configured);
}

void PrintQueueRow(const Json& queue) {
  PrintLine("{:<8} {:>9} {:>9} {:>12}  {}", ValueText(queue, "/state", "-"),
            ValueText(queue, "/stats/tasksCount", "0"),
            ValueText(queue, "/stats/concurrentDispatchesCount", "0"), RateText(queue),
            ValueText(queue, "/name", "-"));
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

}  // namespace

void QueueCommands::AddTo(CLI::App* app) {
  command_ = app->add_subcommand("queues", "Create, list, show, pause, purge and delete queues.");
  command_->require_subcommand(1);
  AddCreate();
  list_ = command_->add_subcommand("list", "List the queues of a project or a location.");
  list_->add_option("PARENT", parent_, "A project, or projects/P/locations/L [default: --project]");
  AddLimitOption(list_, &limit_);
  show_ = command_->add_subcommand("show", "Show all settings and statistics of a queue.");
  std::vector<CLI::App*> commands = {create_, list_, show_};
  for (const auto& [verb, help] :
       {std::pair("pause", "Stop dispatching tasks. New tasks are still accepted."),
        std::pair("resume", "Resume dispatching tasks."),
        std::pair("purge", "Delete all tasks. This cannot be undone."),
        std::pair("delete", "Delete queues with all their tasks. This cannot be undone.")}) {
    commands.push_back(command_->add_subcommand(verb, help));
    commands.back()
        ->add_option("QUEUE", queues_, "Q or projects/P/locations/L/queues/Q; one or more")
        ->required();
  }
  show_->add_option("QUEUE", queues_, "Q or projects/P/locations/L/queues/Q")
      ->required()
      ->expected(1);
  for (CLI::App* command : commands) {
    command->add_flag("--json", is_json_, "Print JSON, one object per line");
    names_.AddLocationOptions(command);
    AddServerOption(command, &server_);
  }
}

void QueueCommands::AddCreate() {
  create_ = command_->add_subcommand("create", "Create queues.");
  create_->add_option("QUEUE", queues_, "Q or projects/P/locations/L/queues/Q; one or more")
      ->required();
  create_->add_option("--max-dispatches-per-second", rate_, "Rate limit of the queue");
  create_->add_option("--max-concurrent-dispatches", concurrency_,
                      "Maximum number of requests in flight");
  create_->add_option("--max-attempts", attempts_max_,
                      "Attempts before a task becomes a dead letter; -1: unlimited");
}

CommandResult QueueCommands::Run() const {
  if (*list_) return List();
  // Checks all names before the first call, so that a typo changes nothing.
  const std::vector<std::string> queues = names_.All(queues_, &ShortNames::Queue);
  for (const std::string& queue : queues) {
    SLUICE_RETURN_IF_ERROR(QueueName::Parse(queue).status());
  }
  if (*create_) return Create(queues);
  return *show_ ? Show(queues.front())
                : Change(queues, command_->get_subcommands().front()->get_name());
}

CommandResult QueueCommands::Create(const std::vector<std::string>& queues) const {
  Json queue = Json::object();
  if (rate_) queue["rateLimits"]["maxDispatchesPerSecond"] = *rate_;
  if (concurrency_) queue["rateLimits"]["maxConcurrentDispatches"] = *concurrency_;
  if (attempts_max_) queue["retryConfig"]["maxAttempts"] = *attempts_max_;
  const PublicApi service(server_);
  return ForEachName(queues, [&](const std::string& name) -> Status {
    queue["name"] = name;
    const std::string collection = name.substr(0, name.rfind('/'));
    SLUICE_ASSIGN_OR_RETURN(const Json created, service.Create(collection, queue));
    PrintName(created, is_json_);
    return absl::OkStatus();
  });
}

CommandResult QueueCommands::List() const {
  const PublicApi service(server_);
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> locations,
                          Locations(service, names_.Project(parent_)));
  if (!is_json_) {
    PrintLine("{:<8} {:>9} {:>9} {:>12}  {}", "STATE", "TASKS", "IN FLIGHT", "RATE/S", "NAME");
  }
  std::uint64_t left = limit_;
  for (const std::string& location : locations) {
    Status status = service.List(location, "queues", kWithStats, &left, [this](const Json& queue) {
      if (is_json_) PrintJson(queue);
      if (!is_json_) PrintQueueRow(queue);
    });
    if (!status.ok()) return status;
  }
  return ExitCode::kOk;
}

CommandResult QueueCommands::Show(const std::string& queue) const {
  SLUICE_ASSIGN_OR_RETURN(const Json found, PublicApi(server_).Get(queue, kWithStats));
  PrintResource(found, is_json_);
  return ExitCode::kOk;
}

CommandResult QueueCommands::Change(const std::vector<std::string>& queues,
                                    std::string_view verb) const {
  const PublicApi service(server_);
  if (verb == "delete") return DeleteNamed(service, queues, is_json_);
  return ForEachName(queues, [&](const std::string& name) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const Json queue, service.Call(name, verb));
    const std::string now = verb == "purge" ? "purged at " + ValueText(queue, "/purgeTime", "?")
                                            : ValueText(queue, "/state", "?");
    if (is_json_) PrintJson(queue);
    if (!is_json_) PrintLine("{}: {}", name, now);
    return absl::OkStatus();
  });
}

}  // namespace sluice::cli
