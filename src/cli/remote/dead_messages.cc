// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/dead_messages.h"

#include <nlohmann/json.hpp>
#include <set>
#include <string_view>

#include "base/dead_letter_attributes.h"
#include "base/message_names.h"
#include "base/text.h"
#include "cli/common/display.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr std::string_view kDeadMessageRow = "{:<19} {:<28} {:>8} {:<20} {}";
constexpr std::string_view kSourceRow = "{:>8}  {:<28} {}";

std::string CheckMessageId(const std::string& text) {
  return ParseNumber<std::uint64_t>(text).value_or(0) > 0
             ? ""
             : fmt::format("\"{}\" is not the ID of a message", text);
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
            DataPreview(message.data.value_or("")) + AttributesText(attributes));
}

void PrintSourceRow(const responses::MessageGroup& group) {
  PrintLine(kSourceRow, group.count, group.last_publish_time, group.source);
}

void PrintDeadMessage(const responses::Message& message) {
  PrintLine("dead letter {} of {}", message.message_id, SourceOfDeadMessage(message));
  PrintLine("  ended {}", message.publish_time.value_or(""));
  if (message.ordering_key) PrintLine("  key {}", message.ordering_key.value_or(""));
  for (const auto& [name, value] : responses::OrEmpty(message.attributes)) {
    PrintLine("  {}={}", name, value);
  }
  PrintLine("  data: {}", DataText(message.data.value_or("")));
}

/// A redrive or delete, which may take several calls. Adds up their responses.
class DeadMessageChange {
 public:
  DeadMessageChange(const DeadMessageStore* store, bool is_redrive, bool is_json)
      : store_(*store), is_redrive_(is_redrive), is_json_(is_json) {}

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
      SLUICE_ASSIGN_OR_RETURN(const std::uint64_t count,
                              Call("ids", Json::array({std::to_string(id)})));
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
    is_json_ ? PrintJson(total) : PrintLine("{} {}", count_, done());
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
    SLUICE_ASSIGN_OR_RETURN(const std::uint64_t count, Call("source", source));
    if (count > 0 && !is_json_) PrintLine("{}: {} {}", source, count, done());
    return absl::OkStatus();
  }

  /// Returns the number of messages that the call changed.
  StatusOr<std::uint64_t> Call(const char* member, const Json& value) {
    Json request = store_.Request();
    request[member] = value;
    if (!is_redrive_) {
      SLUICE_ASSIGN_OR_RETURN(const auto response, PostAdmin<responses::MessagesDeleted>(
                                                       store_.server, "messages:delete", request,
                                                       /*has_timeout=*/false));
      return Count(response.deleted, response.not_found);
    }
    SLUICE_ASSIGN_OR_RETURN(const auto response,
                            PostAdmin<responses::MessagesRedriven>(
                                store_.server, "messages:redrive", request, /*has_timeout=*/false));
    refused_.insert(refused_.end(), response.refused.begin(), response.refused.end());
    refused_count_ += response.refused_count;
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
  const bool is_json_;
  std::vector<std::string> not_found_;
  std::vector<responses::RefusedMessage> refused_;
  std::uint64_t count_ = 0;
  std::uint64_t refused_count_ = 0;
};

}  // namespace

void DeadMessageCommands::AddSelection(CLI::App* command) {
  AddSearchOption(command, &search_, kMessageSearchHelp);
  command
      ->add_option("--group,--source", group_, "Only dead letters that came from this subscription")
      ->type_name("SUBSCRIPTION")
      ->check(&CheckNotEmpty);
  if (command == list_ || command == groups_) return AddLimitOption(command, &limit_);
  command->add_option("ID,--id", ids_, "ID of a dead letter, as printed by list")
      ->check(&CheckMessageId);
  command->add_flag("--all", is_all_, "All dead letters of the subscription");
}

void DeadMessageCommands::AddTo(CLI::App* subscriptions) {
  command_ = subscriptions->add_subcommand(
      "dead-letters", "Manage messages whose delivery attempts are exhausted.");
  command_->require_subcommand(1);
  list_ = command_->add_subcommand("list", "List dead letters, oldest first.");
  groups_ = command_->add_subcommand("groups", "Count dead letters by original subscription.");
  show_ = command_->add_subcommand("show", "Show a dead letter with its data and attributes.");
  redrive_ = command_->add_subcommand(
      "redrive", "Return dead letters to their original subscription, and to no other.");
  delete_ = command_->add_subcommand("delete", "Delete dead letters. This cannot be undone.");
  for (CLI::App* command : {list_, groups_, show_, redrive_, delete_}) {
    command
        ->add_option("SUBSCRIPTION", subscription_,
                     "The subscription where the messages failed, or a subscription to its dead "
                     "letter topic")
        ->required();
    if (command != show_) AddSelection(command);
    command
        ->add_option("--from", holder_,
                     "The subscription of the dead letter topic [default: its only one]")
        ->type_name("SUBSCRIPTION")
        ->check(&CheckNotEmpty);
    AddJsonFlag(command, &is_json_);
    names_.AddProjectOption(command);
    AddServerOption(command, &server_);
  }
  show_->add_option("ID,--id", ids_, "ID of a dead letter, as printed by list")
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

CommandResult DeadMessageCommands::Run() const {
  const bool is_change = *redrive_ || *delete_;
  const bool is_filtered = !group_.empty() || !search_.empty();
  if (is_change && int{is_filtered} + int{!ids_.empty()} + int{is_all_} != 1) {
    return InvalidArgument(
        "select dead letters in one way: by ID, by --group and --search, or with --all");
  }
  SLUICE_ASSIGN_OR_RETURN(const DeadMessageStore store, OpenStore());
  if (is_change) return Change(store);
  if (*groups_) {
    SLUICE_RETURN_IF_ERROR(Groups(store));
  } else if (*show_) {
    SLUICE_ASSIGN_OR_RETURN(const responses::Message message,
                            store.Get(ParseNumber<std::uint64_t>(ids_.front()).value_or(0)));
    is_json_ ? PrintJson(message) : PrintDeadMessage(message);
  } else {
    Listing listing(is_json_,
                    fmt::format(kDeadMessageRow, "ID", "ENDED", "ATTEMPTS", "GROUP", "DATA"),
                    &PrintDeadMessageRow);
    SLUICE_RETURN_IF_ERROR(
        listing.End(store.List(limit_, [&listing](const auto& row) { listing.Add(row); })));
  }
  return ExitCode::kOk;
}

Status DeadMessageCommands::Groups(const DeadMessageStore& store) const {
  SLUICE_ASSIGN_OR_RETURN(const responses::MessageGroups found, store.Groups());
  Listing listing(is_json_, fmt::format(kSourceRow, "COUNT", "LAST ENDED", "GROUP"),
                  &PrintSourceRow);
  const auto& groups = found.groups;
  for (std::size_t i = 0; i < groups.size() && i < limit_; ++i) listing.Add(groups[i]);
  if (!found.is_complete) {
    PrintError("warning: only the oldest part of the backlog of {} was counted", store.holder);
  }
  return listing.End(absl::OkStatus());
}

CommandResult DeadMessageCommands::Change(const DeadMessageStore& store) const {
  DeadMessageChange change(&store, redrive_->parsed(), is_json_);
  Status status = ids_.empty() ? change.BySources() : change.ByIds(ids_);
  if (!status.ok() && change.count() == 0) return status;
  const ExitCode code = change.Finish();
  SLUICE_RETURN_IF_ERROR(status);
  if (code != ExitCode::kOk || change.count() > 0 || group_.empty()) return code;
  return NotFound("no dead letter in {} is in group {}{}", store.holder, store.source,
                  search_.empty() ? "" : " and matches the search");
}

}  // namespace sluice::cli
