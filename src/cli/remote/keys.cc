// SPDX-License-Identifier: Apache-2.0

// `sluice keys`: the settings and the health of a queue's keys, through the admin API of a running
// server.

#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "base/counted.h"
#include "cli/common/confirmation.h"
#include "cli/common/display.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/short_names.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/commands.h"
#include "cli/remote/queue_keys.h"
#include "responses/tasks.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kKeyHealthRow = "{:<24}  {:<8} {:>9} {:>12}  {:<27}  {}";

std::vector<std::string> SettingsOfKey(const responses::Key& key) {
  const responses::KeySettings& settings = key.settings;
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
  PrintLine(kKeyHealthRow, key.key, key.status, key.tasks, key.dead_letters,
            key.health.last_success.value_or("-"),
            settings.empty() ? "-" : fmt::format("{}", fmt::join(settings, " ")));
}

void PrintKeyDetails(const responses::Key& key) {
  const responses::KeyHealth& health = key.health;
  PrintLine("{}", key.key);
  PrintLine("  status {}", key.status);
  if (health.failing_since) PrintLine("  every attempt has failed since {}", *health.failing_since);
  if (health.blocked_since) PrintLine("  blocked since {}", *health.blocked_since);
  for (const responses::Reason& wait : key.waits) PrintLine("  {}", WaitText(wait.text));
  if (health.last_success) PrintLine("  last success at {}", *health.last_success);
  if (health.last_error)
    PrintLine("  last error at {}: {}", health.last_error->time, health.last_error->text);
  PrintLine("  {}, {} in flight; {}", Counted(key.tasks, "task"), key.in_flight,
            Counted(key.dead_letters, "dead letter"));
  if (key.burst > 0) {
    PrintLine("  rate {} per second, burst {}, concurrency {}",
              RateText(key.effective_rate, key.configured_rate), key.burst, key.concurrency);
  }
  for (const std::string& setting : SettingsOfKey(key)) PrintLine("  setting {}", setting);
}

void PrintKeyChange(const responses::KeyChanged& change) {
  PrintKeyDetails(change.key);
  if (change.made_due > 0) PrintLine("{} in backoff made due", Counted(change.made_due, "task"));
}

void PrintKeyUpdate(const responses::KeyChanged& change) {
  PrintKeyChange(change);
  if (change.key.dead_letters > 0)
    PrintLine("its dead letters stay where they are; `sluice keys retry` sends them");
}

void PrintKeyRetry(const responses::KeyChanged& change) {
  PrintLine("{} in backoff made due, and {} redriven", Counted(change.made_due, "task"),
            Counted(change.redriven, "dead letter"));
}

void PrintKeyErasure(const responses::KeyChanged& change) {
  PrintLine("erased {}: {}, {} and {} from the history", change.key.key,
            Counted(change.erased_tasks, "task"),
            Counted(change.erased_dead_letters, "dead letter"),
            Counted(change.erased_history, "finished task"));
}

// The reasons why a task cannot be attributed to a key.
constexpr const char* kQueueHadNoKeys = "the queue did not use keys when they were created";
constexpr const char* kTasksHaveNoKey =
    "they were created before the queue used keys, and have no Sluice-Key header";

void PrintKeyOmissions(const responses::KeyChanged& change, const char* why_unattributed) {
  if (change.already_replayed > 0) {
    PrintError("leaving out {} that a replay has already copied",
               Counted(change.already_replayed, "dead letter"));
  }
  if (change.name_taken > 0) {
    PrintError("leaving out {} whose task name is in use by another task",
               Counted(change.name_taken, "dead letter"));
  }
  if (change.unattributed == 0) return;
  PrintError("this does not affect {} that cannot be attributed to a key, because {}",
             Counted(change.unattributed, "task"), why_unattributed);
}

/// Otherwise a queue that ignores keys would look as if none of them were failing.
void WarnOfUnattributedTasks(const responses::KeyPage& page) {
  if (page.unattributed == 0) return;
  PrintError("this does not cover {} that the queue accepted while it did not use keys{}",
             Counted(page.unattributed, "task"),
             page.flow_control
                 ? ""
                 : "; to track the health of keys, use `sluice queues update --flow-control on`");
}

/// Says how far back the server has looked for a delivery of a key that it does not know.
std::string DescribeMissingDelivery(const responses::KeyPage& page) {
  if (page.kept_since) return fmt::format("no delivery is recorded since {}", *page.kept_since);
  return page.history_enabled.value_or(false)
             ? "no delivery is recorded, because the history is empty"
             : "no delivery is recorded, because the server keeps no history";
}

class KeyCommands {
 public:
  void AddTo(Registry& registry);

 private:
  using Printer = void (*)(const responses::KeyChanged&);

  CommandResult List() const { return ToCommandResult(PrintKeys(names_.Queue(queue_))); }
  CommandResult Show() const { return ToCommandResult(PrintKey(names_.Queue(queue_))); }
  CommandResult Update() const { return ChangeSettings("update", &PrintKeyUpdate); }
  CommandResult Pause() const { return ChangeSettings("pause", &PrintKeyChange); }
  CommandResult Resume() const { return ChangeSettings("resume", &PrintKeyChange); }
  CommandResult Retry() const;
  CommandResult Erase() const;

  Status PrintKeys(const std::string& queue) const;
  Status AddAllKeys(const std::string& queue, Listing<responses::Key>* listing) const;
  Status PrintKey(const std::string& queue) const;
  CommandResult ChangeSettings(const std::string& verb, Printer print) const;
  /// Calls the admin API's method `keys:VERB`, and prints the result with the server's notes.
  StatusOr<responses::KeyChanged> ActAndPrint(const std::string& verb, Printer print) const;
  Status ConfirmErasure(const std::string& queue) const;
  /// Repeats the call until the action is complete, and adds up the results.
  StatusOr<responses::KeyChanged> Act(const std::string& verb, const std::string& queue) const;

  std::string server_;
  ShortNames names_;
  std::string queue_;
  std::string key_;
  std::string url_;
  std::string sign_;
  std::string rate_;
  std::string burst_;
  std::string concurrency_;
  std::vector<std::string> cleared_;
  std::uint64_t limit_ = kUnlimited;
  bool only_failing_ = false;
  bool has_recent_ = false;
  bool is_confirmed_ = false;
  bool is_json_ = false;
};

void KeyCommands::AddTo(Registry& registry) {
  Registry& keys =
      registry.AddGroup("keys", "Watch, change, pause, retry and erase one key of a queue.");
  const auto add = [&](const char* name, const char* help,
                       CommandResult (KeyCommands::*run)() const, bool has_key = true) {
    CLI::App* const command = keys.Add(name, help, this, run);
    command->add_option("QUEUE", queue_, "The queue's ID or full name")->required();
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
  CLI::App* const list = add("list", "List the keys with tasks or settings, failing ones first.",
                             &KeyCommands::List, /*has_key=*/false);
  CLI::Option* const failing = list->add_flag(
      "--failing", only_failing_, "Only keys that have been failing for at least ten minutes");
  list->add_flag("--all", has_recent_, "Also list idle keys that have a delivery in the history")
      ->excludes(failing);
  AddLimitOption(list, &limit_);
  add("show", "Show the health and the settings of a key.", &KeyCommands::Show);
  CLI::App* const update = OnlyReportsItsWork(
      add("update", "Change a key's settings. The change also applies to its waiting tasks.",
          &KeyCommands::Update));
  for (const auto& [flag, value, type, help] :
       {std::tuple("--url", &url_, "URL", "Send the key's tasks to this URL instead of their own"),
        std::tuple("--sign", &sign_, "NAME/LABEL",
                   "Name of the secret to sign with. While you rotate secrets, give two names "
                   "separated by a space"),
        std::tuple("--rate", &rate_, "RATE", "Rate limit of the key, such as 5/s, 100/m or 20/h"),
        std::tuple("--burst", &burst_, "N",
                   "Number of attempts that can start at once after the key has been idle"),
        std::tuple("--concurrency", &concurrency_, "N", "Maximum number of attempts in flight")}) {
    update->add_option(flag, *value, help)->type_name(type)->check(&CheckNotEmpty);
  }
  update->add_option("--clear", cleared_, "Remove a setting, such as url; repeatable")
      ->type_name("SETTING")
      ->allow_extra_args(false)
      ->delimiter(',');
  OnlyReportsItsWork(add("pause", "Stop sending the tasks of a key. New tasks are still accepted.",
                         &KeyCommands::Pause));
  OnlyReportsItsWork(add("resume", "Send the tasks of a paused key again.", &KeyCommands::Resume));
  OnlyReportsItsWork(
      add("retry", "Retry a key's failed tasks and dead letters now. The key's limits still apply.",
          &KeyCommands::Retry));
  OnlyReportsItsWork(add("erase", "Remove the settings, tasks, dead letters and history of a key.",
                         &KeyCommands::Erase))
      ->add_flag("--yes", is_confirmed_, "Do not ask for confirmation");
}

CommandResult KeyCommands::ChangeSettings(const std::string& verb, Printer print) const {
  SLUICE_ASSIGN_OR_RETURN(const responses::KeyChanged change, ActAndPrint(verb, print));
  PrintKeyOmissions(change, kQueueHadNoKeys);
  return ExitCode::kOk;
}

CommandResult KeyCommands::Retry() const {
  SLUICE_ASSIGN_OR_RETURN(const responses::KeyChanged change, ActAndPrint("retry", &PrintKeyRetry));
  PrintKeyOmissions(change, kTasksHaveNoKey);
  return ExitCode::kOk;
}

CommandResult KeyCommands::Erase() const {
  if (!is_confirmed_) SLUICE_RETURN_IF_ERROR(ConfirmErasure(names_.Queue(queue_)));
  const StatusOr<responses::KeyChanged> result = ActAndPrint("erase", &PrintKeyErasure);
  if (absl::IsUnavailable(result.status()) || absl::IsDeadlineExceeded(result.status())) {
    PrintError(
        "the erasure may be incomplete, so run this command again; until then, do not resume the "
        "key, which would send its remaining tasks");
  }
  SLUICE_RETURN_IF_ERROR(result.status());
  const responses::KeyChanged& change = *result;
  if (change.erased_tasks + change.erased_dead_letters + change.erased_history == 0) {
    PrintError(
        "the key had no tasks, dead letters or history; check its spelling, because case matters");
  }
  PrintKeyOmissions(change, kTasksHaveNoKey);
  return ExitCode::kOk;
}

StatusOr<responses::KeyChanged> KeyCommands::ActAndPrint(const std::string& verb,
                                                         Printer print) const {
  SLUICE_ASSIGN_OR_RETURN(responses::KeyChanged change, Act(verb, names_.Queue(queue_)));
  if (is_json_) {
    PrintJson(change);
  } else {
    print(change);
  }
  FlushOutput();
  for (const std::string& note : change.notes) PrintError("{}", note);
  return change;
}

Status KeyCommands::PrintKeys(const std::string& queue) const {
  SLUICE_ASSIGN_OR_RETURN(
      const auto first,
      PostAdmin<responses::KeyPage>(server_, kListKeys.method,
                                    requests::ListKeys{.queue = queue, .page_size = 1}));
  WarnOfUnattributedTasks(first);
  Listing listing(is_json_,
                  fmt::format(kKeyHealthRow, "KEY", "STATUS", "TASKS", "DEAD LETTERS",
                              "LAST SUCCESS", "SETTINGS"),
                  &PrintKeyHealthRow);
  if (has_recent_) return listing.End(AddAllKeys(queue, &listing));
  std::uint64_t left = limit_;
  SLUICE_RETURN_IF_ERROR(ListAdmin(server_, kListKeys, {.queue = queue, .failing = true}, &left,
                                   [&listing](const responses::Key& key) { listing.Add(key); }));
  if (only_failing_) return listing.End({});
  SLUICE_RETURN_IF_ERROR(listing.End(ListAdmin(server_, kListKeys, {.queue = queue, .idle = true},
                                               &left, [&](const responses::Key& key) {
                                                 if (!key.health.failing) return listing.Add(key);
                                                 ++left;  // it has been listed above
                                               })));
  if (left == limit_ && !is_json_) {
    FlushOutput();
    PrintError("no key has tasks or settings; --all also lists keys with a recent delivery");
  }
  return {};
}

Status KeyCommands::AddAllKeys(const std::string& queue, Listing<responses::Key>* listing) const {
  // A key can be in several of these lists, and the last one has no order.
  std::map<std::string, responses::Key> keys;
  std::uint64_t left = limit_;
  for (const requests::ListKeys& request : {requests::ListKeys{.queue = queue, .failing = true},
                                            requests::ListKeys{.queue = queue, .idle = true},
                                            requests::ListKeys{.queue = queue, .recent = true}}) {
    SLUICE_RETURN_IF_ERROR(
        ListAdmin(server_, kListKeys, request, &left, [&](const responses::Key& key) {
          if (!keys.insert_or_assign(key.key, key).second) ++left;
        }));
  }
  for (const bool is_failing : {true, false}) {
    for (const auto& [name, key] : keys) {
      if (key.health.failing == is_failing) listing->Add(key);
    }
  }
  return {};
}

Status KeyCommands::PrintKey(const std::string& queue) const {
  const requests::ListKeys request{.queue = queue, .key = key_, .recent = true};
  SLUICE_ASSIGN_OR_RETURN(const auto page,
                          PostAdmin<responses::KeyPage>(server_, kListKeys.method, request));
  WarnOfUnattributedTasks(page);
  if (page.keys.empty()) {
    return NotFound("the key \"{}\" has no tasks, dead letters or settings in queue {}, and {}",
                    key_, queue, DescribeMissingDelivery(page));
  }
  const responses::Key& key = page.keys.front();
  if (is_json_) {
    PrintJson(key);
  } else {
    PrintKeyDetails(key);
  }
  return {};
}

Status KeyCommands::ConfirmErasure(const std::string& queue) const {
  SLUICE_ASSIGN_OR_RETURN(
      const auto page,
      PostAdmin<responses::KeyPage>(server_, kListKeys.method,
                                    requests::ListKeys{.queue = queue, .key = key_, .idle = true}));
  const responses::Key key = page.keys.empty() ? responses::Key() : page.keys.front();
  return AskToConfirm(
      fmt::format("erase the key {} with {}, {}, its settings and its history", key_,
                  Counted(key.tasks, "task"), Counted(key.dead_letters, "dead letter")),
      /*may_ask=*/!is_json_);
}

StatusOr<responses::KeyChanged> KeyCommands::Act(const std::string& verb,
                                                 const std::string& queue) const {
  // Only `update` has settings. Without them, this is also the request of the other verbs.
  requests::UpdateKey request{.queue = queue, .key = key_};
  if (!url_.empty()) request.url = url_;
  if (!sign_.empty()) request.sign = sign_;
  if (!rate_.empty()) request.rate = rate_;
  // The numbers are sent as the user typed them, and the server checks them.
  if (!burst_.empty()) request.burst.json = burst_;
  if (!concurrency_.empty()) request.concurrency.json = concurrency_;
  if (!cleared_.empty()) request.clear = cleared_;
  using Change = responses::KeyChanged;
  SLUICE_ASSIGN_OR_RETURN(Change total, PostAdmin<Change>(server_, "keys:" + verb, request));
  while (total.next_page_token) {
    request.page_token = *total.next_page_token;
    const StatusOr<Change> more = PostAdmin<Change>(server_, "keys:" + verb, request);
    if (!more.ok()) {
      return WithMessage(more.status(), fmt::format("{}; run the command again to continue",
                                                    Message(more.status())));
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

}  // namespace

void AddKeyCommands(Registry& registry) { registry.Make<KeyCommands>()->AddTo(registry); }

}  // namespace sluice::cli
