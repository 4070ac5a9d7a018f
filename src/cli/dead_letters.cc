// SPDX-License-Identifier: Apache-2.0
#include "cli/dead_letters.h"

#include <nlohmann/json.hpp>

#include "cli/admin_client.h"
#include "cli/resources.h"
#include "cli/terminal.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

StatusOr<Json> Ask(const std::string& server, const std::string& verb, const Json& body) {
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
  return last.contains("http_status") ? std::to_string(last.value("http_status", 0)) : "no answer";
}

void PrintLetter(const Json& letter) {
  PrintLine("{}", letter.value("name", ""));
  PrintLine("  id {}, created {}, gave up {}", letter.value("id", ""),
            letter.value("create_time", ""), letter.value("end_time", ""));
  PrintLine("  {} {}", letter.value("method", ""), letter.value("url", ""));
  const Json headers = letter.value("headers", Json::object());
  for (const auto& [name, value] : headers.items()) {
    PrintLine("  {}: {}", name, value.get<std::string>());
  }
  PrintLine("  body (base64): {}", letter.value("body", ""));
  PrintLine("  {} attempts sent, {} answered", letter.value("dispatch_count", 0),
            letter.value("response_count", 0));
  for (const Json& attempt : letter.value("attempts", Json::array())) {
    const std::string status = attempt.contains("http_status")
                                   ? fmt::format("HTTP {}", attempt.value("http_status", 0))
                                   : fmt::format("no answer, code {}", attempt.value("code", 0));
    PrintLine("  {}  {:<20} {:.3f} s", attempt.value("dispatch_time", ""), status,
              attempt.value("latency_seconds", 0.0));
  }
  if (letter.contains("last_message")) PrintLine("  last: {}", letter.value("last_message", ""));
}

}  // namespace

void DeadLetterCommands::AddSelection(CLI::App* command) {
  command->add_option("ID,--id", selection_.ids, "These only, as list prints them");
  command->add_option("--ended-from", selection_.ended_from, "Ended at this time or later");
  command->add_option("--ended-before", selection_.ended_before, "Ended before this time");
  command->add_option("--last-status", selection_.last_status,
                      "HTTP status of the last response; 0: there was none");
}

void DeadLetterCommands::AddTo(CLI::App* tasks) {
  command_ = tasks->add_subcommand("dead-letters", "Tasks that have used up their attempts.");
  command_->require_subcommand(1);
  list_ = command_->add_subcommand("list", "List them, the oldest first.");
  show_ = command_->add_subcommand("show", "Show one with its request and all attempts.");
  redrive_ = command_->add_subcommand("redrive", "Send them again as new tasks of their queue.");
  delete_ = command_->add_subcommand("delete", "Delete them permanently.");
  for (CLI::App* command : {list_, show_, redrive_, delete_}) {
    command->add_option("QUEUE", queue_, "Q or projects/P/locations/L/queues/Q")->required();
    command->add_flag("--json", is_json_, "Print the server's JSON");
    names_.AddLocationOptions(command);
    AddServerOption(command, &server_);
  }
  show_->add_option("ID", shown_id_, "As list prints it")->required();
  AddLimitOption(list_, &limit_);
  for (CLI::App* command : {list_, redrive_, delete_}) AddSelection(command);
  for (CLI::App* command : {redrive_, delete_}) {
    command->add_flag("--all", selection_.is_all, "All of the queue");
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
    SLUICE_ASSIGN_OR_RETURN(const Json answer, Ask(server_, "list", body));
    if (!is_json_ && !body.contains("page_token")) {
      PrintLine("{:<12} {:<28} {:>8} {:<10} {}", "ID", "GAVE UP", "ATTEMPTS", "LAST", "NAME");
    }
    for (const Json& letter : answer.value("dead_letters", Json::array())) {
      --left;
      if (is_json_) {
        PrintJson(letter);
        continue;
      }
      PrintLine("{:<12} {:<28} {:>8} {:<10} {}", letter.value("id", ""),
                letter.value("end_time", ""), letter.value("dispatch_count", 0), LastStatus(letter),
                letter.value("name", ""));
    }
    if (!answer.contains("next_page_token")) break;
    body["page_token"] = answer["next_page_token"];
  }
  return ExitCode::kOk;
}

CommandResult DeadLetterCommands::Show() const {
  SLUICE_ASSIGN_OR_RETURN(
      const Json answer,
      Ask(server_, "list", {{"queue", Queue()}, {"ids", {shown_id_}}, {"view", "FULL"}}));
  const Json letters = answer.value("dead_letters", Json::array());
  if (letters.empty()) {
    return NotFound("queue {} has no dead letter {}", Queue(), shown_id_);
  }
  if (is_json_) {
    PrintJson(letters[0]);
  } else {
    PrintLetter(letters[0]);
  }
  return ExitCode::kOk;
}

CommandResult DeadLetterCommands::Change(const std::string& verb) const {
  Json body = ToJson(Queue(), selection_);
  if (selection_.is_all) body["all"] = true;
  SLUICE_ASSIGN_OR_RETURN(const Json answer, Ask(server_, verb, body));
  if (is_json_) {
    PrintJson(answer);
  } else if (verb == "redrive") {
    PrintLine("{} sent again", answer.value("redriven", 0));
    for (const Json& id : answer.value("name_taken", Json::array())) {
      PrintLine("{} stays: another task has its name", id.get<std::string>());
    }
  } else {
    PrintLine("{} deleted", answer.value("deleted", 0));
  }
  bool is_complete = true;
  for (const Json& id : answer.value("not_found", Json::array())) {
    PrintError("queue {} has no dead letter {}", Queue(), id.get<std::string>());
    is_complete = false;
  }
  return is_complete ? ExitCode::kOk : ExitCode::kFailure;
}

}  // namespace sluice::cli
