// SPDX-License-Identifier: Apache-2.0

// `sluice subscriptions dead-letters`: lists, groups, shows, redrives and deletes messages whose
// delivery attempts are exhausted, with the commands and flags of `tasks dead-letters`.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/counted.h"
#include "base/dead_letter_attributes.h"
#include "base/message_names.h"
#include "base/text.h"
#include "cli/common/display.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/short_names.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/commands.h"
#include "cli/remote/dead_message_store.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr std::string_view kDeadMessageRow = "{:<19} {:<28} {:>8} {:<20} {}";
constexpr std::string_view kSourceRow = "{:>8}  {:<28} {}";

std::string_view RedriveMark(const responses::Message& message) {
  if (message.copy == "REDRIVEN") return " (already redriven)";
  return message.copy == "MAYBE_REDRIVEN" ? " (may have been redriven)" : "";
}

void PrintDeadMessageRow(const responses::Message& message) {
  const std::string source = SourceOfDeadMessage(message);
  Attributes attributes = responses::OrEmpty(message.attributes);
  const std::string attempts =
      attributes.try_emplace("CloudPubSubDeadLetterSourceDeliveryCount", "-").first->second;
  std::erase_if(attributes, [](const auto& attribute) {
    return attribute.first.starts_with(kDeadLetterAttributePrefix);
  });
  PrintLine(kDeadMessageRow, message.message_id, message.publish_time.value_or(""), attempts,
            source.substr(source.rfind('/') + 1),
            fmt::format("{}{}{}", DataPreview(message.data.value_or("")),
                        AttributesText(attributes), RedriveMark(message)));
}

void PrintSourceRow(const responses::MessageGroup& group) {
  PrintLine(kSourceRow, group.count, group.last_publish_time, group.source);
}

void PrintDeadMessage(const responses::Message& message) {
  PrintLine("dead letter {} of {}{}", message.message_id, SourceOfDeadMessage(message),
            RedriveMark(message));
  PrintLine("  ended {}", message.publish_time.value_or(""));
  const Attributes& attributes = responses::OrEmpty(message.attributes);
  const auto print_attribute = [&attributes](std::string_view label, std::string_view name) {
    const auto found = attributes.find(std::string(name));
    if (found != attributes.end()) PrintLine("  {} {}", label, found->second);
  };
  print_attribute("published as message", kDeadLetterMessageIdAttribute);
  print_attribute("cause:", kDeadLetterCauseAttribute);
  if (message.ordering_key) PrintLine("  key {}", message.ordering_key.value_or(""));
  for (const auto& [name, value] : attributes) PrintLine("  {}={}", name, value);
  PrintLine("  data: {}", DataText(message.data.value_or("")));
}

/// A redrive or delete, which may take several calls. Adds up their responses.
class DeadMessageChange {
 public:
  DeadMessageChange(const DeadMessageStore* store, bool is_redrive, bool repeats, bool is_json)
      : store_(*store), is_redrive_(is_redrive), repeats_(repeats), is_json_(is_json) {}

  Status ByIds(const std::vector<std::string>& texts) {
    std::set<std::uint64_t> ids;
    for (const std::string& text : texts) ids.insert(ParseNumber<std::uint64_t>(text).value_or(0));
    for (const std::uint64_t id : ids) {
      // The holder may also have the dead letters of other subscriptions.
      const StatusOr<responses::Message> message = store_.Get(id);
      if (absl::IsNotFound(message.status())) {
        PrintError("{}", Message(message.status()));
        not_found_.push_back(std::to_string(id));
        continue;
      }
      if (!message.ok()) return message.status();
      auto request = store_.NewRequest<requests::ChangeMessages>();
      request.ids = std::vector{std::to_string(id)};
      SLUICE_ASSIGN_OR_RETURN(const std::uint64_t count, Call(request));
      if (count == 0 || is_json_) continue;
      PrintLine("{}: dead letter {} {}", SourceOfDeadMessage(*message), id, done());
    }
    return absl::OkStatus();
  }

  Status BySources() {
    if (!store_.source.empty()) return OfSource(store_.source);
    SLUICE_ASSIGN_OR_RETURN(const auto found, store_.Groups());
    for (const responses::MessageGroup& group : found.groups) {
      SLUICE_RETURN_IF_ERROR(OfSource(group.source));
    }
    if (found.is_complete) return absl::OkStatus();
    return Aborted("the backlog of {} was too long to find all groups; run the command again",
                   store_.holder);
  }

  ExitCode Finish() {
    Json total = {{done(), count_}, {"not_found", not_found_}};
    if (!refused_.empty()) total["refused"] = responses::ToJson(refused_);
    if (is_json_) {
      PrintJson(total);
    } else {
      PrintLine("{} {}", count_, done());
    }
    FlushOutput();
    for (const responses::RefusedMessage& each : refused_) {
      PrintError("dead letter {} not redriven: {}", each.id, each.text);
    }
    if (refused_count_ > refused_.size()) {
      PrintError("{} more were not redriven", refused_count_ - refused_.size());
    }
    return refused_.empty() && not_found_.empty() ? ExitCode::kOk : ExitCode::kFailure;
  }

  [[nodiscard]] std::uint64_t count() const { return count_; }

 private:
  [[nodiscard]] const char* done() const { return is_redrive_ ? "redriven" : "deleted"; }

  Status OfSource(const std::string& source) {
    auto request = store_.NewRequest<requests::ChangeMessages>();
    request.source = source;
    SLUICE_ASSIGN_OR_RETURN(const std::uint64_t count, Call(request));
    if (count > 0 && !is_json_) PrintLine("{}: {} {}", source, count, done());
    return absl::OkStatus();
  }

  /// Returns the number of messages that the call changed.
  StatusOr<std::uint64_t> Call(requests::ChangeMessages request) {
    if (!is_redrive_) {
      SLUICE_ASSIGN_OR_RETURN(const auto response, PostAdmin<responses::MessagesDeleted>(
                                                       store_.server, "messages:delete", request,
                                                       /*has_timeout=*/false));
      return Count(response.deleted, response.not_found);
    }
    if (repeats_) request.again = true;
    SLUICE_ASSIGN_OR_RETURN(const auto response,
                            PostAdmin<responses::MessagesRedriven>(
                                store_.server, "messages:redrive", request, /*has_timeout=*/false));
    refused_.insert(refused_.end(), response.refused.begin(), response.refused.end());
    refused_count_ += response.refused_count;
    if (response.maybe_redriven) {
      PrintError(
          "warning: {} may have been redriven before: another subscription of the topic is done "
          "with its copy, and the server no longer remembers why",
          Counted(*response.maybe_redriven, "dead letter"));
    }
    return Count(response.redriven, response.not_found);
  }

  std::uint64_t Count(std::uint64_t changed, const std::vector<std::string>& not_found) {
    for (const std::string& id : not_found) {
      PrintError("dead letter {} was removed by another client", id);
      not_found_.push_back(id);
    }
    count_ += changed;
    return changed;
  }

  const DeadMessageStore& store_;
  const bool is_redrive_;
  const bool repeats_;
  const bool is_json_;
  std::vector<std::string> not_found_;
  std::vector<responses::RefusedMessage> refused_;
  std::uint64_t count_ = 0;
  std::uint64_t refused_count_ = 0;
};

class DeadMessageCommands {
 public:
  void AddTo(Registry& subscriptions);

 private:
  void AddFilters(CLI::App* command);

  CommandResult List() const;
  CommandResult Groups() const;
  CommandResult Show() const;
  CommandResult Redrive() const { return Change(/*is_redrive=*/true); }
  CommandResult Delete() const { return Change(/*is_redrive=*/false); }

  [[nodiscard]] StatusOr<DeadMessageStore> OpenStore() const;
  CommandResult Change(bool is_redrive) const;

  std::string server_;
  ShortNames names_;
  std::string subscription_;
  std::string holder_;
  std::string group_;
  std::string search_;
  std::vector<std::string> ids_;
  std::uint64_t limit_ = kUnlimited;
  bool is_all_ = false;
  bool repeats_ = false;
  bool is_json_ = false;
};

void DeadMessageCommands::AddFilters(CLI::App* command) {
  AddSearchOption(command, &search_, kMessageSearchHelp);
  command->add_option("--group", group_, "Only dead letters that came from this subscription")
      ->type_name("SUBSCRIPTION")
      ->check(&CheckNotEmpty);
}

void DeadMessageCommands::AddTo(Registry& subscriptions) {
  Registry& letters = subscriptions.AddGroup(
      "dead-letters",
      "Inspect, resend or delete messages that have used up their delivery attempts.");
  const auto add = [&](const char* name, const char* help,
                       CommandResult (DeadMessageCommands::*run)() const) {
    CLI::App* const command = letters.Add(name, help, this, run);
    command
        ->add_option("SUBSCRIPTION", subscription_,
                     "The subscription where the messages failed, or a subscription to its dead "
                     "letter topic")
        ->required();
    return command;
  };
  CLI::App* const list =
      add("list", "List dead letters, oldest first.", &DeadMessageCommands::List);
  CLI::App* const groups =
      add("groups", "Count dead letters by original subscription.", &DeadMessageCommands::Groups);
  for (CLI::App* command : {list, groups}) {
    AddFilters(command);
    AddLimitOption(command, &limit_);
  }
  CLI::App* const show =
      add("show", "Show a dead letter with its data and attributes.", &DeadMessageCommands::Show);
  CLI::App* const redrive = add("redrive", "Return dead letters to their original subscription.",
                                &DeadMessageCommands::Redrive);
  redrive->footer(
      "Other subscriptions of the topic get the messages only if they later seek back.");
  redrive->add_flag("--again", repeats_, "Also send dead letters that have already been redriven");
  CLI::App* const removal =
      add("delete", "Delete dead letters. This cannot be undone.", &DeadMessageCommands::Delete);
  for (CLI::App* command : {redrive, removal}) {
    OnlyReportsItsWork(command);
    AddFilters(command);
    command->add_option("ID,--id", ids_, "ID of a dead letter, as printed by list")
        ->check(&CheckMessageId);
    command->add_flag("--all", is_all_, "All dead letters of the subscription");
  }
  for (CLI::App* command : letters.commands()) {
    command
        ->add_option("--from", holder_,
                     "Which subscription of the dead letter topic to read, if it has several")
        ->type_name("SUBSCRIPTION")
        ->check(&CheckNotEmpty);
    AddJsonFlag(command, &is_json_);
    names_.AddProjectOption(command);
    AddServerOption(command, &server_);
  }
  show->add_option("ID,--id", ids_, "ID of a dead letter, as printed by list")
      ->required()
      ->expected(1)
      ->check(&CheckMessageId);
}

StatusOr<DeadMessageStore> DeadMessageCommands::OpenStore() const {
  const auto full = [this](const std::string& text) {
    return text.empty() ? text : names_.Subscription(text);
  };
  SLUICE_RETURN_IF_ERROR(SubscriptionName::Parse(full(subscription_)).status());
  for (const std::string& name : {full(holder_), full(group_)}) {
    if (!name.empty()) SLUICE_RETURN_IF_ERROR(SubscriptionName::Parse(name).status());
  }
  DeadMessageStore store{server_, "", full(group_), search_};
  SLUICE_RETURN_IF_ERROR(store.Locate(full(subscription_), full(holder_)));
  return store;
}

CommandResult DeadMessageCommands::List() const {
  SLUICE_ASSIGN_OR_RETURN(const DeadMessageStore store, OpenStore());
  Listing listing(is_json_,
                  fmt::format(kDeadMessageRow, "ID", "ENDED", "ATTEMPTS", "GROUP", "DATA"),
                  &PrintDeadMessageRow);
  return ToCommandResult(
      listing.End(store.List(limit_, [&listing](const auto& row) { listing.Add(row); })));
}

CommandResult DeadMessageCommands::Show() const {
  SLUICE_ASSIGN_OR_RETURN(const DeadMessageStore store, OpenStore());
  SLUICE_ASSIGN_OR_RETURN(const responses::Message message,
                          store.Get(ParseNumber<std::uint64_t>(ids_.front()).value_or(0)));
  if (is_json_) {
    PrintJson(message);
  } else {
    PrintDeadMessage(message);
  }
  return ExitCode::kOk;
}

CommandResult DeadMessageCommands::Groups() const {
  SLUICE_ASSIGN_OR_RETURN(const DeadMessageStore store, OpenStore());
  SLUICE_ASSIGN_OR_RETURN(const responses::MessageGroups found, store.Groups());
  Listing listing(is_json_, fmt::format(kSourceRow, "COUNT", "LAST ENDED", "GROUP"),
                  &PrintSourceRow);
  const auto& groups = found.groups;
  for (std::size_t i = 0; i < groups.size() && i < limit_; ++i) listing.Add(groups[i]);
  if (!found.is_complete) {
    PrintError("warning: only the oldest part of the backlog of {} was counted", store.holder);
  }
  return ToCommandResult(listing.End(absl::OkStatus()));
}

CommandResult DeadMessageCommands::Change(bool is_redrive) const {
  const bool is_filtered = !group_.empty() || !search_.empty();
  if (int{is_filtered} + int{!ids_.empty()} + int{is_all_} != 1) {
    return InvalidArgument(
        "select dead letters in one way: by ID, by --group and --search, or with --all");
  }
  SLUICE_ASSIGN_OR_RETURN(const DeadMessageStore store, OpenStore());
  DeadMessageChange change(&store, is_redrive, repeats_, is_json_);
  Status status = ids_.empty() ? change.BySources() : change.ByIds(ids_);
  if (!status.ok() && change.count() == 0) return status;
  const ExitCode code = change.Finish();
  SLUICE_RETURN_IF_ERROR(status);
  if (code != ExitCode::kOk || change.count() > 0 || group_.empty()) return code;
  return NotFound("no dead letter in {} is in group {}{}", store.holder, store.source,
                  search_.empty() ? "" : " and matches the search");
}

}  // namespace

void AddDeadMessageCommands(Registry& subscriptions) {
  subscriptions.Make<DeadMessageCommands>()->AddTo(subscriptions);
}

}  // namespace sluice::cli
