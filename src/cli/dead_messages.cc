// SPDX-License-Identifier: Apache-2.0
#include "cli/dead_messages.h"

#include <nlohmann/json.hpp>
#include <set>
#include <string_view>

#include "base/dead_letter_attributes.h"
#include "base/message_names.h"
#include "base/text.h"
#include "cli/admin_listing.h"
#include "cli/display.h"
#include "cli/terminal.h"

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

void PrintDeadMessageRow(Json message) {
  const std::string source = SourceOfDeadMessage(message);
  const std::string attempts =
      ValueText(message, "/attributes/CloudPubSubDeadLetterSourceDeliveryCount", "-");
  std::erase_if(message["attributes"].get_ref<Json::object_t&>(), [](const auto& attribute) {
    return attribute.first.starts_with(kDeadLetterAttributePrefix);
  });
  PrintLine(kDeadMessageRow, message.value("message_id", ""), message.value("publish_time", ""),
            attempts, source.substr(source.rfind('/') + 1),
            DataPreview(message.value("data", "")) + AttributesText(message));
}

void PrintSourceRow(const Json& group) {
  PrintLine(kSourceRow, group.value("count", 0), group.value("last_publish_time", "-"),
            group.value("source", ""));
}

void PrintDeadMessage(const Json& message) {
  PrintLine("dead letter {} of {}", message.value("message_id", ""), SourceOfDeadMessage(message));
  PrintLine("  ended {}", message.value("publish_time", ""));
  if (message.contains("ordering_key")) PrintLine("  key {}", message.value("ordering_key", ""));
  const Json attributes = message.value("attributes", Json::object());
  for (const auto& [name, value] : attributes.items()) {
    PrintLine("  {}={}", name, value.get<std::string>());
  }
  PrintLine("  data: {}", DataText(message.value("data", "")));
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
      const StatusOr<Json> message = store_.Get(id);
      if (absl::IsNotFound(message.status())) {
        PrintError("{}", Message(message.status()));
        total_["not_found"].push_back(std::to_string(id));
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
    SLUICE_ASSIGN_OR_RETURN(const Json found, store_.Groups());
    for (const Json& group : found["groups"]) {
      SLUICE_RETURN_IF_ERROR(OfSource(group.value("source", "")));
    }
    if (found.value("is_complete", true)) return absl::OkStatus();
    return Aborted("the backlog of {} was too long to find all groups; run the command again",
                   store_.holder);
  }

  ExitCode Finish() {
    total_[done()] = count_;
    is_json_ ? PrintJson(total_) : PrintLine("{} {}", count_, done());
    FlushOutput();
    const Json refused = total_.value("refused", Json::array());
    for (const Json& each : refused) {
      PrintError("dead letter {} not redriven: {}", each.value("id", ""), each.value("text", ""));
    }
    if (refused_count_ > refused.size()) {
      PrintError("{} more were not redriven", refused_count_ - refused.size());
    }
    return refused.empty() && total_["not_found"].empty() ? ExitCode::kOk : ExitCode::kFailure;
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
    SLUICE_ASSIGN_OR_RETURN(
        const Json response,
        PostAdmin(store_.server, is_redrive_ ? "messages:redrive" : "messages:delete", request,
                  /*has_timeout=*/false));
    for (const Json& id : response.value("not_found", Json::array())) {
      PrintError("dead letter {} was removed by another client", id.get<std::string>());
      total_["not_found"].push_back(id);
    }
    for (const Json& each : response.value("refused", Json::array())) {
      total_["refused"].push_back(each);
    }
    refused_count_ += response.value("refused_count", std::uint64_t{0});
    const auto changed = response.value(done(), std::uint64_t{0});
    count_ += changed;
    return changed;
  }

  const DeadMessageStore& store_;
  const bool is_redrive_;
  const bool is_json_;
  Json total_ = Json::object({{"not_found", Json::array()}});
  std::uint64_t count_ = 0;
  std::uint64_t refused_count_ = 0;
};

}  // namespace

void DeadMessageCommands::AddSelection(CLI::App* command) {
  AddSearchOption(command, &search_, kMessageSearchHelp);
  command->add_option("--group,--source", group_, "Only those of this original subscription")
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
                     "The original subscription, or one of the dead letter topic")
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
    SLUICE_ASSIGN_OR_RETURN(const Json message,
                            store.Get(ParseNumber<std::uint64_t>(ids_.front()).value_or(0)));
    is_json_ ? PrintJson(message) : PrintDeadMessage(message);
  } else {
    Listing listing(is_json_,
                    fmt::format(kDeadMessageRow, "ID", "ENDED", "ATTEMPTS", "GROUP", "DATA"),
                    &PrintDeadMessageRow);
    SLUICE_RETURN_IF_ERROR(
        listing.End(store.List(limit_, [&listing](const Json& row) { listing.Add(row); })));
  }
  return ExitCode::kOk;
}

Status DeadMessageCommands::Groups(const DeadMessageStore& store) const {
  SLUICE_ASSIGN_OR_RETURN(const Json found, store.Groups());
  Listing listing(is_json_, fmt::format(kSourceRow, "COUNT", "LAST ENDED", "GROUP"),
                  &PrintSourceRow);
  const Json& groups = found["groups"];
  for (std::size_t i = 0; i < groups.size() && i < limit_; ++i) listing.Add(groups[i]);
  if (!found.value("is_complete", true)) {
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
