// SPDX-License-Identifier: Apache-2.0

// `sluice tasks erase` and `sluice topics messages erase`: remove tasks or messages from
// everywhere, including the disk.

#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "admin/bulk/batch.h"
#include "admin/tasks/search_text.h"
#include "base/counted.h"
#include "base/message_names.h"
#include "base/names.h"
#include "base/text.h"
#include "cli/common/confirmation.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/input_lines.h"
#include "cli/common/output.h"
#include "cli/common/short_names.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/commands.h"
#include "cli/remote/dead_message_store.h"
#include "cli/remote/erasure_watch.h"
#include "responses/tasks.h"

namespace sluice::cli {
namespace {

/// A line of a search's output can contain a whole task or message.
constexpr std::size_t kErasureLineBytesMax = std::size_t{256} << 20;

template <typename Request>
using ProgressRequest =
    std::conditional_t<std::is_same_v<Request, requests::EraseTask>,
                       requests::GetTaskErasureProgress, requests::GetMessageErasureProgress>;

/// The ids to erase, by the full name of their queue or topic. One without ids gets a call too,
/// which starts the sweep.
using IdsToErase = std::map<std::string, std::set<std::string>>;

/// Replaces the argument "-" by the lines of standard input. Of a line with a JSON object, it takes
/// the first of the `members` that exists. A member of a nested object is written as "outer/inner".
StatusOr<std::vector<std::string>> WithInputIds(const std::vector<std::string>& arguments,
                                                const std::vector<std::string>& members) {
  std::vector<std::string> texts = arguments;
  if (std::erase(texts, "-") == 0) return texts;
  std::size_t number = 0;
  const auto take = [&](std::string_view line) -> Status {
    const absl::string_view text = absl::StripAsciiWhitespace({line.data(), line.size()});
    if (!line.starts_with('{')) {
      // Without --json, a search prints indented parts of bodies. The audit log would keep them.
      if (line.starts_with("  ") && text.find(' ') != text.npos) {
        return InvalidArgument(
            "line {} of standard input is not an ID; if it comes from a search, add --json to the "
            "search",
            number);
      }
      texts.emplace_back(text);
      return {};
    }
    const auto json = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
    for (const std::string& member : members) {
      const nlohmann::json::json_pointer path("/" + member);
      if (!json.contains(path) || !json.at(path).is_string()) continue;
      texts.push_back(json.at(path).get<std::string>());
      return {};
    }
    return InvalidArgument("line {} of standard input is not a JSON object with the member {}",
                           number, members.front());
  };
  SLUICE_RETURN_IF_ERROR(ReadInputLines({.line_bytes_max = kErasureLineBytesMax,
                                         .take = take,
                                         .flush = [] { return Status(); },
                                         .line_number = &number}));
  return texts;
}

/// Returns as many ids from `first` on as fit into one call.
std::vector<std::string> NextErasureBatch(std::set<std::string>::const_iterator first,
                                          std::set<std::string>::const_iterator end,
                                          std::size_t count_max) {
  std::vector<std::string> batch;
  for (std::size_t bytes = 0;
       first != end && batch.size() < count_max && bytes < admin::kErasedIdBytesMax; ++first) {
    batch.push_back(*first);
    bytes += BodyOf(nlohmann::json(*first)).size();
  }
  return batch;
}

void AddErased(const responses::TaskErased& part, responses::TaskErased* sum) {
  sum->erased_tasks += part.erased_tasks;
  sum->erased_dead_letters += part.erased_dead_letters;
  sum->erased_history += part.erased_history;
}

void AddErased(const responses::MessageErased& part, responses::MessageErased* sum) {
  sum->erased_messages += part.erased_messages;
  sum->leased += part.leased;
  for (const std::string& name : responses::OrEmpty(part.differing)) {
    if (!sum->differing) sum->differing.emplace();
    sum->differing->push_back(name);
  }
}

std::string ErasedText(const responses::TaskErased& erased) {
  return fmt::format("{}, {} and {} of the history", Counted(erased.erased_tasks, "task"),
                     Counted(erased.erased_dead_letters, "dead letter"),
                     Counted(erased.erased_history, "record"));
}

std::string ErasedText(const responses::MessageErased& erased) {
  return Counted(erased.erased_messages, "message") + ", including copies";
}

const char* NotFoundText(const responses::TaskErased& /*erased*/) {
  return "it is finished, already erased or misspelt";
}

const char* NotFoundText(const responses::MessageErased& /*erased*/) {
  return "it is finished, already erased, misspelt or in another topic (for a dead letter, name "
         "the dead letter topic)";
}

class EraseCommands {
 public:
  void AddToTasks(Registry& tasks);
  void AddToTopics(Registry& topics);

 private:
  void AddFlags(CLI::App* command);
  [[nodiscard]] CommandResult EraseTasks() const;
  [[nodiscard]] CommandResult EraseMessages() const;
  Status AddTask(const std::string& text, IdsToErase* ids) const;
  /// Asks the user, makes the calls, and reports their results. `noun` is "task" or "message".
  template <typename Response, typename Request>
  CommandResult Erase(const IdsToErase& ids, const char* method, const char* noun) const;
  template <typename Response, typename Request>
  StatusOr<Response> EraseFrom(const std::string& resource, const std::set<std::string>& ids,
                               const char* method) const;

  std::string server_;
  ShortNames names_;
  std::string resource_;
  std::vector<std::string> arguments_;
  bool is_confirmed_ = false;
  bool is_json_ = false;
};

void EraseCommands::AddToTasks(Registry& tasks) {
  CLI::App* const command =
      tasks.Add("erase", "Erase tasks with their copies and history. This cannot be undone.", this,
                &EraseCommands::EraseTasks);
  command
      ->add_option("TASK", arguments_,
                   "QUEUE/ID or a full name. Use - to read these, or the output of a search with "
                   "--json, from standard input")
      ->required();
  command->add_option("--queue", resource_, "The queue of the tasks, so that each ID is enough");
  names_.AddLocationOptions(command);
  AddFlags(command);
}

void EraseCommands::AddToTopics(Registry& topics) {
  CLI::App* const command =
      topics.AddGroup("messages", "Erase single messages of a topic.")
          .Add("erase", "Erase messages with their copies. This cannot be undone.", this,
               &EraseCommands::EraseMessages);
  command->add_option("TOPIC", resource_, "The topic's ID or full name")->required();
  command
      ->add_option("ID", arguments_,
                   "ID of a message in this topic. Use - to read IDs, or the output of a search "
                   "with --json, from standard input")
      ->required();
  names_.AddProjectOption(command);
  AddFlags(command);
}

void EraseCommands::AddFlags(CLI::App* command) {
  command->add_flag("--yes", is_confirmed_, "Do not ask for confirmation");
  AddJsonFlag(command, &is_json_);
  AddServerOption(command, &server_);
}

CommandResult EraseCommands::EraseTasks() const {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> texts, WithInputIds(arguments_, {"name"}));
  IdsToErase ids;
  if (!resource_.empty()) {
    SLUICE_RETURN_IF_ERROR(QueueName::Parse(names_.Queue(resource_)).status());
    ids.try_emplace(names_.Queue(resource_));
  }
  for (const std::string& text : texts) SLUICE_RETURN_IF_ERROR(AddTask(text, &ids));
  if (ids.empty()) {
    PrintError(
        "standard input names no task and no queue, so nothing was erased; add --queue to start "
        "the sweep that removes finished work from the disk");
    return ExitCode::kOk;
  }
  return Erase<responses::TaskErased, requests::EraseTask>(ids, "tasks:erase", "task");
}

Status EraseCommands::AddTask(const std::string& text, IdsToErase* ids) const {
  // The id that a sink was given may be any text, so the whole need not be a valid name.
  constexpr std::string_view kInfix = "/tasks/";
  const bool is_id = !resource_.empty() && !TaskName::Parse(text).ok();
  const std::string name =
      is_id ? fmt::format("{}{}{}", names_.Queue(resource_), kInfix, text) : names_.Task(text);
  // A project, a location or a queue may be called "tasks" too, so count the slashes.
  std::size_t end = 0;
  for (int slashes = 0; slashes < 6 && end != std::string::npos; ++slashes)
    end = name.find('/', end + 1);
  if (end == std::string::npos || !name.substr(end).starts_with(kInfix))
    return InvalidArgument("\"{}\" is not a task name; use QUEUE/ID or a full name", text);
  const std::string queue = name.substr(0, end);
  const std::string id = name.substr(end + kInfix.size());
  SLUICE_RETURN_IF_ERROR(QueueName::Parse(queue).status());
  if (!resource_.empty() && queue != names_.Queue(resource_))
    return InvalidArgument("the task {} is not in the queue {}", text, names_.Queue(resource_));
  if (id.empty() || id.size() > admin::kSearchTextBytesMax || !IsUtf8(id)) {
    return InvalidArgument("the ID in \"{}\" must be 1 to {} bytes of UTF-8", text,
                           admin::kSearchTextBytesMax);
  }
  (*ids)[queue].insert(id);
  return {};
}

CommandResult EraseCommands::EraseMessages() const {
  const std::string topic = names_.Topic(resource_);
  SLUICE_RETURN_IF_ERROR(TopicName::Parse(topic).status());
  // As printed by the admin commands, by `publish` and by `pull`.
  const std::vector<std::string> members{"message_id", "messageId", "message/messageId"};
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> texts, WithInputIds(arguments_, members));
  IdsToErase ids{{topic, {}}};
  for (const std::string& text : texts) {
    if (const std::string error = CheckMessageId(text); !error.empty())
      return InvalidArgument("{}", error);
    ids[topic].insert(text);
  }
  return Erase<responses::MessageErased, requests::EraseMessage>(ids, "messages:erase", "message");
}

template <typename Response, typename Request>
CommandResult EraseCommands::Erase(const IdsToErase& ids, const char* method,
                                   const char* noun) const {
  std::vector<std::string> parts;
  for (const auto& [resource, each] : ids) {
    parts.push_back(each.size() == 1
                        ? fmt::format("{} {} of {}", noun, *each.begin(), resource)
                        : fmt::format("{} of {}", Counted(each.size(), noun), resource));
  }
  const std::string action = fmt::format("erase {}", fmt::join(parts, " and "));
  if (!is_confirmed_) SLUICE_RETURN_IF_ERROR(AskToConfirm(action, /*may_ask=*/!is_json_));
  std::optional<std::string> sweep_time;
  for (const auto& [resource, each] : ids) {
    SLUICE_ASSIGN_OR_RETURN(const Response erased,
                            (EraseFrom<Response, Request>(resource, each, method)));
    if (is_json_) {
      PrintJson(erased);
    } else {
      PrintLine("{}: erased {}", resource, ErasedText(erased));
    }
    FlushOutput();
    for (const std::string& id : responses::OrEmpty(erased.not_found)) {
      PrintError("not found: {} {} of {}; {}", noun, id, resource, NotFoundText(erased));
    }
    if constexpr (requires { erased.leased; }) {
      if (erased.leased > 0)
        PrintError("warning: a subscriber held a message, and its handler may still be running");
      for (const std::string& name : responses::OrEmpty(erased.differing)) {
        PrintError(
            "warning: kept {}, which is linked to an erased message but has other content; if it "
            "must go too, erase it by its own ID",
            name);
      }
    }
    if constexpr (requires { erased.note; }) {
      if (erased.note) PrintError("{}", *erased.note);
    }
    sweep_time = std::max(sweep_time, erased.sweep_time);
  }
  if (sweep_time) {
    PrintError(
        "the sweep that removes the erased bytes from the disk is due at {}; a backup that begins "
        "before it ends may still contain them",
        *sweep_time);
  }
  return ExitCode::kOk;
}

template <typename Response, typename Request>
StatusOr<Response> EraseCommands::EraseFrom(const std::string& resource,
                                            const std::set<std::string>& ids,
                                            const char* method) const {
  std::optional<Response> sum;
  ErasureWatch watch({.server = server_,
                      .path = fmt::format("/admin/v1/{}-progress", method),
                      .json_body = BodyOf(ProgressRequest<Request>{resource})},
                     ids.size());
  std::size_t count_max = admin::kErasedIdsMax;
  for (auto next = ids.begin(); next != ids.end() || !sum;) {
    const std::vector<std::string> batch = NextErasureBatch(next, ids.end(), count_max);
    // The last release accepts only the field for one id.
    const Request request = batch.size() == 1 ? Request{resource, batch.front(), {}}
                                              : Request{resource, std::nullopt, batch};
    StatusOr<Response> response =
        PostAdmin<Response>(server_, method, request, /*has_timeout=*/false);
    // A proxy may refuse a large call, and so does a node that has not been upgraded yet.
    // That node cannot find the resource in it, and so denies it to a role for one project.
    if (batch.size() > admin::kBatchIdsMax &&
        (IsTooLargeForProxy(response.status()) || absl::IsInvalidArgument(response.status()) ||
         absl::IsPermissionDenied(response.status()))) {
      count_max = std::max(admin::kBatchIdsMax, batch.size() / 2);
      continue;
    }
    // Failing here would stop a script before its other erasures, during a rolling upgrade.
    if (ids.empty() && absl::IsInvalidArgument(response.status())) {
      PrintError("warning: the server is too old to start a sweep without IDs; erase an unused ID");
      return Response();
    }
    SLUICE_ASSIGN_OR_RETURN(Response part, std::move(response));
    std::advance(next, batch.size());
    watch.CountDone(batch.size());
    if (sum) {
      AddErased(*sum, &part);
      std::vector<std::string> not_found = responses::OrEmpty(sum->not_found);
      for (const std::string& id : responses::OrEmpty(part.not_found)) not_found.push_back(id);
      part.not_found = std::move(not_found);
    }
    sum = std::move(part);
  }
  return *std::move(sum);
}

}  // namespace

void AddEraseTaskCommand(Registry& tasks) { tasks.Make<EraseCommands>()->AddToTasks(tasks); }
void AddEraseMessageCommand(Registry& topics) { topics.Make<EraseCommands>()->AddToTopics(topics); }

}  // namespace sluice::cli
