// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/subscriptions.h"

#include <nlohmann/json.hpp>

#include "base/message_names.h"
#include "cli/common/display.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/explain.h"
#include "cli/remote/public_api.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr const char* kSubscription = "S or projects/P/subscriptions/S";
constexpr std::string_view kSubscriptionRow = "{:>9} {:>9} {:>12}  {:<12}  {:<9}  {}";
/// A seek to it acknowledges all messages, whatever the clocks of client and server say.
constexpr const char* kEndOfTime = "9999-01-01T00:00:00Z";

constexpr SettingFlag kSubscriptionFlags[] = {
    {"topic", "topic", SettingFlag::Kind::kTopic, "T or projects/P/topics/T",
     SettingFlag::kCreateOnly},
    {"message-filter", "filter", SettingFlag::Kind::kText,
     "Deliver only messages that match this filter", SettingFlag::kCreateOnly},
    {"enable-message-ordering", "enableMessageOrdering", SettingFlag::Kind::kSwitch,
     "Deliver messages with the same ordering key in order", SettingFlag::kCreateOnly},
    {"enable-exactly-once-delivery", "enableExactlyOnceDelivery", SettingFlag::Kind::kSwitch,
     "Never redeliver an acknowledged message"},
    {"ack-deadline", "ackDeadlineSeconds", SettingFlag::Kind::kSeconds,
     "Redeliver a message that is not acknowledged within this time", SettingFlag::kNotZero},
    {"message-retention-duration", "messageRetentionDuration", SettingFlag::Kind::kWholeDuration,
     "How long messages are kept"},
    {"retain-acked-messages", "retainAckedMessages", SettingFlag::Kind::kSwitch,
     "Keep acknowledged messages too, for seek"},
    {"expiration-period", "expirationPolicy", SettingFlag::Kind::kExpiration,
     "Delete the subscription after this time without use, or never"},
    {"min-retry-delay", "retryPolicy.minimumBackoff", SettingFlag::Kind::kDuration,
     "Backoff before the first redelivery"},
    {"max-retry-delay", "retryPolicy.maximumBackoff", SettingFlag::Kind::kDuration,
     "Maximum backoff"},
    {"clear-retry-policy", "retryPolicy", SettingFlag::Kind::kClear, "Redeliver without a backoff",
     SettingFlag::kUpdateOnly},
    {"dead-letter-topic", "deadLetterPolicy.deadLetterTopic", SettingFlag::Kind::kTopic,
     "Topic for messages whose delivery attempts are exhausted"},
    {"max-delivery-attempts", "deadLetterPolicy.maxDeliveryAttempts", SettingFlag::Kind::kInteger,
     "Attempts before a message becomes a dead letter", SettingFlag::kNotZero},
    {"clear-dead-letter-policy", "deadLetterPolicy", SettingFlag::Kind::kClear,
     "Redeliver messages until they expire", SettingFlag::kUpdateOnly},
    {"push-endpoint", "pushConfig.pushEndpoint", SettingFlag::Kind::kMainText,
     "Push messages to this URL; an empty value switches to pull delivery"},
    {"push-auth-service-account", "pushConfig.oidcToken.serviceAccountEmail",
     SettingFlag::Kind::kMainText, "Send a token of this account with each push; empty: none"},
    {"push-auth-token-audience", "pushConfig.oidcToken.audience", SettingFlag::Kind::kText,
     "Audience of the token that is sent with each push"},
};

void PrintPeeked(const responses::Message& message) {
  PrintLine("{:<19} {:<28} {}{}", message.message_id, message.publish_time.value_or(""),
            DataPreview(message.data.value_or("")), AttributesText(message.attributes));
  if (message.ordering_key) {
    PrintLine("{:<19} key {}", "", message.ordering_key.value_or(""));
  }
  for (const responses::Reason& wait : OrEmpty(message.waits)) {
    PrintLine("{:<19} {}", "", wait.text);
  }
}

/// Age of the oldest unacknowledged message in whole seconds.
std::string AgeText(const responses::Subscription& subscription) {
  Time now;
  Time oldest;
  if (!absl::ParseTime(absl::RFC3339_full, subscription.now, &now, nullptr) ||
      !absl::ParseTime(absl::RFC3339_full, subscription.oldest_unacked_time.value_or(""), &oldest,
                       nullptr)) {
    return "-";
  }
  return absl::FormatDuration(absl::Trunc(now - oldest, absl::Seconds(1)));
}

void PrintSubscriptionRow(const responses::Subscription& subscription) {
  PrintLine(kSubscriptionRow, subscription.backlog, subscription.leased, AgeText(subscription),
            subscription.waits.empty() ? "-" : subscription.waits.front().reason,
            subscription.status.value_or("-"), subscription.name);
}

/// The server would only report that the name of a topic is empty.
Status CheckDeadLetterTopic(const PublicApi& service, const std::string& name,
                            const Json& changes) {
  const Json policy = changes.value("deadLetterPolicy", Json::object());
  if (policy.empty() || policy.contains("deadLetterTopic")) return absl::OkStatus();
  const StatusOr<Json> present = service.Get(name, "");
  if (!present.ok() || present->contains("deadLetterPolicy")) return absl::OkStatus();
  return InvalidArgument("--max-delivery-attempts requires --dead-letter-topic: {} has none", name);
}

/// Without retention a seek into the past succeeds, but brings nothing back.
void WarnIfNothingIsRetained(const PublicApi& service, const std::string& name) {
  const StatusOr<Json> subscription = service.Get(name, "");
  if (!subscription.ok() || subscription->value("retainAckedMessages", false) ||
      subscription->contains("topicMessageRetentionDuration")) {
    return;
  }
  PrintError(
      "warning: {} does not retain acknowledged messages (--retain-acked-messages), so "
      "they are not delivered again",
      name);
}

}  // namespace

void SubscriptionCommands::AddTo(CLI::App* app) {
  command_ = app->add_subcommand("subscriptions",
                                 "Manage subscriptions, their backlogs and their dead letters.");
  command_->require_subcommand(1);
  create_ = command_->add_subcommand("create", "Create subscriptions to a topic.");
  list_ =
      command_->add_subcommand("list", "List the subscriptions of a project and their backlogs.");
  list_->add_option("PROJECT", project_, "P or projects/P [default: --project]");
  AddLimitOption(list_, &limit_);
  AddPeek();
  show_ = command_->add_subcommand("show", "Show all settings of a subscription.");
  update_ = command_->add_subcommand("update", "Change the settings of subscriptions.");
  settings_.AddTo(create_, update_, kSubscriptionFlags);
  create_->get_option("--topic")->required();
  create_->get_option("--max-delivery-attempts")->needs("--dead-letter-topic");
  AddSeek();
  delete_ = command_->add_subcommand("delete",
                                     "Delete subscriptions with their backlogs. This cannot be "
                                     "undone.");
  for (CLI::App* command : {peek_, show_}) {
    command->add_option("SUBSCRIPTION", subscriptions_, kSubscription)->required()->expected(1);
  }
  for (CLI::App* command : {create_, update_, purge_, seek_, delete_}) {
    command
        ->add_option("SUBSCRIPTION", subscriptions_, fmt::format("{}; one or more", kSubscription))
        ->required();
  }
  for (CLI::App* command : {create_, list_, show_, peek_, update_, purge_, seek_, delete_}) {
    AddJsonFlag(command, &is_json_);
    names_.AddProjectOption(command);
    AddServerOption(command, &server_);
  }
  dead_letters_.AddTo(command_);
}

void SubscriptionCommands::AddPeek() {
  peek_ = command_->add_subcommand("peek", "Show messages in the backlog without leasing them.");
  peek_->add_option("--max,--limit", count_max_, "Maximum number of messages")
      ->check(&CheckCount)
      ->capture_default_str();
  peek_->add_option("--after", after_, "Start after the message with this ID");
  AddSearchOption(peek_, &search_, kMessageSearchHelp);
}

void SubscriptionCommands::AddSeek() {
  purge_ = command_->add_subcommand("purge", "Acknowledge all messages in the backlog.");
  seek_ = command_->add_subcommand("seek", "Replay or skip messages.");
  CLI::Option* const time =
      seek_
          ->add_option("--time", seek_time_,
                       "Deliver the messages published since this time, or this duration before "
                       "now, and acknowledge older ones")
          ->type_name("TIME");
  seek_->add_option("--snapshot", snapshot_, "Restore the backlog of this snapshot")
      ->type_name("SNAPSHOT")
      ->excludes(time);
}

CommandResult SubscriptionCommands::Run() const {
  if (dead_letters_.is_chosen()) return dead_letters_.Run();
  if (*list_) return List();
  const std::vector<std::string> names = names_.All(subscriptions_, &ShortNames::Subscription);
  // Checks all names before the first call, so that a typo changes nothing.
  for (const std::string& each : names) {
    SLUICE_RETURN_IF_ERROR(SubscriptionName::Parse(each).status());
  }
  const PublicApi service(server_, PublicApi::kPubsub);
  if (*create_ || *update_) return CreateOrUpdate(names);
  if (*purge_ || *seek_) return Seek(names);
  if (*delete_) return DeleteNamed(service, names, is_json_);
  if (*peek_) return Peek(names.front());
  SLUICE_ASSIGN_OR_RETURN(const Json subscription, service.Get(names.front(), ""));
  PrintResource(subscription, is_json_);
  return ExitCode::kOk;
}

CommandResult SubscriptionCommands::CreateOrUpdate(const std::vector<std::string>& names) const {
  SLUICE_ASSIGN_OR_RETURN(const ResourcePatch patch, settings_.Patch(names_));
  const PublicApi service(server_, PublicApi::kPubsub);
  const Json update = {{"subscription", patch.resource}, {"updateMask", patch.mask}};
  return ForEachName(names, [&](const std::string& name) -> Status {
    SLUICE_RETURN_IF_ERROR(CheckDeadLetterTopic(service, name, patch.resource));
    SLUICE_ASSIGN_OR_RETURN(const Json subscription, *create_ ? service.Put(name, patch.resource)
                                                              : service.Patch(name, "", update));
    *create_ ? PrintName(subscription, is_json_) : PrintChange(subscription, "updated", is_json_);
    return absl::OkStatus();
  });
}

CommandResult SubscriptionCommands::Seek(const std::vector<std::string>& names) const {
  std::string target = kEndOfTime;
  if (!snapshot_.empty()) {
    target = names_.Snapshot(snapshot_);
    SLUICE_RETURN_IF_ERROR(SnapshotName::Parse(target).status());
  } else if (*seek_) {
    if (seek_time_.empty()) return InvalidArgument("--time or --snapshot is required");
    SLUICE_ASSIGN_OR_RETURN(target, ParseMoment("time", seek_time_));
  }
  const Json request = Json::object({{snapshot_.empty() ? "time" : "snapshot", target}});
  const PublicApi service(server_, PublicApi::kPubsub);
  return ForEachName(names, [&](const std::string& name) -> Status {
    SLUICE_RETURN_IF_ERROR(service.Call(name, "seek", request, PublicApi::kEmpty).status());
    if (!seek_time_.empty()) WarnIfNothingIsRetained(service, name);
    Json done = *purge_ ? Json::object({{"purged", true}}) : request;
    done["name"] = name;
    PrintChange(done, *purge_ ? "purged" : "moved to " + target, is_json_);
    return absl::OkStatus();
  });
}

CommandResult SubscriptionCommands::List() const {
  const std::string project = names_.Project(project_);
  if (!ParseProjectName(project).ok()) {
    return InvalidArgument("\"{}\" is not a project (projects/PROJECT)", project);
  }
  std::vector<std::string> names;
  std::uint64_t left = limit_;
  Status listed = PublicApi(server_, PublicApi::kPubsub)
                      .List(project, "subscriptions", "", &left, [&](const Json& subscription) {
                        names.push_back(subscription.value("name", ""));
                      });
  if (!listed.ok()) return listed;
  if (left > 0 && names.empty()) PrintEmptyListHint(server_, project, "subscriptions");
  if (!is_json_) {
    PrintLine(kSubscriptionRow, "BACKLOG", "LEASED", "OLDEST", "WAITS FOR", "STATUS", "NAME");
  }
  for (const std::string& name : names) {
    const auto subscription = CallAdmin<responses::Subscription>(ExplainRequest(server_, name));
    if (absl::IsNotFound(subscription.status())) continue;  // deleted since it was listed
    if (!subscription.ok()) return subscription.status();
    if (is_json_) PrintJson(*subscription);
    if (!is_json_) PrintSubscriptionRow(*subscription);
  }
  return ExitCode::kOk;
}

CommandResult SubscriptionCommands::Peek(const std::string& subscription) const {
  Json body = {{"subscription", subscription}};
  if (!after_.empty()) body["after"] = after_;
  if (!search_.empty()) body["filter"] = search_;
  std::uint64_t left = count_max_;
  SLUICE_RETURN_IF_ERROR(
      ListAdmin(server_, kPeekMessages, body, &left, [this](const responses::Message& message) {
        is_json_ ? PrintJson(message) : PrintPeeked(message);
      }));
  return ExitCode::kOk;
}

}  // namespace sluice::cli
