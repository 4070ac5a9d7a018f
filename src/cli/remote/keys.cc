// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/keys.h"

#include <fmt/ranges.h>

#include <tuple>

#include "base/counted.h"
#include "cli/common/confirmation.h"
#include "cli/common/display.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/queue_keys.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kKeyHealthRow = "{:<24}  {:<8} {:>9} {:>12}  {:<27}  {}";

std::vector<std::string> SettingsOfKey(const responses::Key& key) {
  const responses::KeySettings& settings = OrEmpty(key.settings);
  std::vector<std::string> parts;
  if (settings.url) parts.push_back("url=" + *settings.url);
  if (settings.sign) parts.push_back("sign=" + *settings.sign);
  if (settings.rate) parts.push_back("rate=" + *settings.rate);
  if (settings.burst) parts.push_back(fmt::format("burst={}", *settings.burst));
  if (settings.concurrency) parts.push_back(fmt::format("concurrency={}", *settings.concurrency));
  return parts;
}

void PrintKeyHealthRow(const responses::Key& key) {
  const std::vector<std::string> settings = SettingsOfKey(key);
  PrintLine(kKeyHealthRow, key.key, key.status.value_or("-"), key.tasks,
            key.dead_letters.value_or(0), OrEmpty(key.health).last_success.value_or("-"),
            settings.empty() ? "-" : fmt::format("{}", fmt::join(settings, " ")));
}

void PrintKeyDetails(const responses::Key& key) {
  const responses::KeyHealth& health = OrEmpty(key.health);
  PrintLine("{}", key.key);
  PrintLine("  status {}", key.status.value_or("-"));
  if (health.failing_since) PrintLine("  every attempt has failed since {}", *health.failing_since);
  if (health.blocked_since) PrintLine("  blocked since {}", *health.blocked_since);
  for (const responses::Reason& wait : key.waits) PrintLine("  {}", wait.text);
  if (health.last_success) PrintLine("  last success at {}", *health.last_success);
  if (health.last_error)
    PrintLine("  last error at {}: {}", health.last_error->time, health.last_error->text);
  PrintLine("  {}, {} in flight; {}", Counted(key.tasks, "task"), key.in_flight,
            Counted(key.dead_letters.value_or(0), "dead letter"));
  if (key.burst > 0) {
    PrintLine("  rate {} per second, burst {}, concurrency {}",
              RateText(key.effective_rate, key.configured_rate), key.burst, key.concurrency);
  }
  for (const std::string& setting : SettingsOfKey(key)) PrintLine("  setting {}", setting);
}

void PrintKeyChange(const std::string& verb, const responses::KeyChanged& change) {
  if (verb == "erase") {
    PrintLine("erased {}: {}, {} and {} from the history", change.key.key,
              Counted(change.erased_tasks, "task"),
              Counted(change.erased_dead_letters, "dead letter"),
              Counted(change.erased_history, "finished task"));
  } else if (verb == "retry") {
    PrintLine("{} in backoff made due, and {} redriven", Counted(change.made_due, "task"),
              Counted(change.redriven, "dead letter"));
  } else {
    PrintKeyDetails(change.key);
    if (change.made_due > 0) PrintLine("{} in backoff made due", Counted(change.made_due, "task"));
  }
  if (verb == "update" && change.key.dead_letters > 0)
    PrintLine("its dead letters stay; `sluice keys retry` sends them");
}

void PrintKeyNotes(const std::string& verb, const responses::KeyChanged& change) {
  for (const std::string& note : change.notes) PrintError("{}", note);
  if (verb == "erase" &&
      change.erased_tasks + change.erased_dead_letters + change.erased_history == 0)
    PrintError(
        "the key had no tasks, dead letters or history; check its spelling, because case matters");
  if (change.already_replayed > 0) {
    PrintError("leaving out {} that a replay has already copied",
               Counted(change.already_replayed, "dead letter"));
  }
  if (change.name_taken > 0) {
    PrintError("leaving out {} whose name another task has now",
               Counted(change.name_taken, "dead letter"));
  }
  if (change.unattributed == 0) return;
  PrintError("this does not affect {} that cannot be attributed to a key, because {}",
             Counted(change.unattributed, "task"),
             verb == "erase" || verb == "retry"
                 ? "they predate flow control and have no Sluice-Key"
                 : "the queue did not use keys when they were created");
}

/// Otherwise a queue that ignores keys would look as if none of them were failing.
void WarnOfUnattributedTasks(const responses::KeyPage& page) {
  const std::uint64_t count = page.unattributed.value_or(0);
  if (count == 0) return;
  PrintError("this does not cover {} that the queue accepted without flow control{}",
             Counted(count, "task"),
             page.flow_control
                 ? ""
                 : "; to track the health of keys, use `sluice queues update --flow-control on`");
}

}  // namespace

void KeyCommands::AddTo(CLI::App* app) {
  command_ =
      app->add_subcommand("keys", "Watch, change, pause, retry and erase one key of a queue.");
  command_->require_subcommand(1);
  const auto add = [this](const char* name, const char* help, bool has_key = true) {
    CLI::App* const command = command_->add_subcommand(name, help);
    command->add_option("QUEUE", queue_, "Q or projects/P/locations/L/queues/Q")->required();
    if (has_key) {
      command
          ->add_option("KEY", key_, "The value of Sluice-Key, or HOST:PORT for tasks without one")
          ->required()
          ->check(&CheckNotEmpty);
    }
    names_.AddLocationOptions(command);
    AddJsonFlag(command, &is_json_);
    AddServerOption(command, &server_);
    return command;
  };
  CLI::App* const list =
      add("list", "List the keys with tasks or settings, failing ones first.", false);
  list->add_flag("--failing", only_failing_, "Only keys that have failed for ten minutes");
  AddLimitOption(list, &limit_);
  add("show", "Show the health and the settings of a key.");
  CLI::App* const update =
      add("update", "Change the named settings of a key, also for its waiting tasks.");
  for (const auto& [name, type, help] :
       {std::tuple("url", "URL", "Send its tasks here instead of to their own URL"),
        std::tuple("sign", "NAME/LABEL", "Sign with this secret, or with two separated by a space"),
        std::tuple("rate", "RATE", "Attempts, such as 5/s, 100/m or 20/h"),
        std::tuple("burst", "N", "Attempts that may start at once after a pause"),
        std::tuple("concurrency", "N", "Attempts in flight")}) {
    update->add_option(fmt::format("--{}", name), settings_[name], help)
        ->type_name(type)
        ->check(&CheckNotEmpty);
  }
  update->add_option("--clear", cleared_, "Remove a setting, such as url; repeatable")
      ->type_name("SETTING")
      ->allow_extra_args(false)
      ->delimiter(',');
  add("pause", "Stop sending the tasks of a key. New tasks are still accepted.");
  add("resume", "Send the tasks of a paused key again.");
  add("retry", "Send the dead letters of a key and its tasks in backoff now, within its limits.");
  add("erase", "Remove the settings, tasks, dead letters and history of a key.")
      ->add_flag("--yes", is_confirmed_, "Do not ask for confirmation");
}

CommandResult KeyCommands::Run() const {
  const std::string verb = command_->get_subcommands().front()->get_name();
  const std::string queue = names_.Queue(queue_);
  if (verb == "list" || verb == "show") {
    SLUICE_RETURN_IF_ERROR(verb == "list" ? List(queue) : Show(queue));
    return ExitCode::kOk;
  }
  if (verb == "erase" && !is_confirmed_) SLUICE_RETURN_IF_ERROR(ConfirmErasure(queue));
  SLUICE_ASSIGN_OR_RETURN(const responses::KeyChanged change, Act(verb, queue));
  is_json_ ? PrintJson(change) : PrintKeyChange(verb, change);
  FlushOutput();
  PrintKeyNotes(verb, change);
  return ExitCode::kOk;
}

Status KeyCommands::List(const std::string& queue) const {
  SLUICE_ASSIGN_OR_RETURN(const auto first,
                          PostAdmin<responses::KeyPage>(server_, kListKeys.method,
                                                        {{"queue", queue}, {"page_size", 1}}));
  WarnOfUnattributedTasks(first);
  Listing listing(is_json_,
                  fmt::format(kKeyHealthRow, "KEY", "STATUS", "TASKS", "DEAD LETTERS",
                              "LAST SUCCESS", "SETTINGS"),
                  &PrintKeyHealthRow);
  std::uint64_t left = limit_;
  SLUICE_RETURN_IF_ERROR(ListAdmin(server_, kListKeys, {{"queue", queue}, {"failing", true}}, &left,
                                   [&listing](const responses::Key& key) { listing.Add(key); }));
  if (only_failing_) return listing.End({});
  return listing.End(ListAdmin(server_, kListKeys, {{"queue", queue}, {"idle", true}}, &left,
                               [&](const responses::Key& key) {
                                 if (!OrEmpty(key.health).failing) return listing.Add(key);
                                 ++left;  // it has been listed above
                               }));
}

Status KeyCommands::Show(const std::string& queue) const {
  SLUICE_ASSIGN_OR_RETURN(const auto page, PostAdmin<responses::KeyPage>(
                                               server_, kListKeys.method,
                                               {{"queue", queue}, {"key", key_}, {"idle", true}}));
  WarnOfUnattributedTasks(page);
  responses::Key key = page.keys.empty() ? responses::Key{.key = key_} : page.keys.front();
  if (!OrEmpty(key.health).last_success) {
    // The server keeps nothing else of a key whose tasks have all succeeded.
    const auto history = PostAdmin<responses::TaskHistory>(
        server_, "tasks:history",
        {{"queue", queue}, {"key", key_}, {"outcome", "COMPLETED"}, {"page_size", 1}});
    if (history.ok() && !history->tasks.empty()) {
      key.health = OrEmpty(key.health);
      key.health->last_success = history->tasks.front().end_time;
      key.status = key.status.value_or("HEALTHY");
    }
  }
  if (!key.status) {
    return NotFound(
        "the key \"{}\" has no tasks, dead letters, settings or recent success in queue {}", key_,
        queue);
  }
  is_json_ ? PrintJson(key) : PrintKeyDetails(key);
  return {};
}

Status KeyCommands::ConfirmErasure(const std::string& queue) const {
  SLUICE_ASSIGN_OR_RETURN(const auto page, PostAdmin<responses::KeyPage>(
                                               server_, kListKeys.method,
                                               {{"queue", queue}, {"key", key_}, {"idle", true}}));
  const responses::Key key = page.keys.empty() ? responses::Key() : page.keys.front();
  return AskToConfirm(
      fmt::format("erase the key {} with {}, {}, its settings and its history", key_,
                  Counted(key.tasks, "task"), Counted(key.dead_letters.value_or(0), "dead letter")),
      /*may_ask=*/!is_json_);
}

StatusOr<responses::KeyChanged> KeyCommands::Act(const std::string& verb,
                                                 const std::string& queue) const {
  nlohmann::json request = {{"queue", queue}, {"key", key_}};
  for (const auto& [name, value] : settings_) {
    if (!value.empty()) request[name] = value;
  }
  if (!cleared_.empty()) request["clear"] = cleared_;
  using Change = responses::KeyChanged;
  SLUICE_ASSIGN_OR_RETURN(Change total, PostAdmin<Change>(server_, "keys:" + verb, request));
  while (total.next_page_token) {
    request["page_token"] = *total.next_page_token;
    const StatusOr<Change> more = PostAdmin<Change>(server_, "keys:" + verb, request);
    if (!more.ok()) {
      return Status(more.status().code(),
                    fmt::format("{}; run the command again to continue", Message(more.status())));
    }
    for (const auto count :
         {&Change::made_due, &Change::redriven, &Change::name_taken, &Change::already_replayed,
          &Change::erased_tasks, &Change::erased_dead_letters, &Change::erased_history,
          &Change::unattributed}) {
      total.*count += (*more).*count;
    }
    total.key = more->key;
    total.next_page_token = more->next_page_token;
  }
  return total;
}

}  // namespace sluice::cli
