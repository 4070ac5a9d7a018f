// SPDX-License-Identifier: Apache-2.0
#include "cli/dead_letters.h"

#include <nlohmann/json.hpp>

#include "cli/admin_client.h"
#include "cli/resources.h"
#include "cli/terminal.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

StatusOr<Json> CallDeadLetters(const std::string& server, const std::string& verb,
                               const Json& body) {
  AdminRequest request;
  request.server = server;
  request.path = "/admin/v1/dead-letters:" + verb;
  request.json_body = BodyOf(body);
  request.has_timeout = false;  // a hundred thousand dead letters take seconds
  return CallAdmin(request);
}

Json ToJson(const std::string& queue, const DeadLetterCommands::Selection& selection) {
  Json body = {{"queue", queue}};
  if (!selection.ids.empty()) body["ids"] = selection.ids;
  if (!selection.ended_from.empty()) body["ended_from"] = selection.ended_from;
  if (!selection.ended_before.empty()) body["ended_before"] = selection.ended_before;
  if (selection.last_status >= 0) body["last_status"] = selection.last_status;
  return body;
}

std::string LastStatus(const Json& letter) {
  const Json attempts = letter.value("attempts", Json::array());
  if (attempts.empty()) return "-";
  const Json& last = attempts.back();
  return last.contains("http_status") ? std::to_string(last.value("http_status", 0))
                                      : "no response";
}

void PrintLetter(const Json& letter) {
  PrintLine("{}", letter.value("name", ""));
  PrintLine("  id {}, created {}, ended {}", letter.value("id", ""),
            letter.value("create_time", ""), letter.value("end_time", ""));
  PrintLine("  {} {}", letter.value("method", ""), letter.value("url", ""));
  const Json headers = letter.value("headers", Json::object());
  for (const auto& [name, value] : headers.items()) {
    PrintLine("  {}: {}", name, value.get<std::string>());
  }
  PrintLine("  body (base64): {}", letter.value("body", ""));
  PrintLine("  {} attempts", letter.value("dispatch_count", 0));
  for (const Json& attempt : letter.value("attempts", Json::array())) {
    const std::string status = attempt.contains("http_status")
                                   ? fmt::format("HTTP {}", attempt.value("http_status", 0))
                                   : fmt::format("no response, code {}", attempt.value("code", 0));
    PrintLine("  {}  {:<22} {:.3f} s", attempt.value("dispatch_time", ""), status,
              attempt.value("latency_seconds", 0.0));
  }
  if (letter.contains("last_message"))
    PrintLine("  last error: {}", letter.value("last_message", ""));
}

}  // namespace

void DeadLetterCommands::AddSelection(CLI::App* command) {
  command->add_option("ID,--id", selection_.ids, "Only these IDs, as printed by list");
  command->add_option("--ended-from", selection_.ended_from,
                      "Only tasks that ended at or after this time");
  command->add_option("--ended-before", selection_.ended_before,
                      "Only tasks that ended before this time");
  command->add_option("--last-status", selection_.last_status,
                      "Only tasks with this last HTTP status; 0: no response");
}

void DeadLetterCommands::AddTo(CLI::App* tasks) {
  command_ = tasks->add_subcommand("dead-letters", "Manage tasks whose retries are exhausted.");
  command_->require_subcommand(1);
  list_ = command_->add_subcommand("list", "List dead letters, oldest first.");
  show_ = command_->add_subcommand("show", "Show a dead letter with its request and attempts.");
  redrive_ =
      command_->add_subcommand("redrive", "Return dead letters to their queue as new tasks.");
  delete_ = command_->add_subcommand("delete", "Delete dead letters. This cannot be undone.");
  for (CLI::App* command : {list_, show_, redrive_, delete_}) {
    command->add_option("QUEUE", queue_, "Q or projects/P/locations/L/queues/Q")->required();
    command->add_flag("--json", is_json_, "Print JSON");
    names_.AddLocationOptions(command);
    AddServerOption(command, &server_);
  }
  show_->add_option("ID", shown_id_, "The ID, as printed by list")->required();
  AddLimitOption(list_, &limit_);
  for (CLI::App* command : {list_, redrive_, delete_}) AddSelection(command);
  for (CLI::App* command : {redrive_, delete_}) {
    command->add_flag("--all", selection_.is_all, "All dead letters of the queue");
  }
}

CommandResult DeadLetterCommands::Run() const {
  if (*list_) return List();
  if (*show_) return Show();
  return Change(*redrive_ ? "redrive" : "delete");
}

CommandResult DeadLetterCommands::List() const {
  Json body = ToJson(Queue(), selection_);
  for (std::uint64_t left = limit_; left > 0;) {
    if (left < kPageMax) body["page_size"] = left;
    SLUICE_ASSIGN_OR_RETURN(const Json response, CallDeadLetters(server_, "list", body));
    if (!is_json_ && !body.contains("page_token")) {
      PrintLine("{:<12} {:<28} {:>8} {:<11} {}", "ID", "ENDED", "ATTEMPTS", "LAST", "NAME");
    }
    for (const Json& letter : response.value("dead_letters", Json::array())) {
      --left;
      if (is_json_) {
        PrintJson(letter);
        continue;
      }
      PrintLine("{:<12} {:<28} {:>8} {:<11} {}", letter.value("id", ""),
                letter.value("end_time", ""), letter.value("dispatch_count", 0), LastStatus(letter),
                letter.value("name", ""));
    }
    if (!response.contains("next_page_token")) break;
    body["page_token"] = response["next_page_token"];
  }
  return ExitCode::kOk;
}

CommandResult DeadLetterCommands::Show() const {
  SLUICE_ASSIGN_OR_RETURN(
      const Json response,
      CallDeadLetters(server_, "list",
                      {{"queue", Queue()}, {"ids", {shown_id_}}, {"view", "FULL"}}));
  const Json letters = response.value("dead_letters", Json::array());
  if (letters.empty()) return NotFound("queue {} has no dead letter {}", Queue(), shown_id_);
  is_json_ ? PrintJson(letters[0]) : PrintLetter(letters[0]);
  return ExitCode::kOk;
}

CommandResult DeadLetterCommands::Change(const std::string& verb) const {
  Json body = ToJson(Queue(), selection_);
  if (selection_.is_all) body["all"] = true;
  SLUICE_ASSIGN_OR_RETURN(const Json response, CallDeadLetters(server_, verb, body));
  if (is_json_) {
    PrintJson(response);
  } else if (verb == "redrive") {
    PrintLine("{} redriven", response.value("redriven", 0));
    for (const Json& id : response.value("name_taken", Json::array())) {
      PrintLine("{} not redriven: its task name is in use", id.get<std::string>());
    }
  } else {
    PrintLine("{} deleted", response.value("deleted", 0));
  }
  bool is_complete = true;
  for (const Json& id : response.value("not_found", Json::array())) {
    PrintError("queue {} has no dead letter {}", Queue(), id.get<std::string>());
    is_complete = false;
  }
  return is_complete ? ExitCode::kOk : ExitCode::kFailure;
}

}  // namespace sluice::cli
