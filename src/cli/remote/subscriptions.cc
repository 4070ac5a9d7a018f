// SPDX-License-Identifier: Apache-2.0

// `sluice subscriptions`: creates, lists, shows, updates, purges, seeks and deletes subscriptions,
// and shows the messages of their backlogs without leasing them, through the APIs of a running
// server. For single messages see backlog_messages.cc, and for dead letters dead_messages.cc.

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/counted.h"
#include "base/message_names.h"
#include "base/ordering_label.h"
#include "cli/common/display.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/short_names.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/commands.h"
#include "cli/remote/explain.h"
#include "cli/remote/lost_settings.h"
#include "cli/remote/moved_target.h"
#include "cli/remote/public_api.h"
#include "cli/remote/setting_flags.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr const char* kSubscription = "The subscription's ID or full name";
constexpr std::string_view kSubscriptionRow = "{:>9} {:>9} {:>12}  {:<12}  {:<9}  {}";
/// A seek to it acknowledges all messages, whatever the clocks of client and server say.
constexpr const char* kEndOfTime = "9999-01-01T00:00:00Z";

constexpr SettingFlag kSubscriptionFlags[] = {
    {"topic", "topic", SettingFlag::Kind::kTopic, "The topic's ID or full name",
     SettingFlag::kCreateOnly},
    {"message-filter", "filter", SettingFlag::Kind::kText,
     "Deliver only messages that match this filter", SettingFlag::kCreateOnly},
    {"enable-message-ordering", "enableMessageOrdering", SettingFlag::Kind::kSwitch,
     "Deliver messages with the same ordering key in order", SettingFlag::kCreateOnly},
    {"one-at-a-time", "labels", SettingFlag::Kind::kSwitch,
     "With ordering, deliver a key's next message only when the previous one is done"},
    {"enable-exactly-once-delivery", "enableExactlyOnceDelivery", SettingFlag::Kind::kSwitch,
     "Never redeliver an acknowledged message"},
    {"ack-deadline", "ackDeadlineSeconds", SettingFlag::Kind::kSeconds,
     "Redeliver a message that is not acknowledged within this time", SettingFlag::kNotZero},
    {"message-retention-duration", "messageRetentionDuration", SettingFlag::Kind::kWholeDuration,
     "How long messages are kept"},
    {"retain-acked-messages", "retainAckedMessages", SettingFlag::Kind::kSwitch,
     "Keep acknowledged messages too, so that `seek` can deliver them again"},
    {"expiration-period", "expirationPolicy", SettingFlag::Kind::kExpiration,
     "Delete the subscription when it has been unused for this long, or \"never\""},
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
     "Push messages to this URL; an empty value switches to pull delivery, and removes all other "
     "push settings, such as the token and noWrapper"},
    {"push-auth-service-account", "pushConfig.oidcToken.serviceAccountEmail",
     SettingFlag::Kind::kMainText,
     "Send a token for this service account with each push; an empty value removes the token "
     "and its audience"},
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
    PrintLine("{:<19} {}", "", WaitText(wait.text));
  }
}

/// Age of the oldest unacknowledged message.
std::string AgeText(const responses::Subscription& subscription) {
  Time now;
  Time oldest;
  if (!absl::ParseTime(absl::RFC3339_full, subscription.now, &now, nullptr) ||
      !absl::ParseTime(absl::RFC3339_full, subscription.oldest_unacked_time.value_or(""), &oldest,
                       nullptr)) {
    return "-";
  }
  return AgeCell(now - oldest);
}

void PrintSubscriptionRow(const responses::Subscription& subscription) {
  PrintLine(kSubscriptionRow, subscription.backlog, subscription.leased, AgeText(subscription),
            subscription.waits.empty() ? "-" : subscription.waits.front().reason,
            subscription.status, subscription.name);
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

/// Turns the switch --one-at-a-time in `changes` into its label. An update replaces all labels, so
/// the subscription's other labels are copied.
Status SetOrderingLabel(const PublicApi& service, const std::string& name, bool is_new,
                        Json* changes) {
  if (!changes->contains("labels")) return absl::OkStatus();
  Json labels = Json::object();
  if (!is_new) {
    SLUICE_ASSIGN_OR_RETURN(const Json present, service.Get(name, ""));
    labels = present.value("labels", labels);
  }
  labels.erase(std::string(kOrderingLabel));
  if (changes->at("labels").get<bool>()) labels[std::string(kOrderingLabel)] = kOneAtATime;
  (*changes)["labels"] = labels;
  return absl::OkStatus();
}

void PrintSeekCounts(const std::string& name, const responses::SeekPreview& counts) {
  const char* const bound = counts.is_upper_limit ? "at most " : "";
  PrintError("{}: the seek discards {}{} and replays {}{}", name, bound,
             Counted(counts.discarded, "message"), bound, counts.replayed);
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

class SubscriptionCommands {
 public:
  void AddTo(Registry& registry);

 private:
  using Verb = CommandResult (SubscriptionCommands::*)(const std::vector<std::string>& names) const;

  /// Adds a verb that acts on the subscriptions that the user names.
  CLI::App* AddVerb(Registry& group, const char* name, const char* help, Verb verb);
  void AddPeekOptions(CLI::App* peek);
  void AddSeekOptions(CLI::App* seek);

  CommandResult Create(const std::vector<std::string>& names) const {
    return CreateOrUpdate(names, /*is_new=*/true);
  }
  CommandResult Update(const std::vector<std::string>& names) const {
    return CreateOrUpdate(names, /*is_new=*/false);
  }
  CommandResult List() const;
  CommandResult Peek(const std::vector<std::string>& names) const;
  CommandResult Show(const std::vector<std::string>& names) const;
  CommandResult Purge(const std::vector<std::string>& names) const;
  CommandResult Seek(const std::vector<std::string>& names) const;
  CommandResult Delete(const std::vector<std::string>& names) const;

  CommandResult CreateOrUpdate(const std::vector<std::string>& names, bool is_new) const;
  /// `target` is the full name of the snapshot if there is one, and otherwise the time.
  Status SeekOne(const std::string& name, const std::string& target) const;

  std::string server_;
  ShortNames names_;
  std::string project_;
  std::vector<std::string> subscriptions_;
  SettingFlags settings_;
  std::string seek_time_;
  std::string snapshot_;
  std::string search_;
  std::string after_;
  std::uint64_t limit_ = kUnlimited;
  std::uint64_t count_max_ = 10;
  bool is_dry_run_ = false;
  bool is_json_ = false;
};

void SubscriptionCommands::AddTo(Registry& registry) {
  Registry& group = registry.AddGroup(
      "subscriptions", "Manage subscriptions, their backlogs and their dead letters.");
  CLI::App* const create =
      AddVerb(group, "create", "Create subscriptions to a topic.", &SubscriptionCommands::Create);
  CLI::App* const list =
      group.Add("list", "List the subscriptions of a project and their backlogs.", this,
                &SubscriptionCommands::List);
  list->add_option("PROJECT", project_, "The project to list [default: --project]");
  AddLimitOption(list, &limit_);
  CLI::App* const peek =
      AddVerb(group, "peek", "Show messages in the backlog without leasing them.",
              &SubscriptionCommands::Peek);
  AddPeekOptions(peek);
  CLI::App* const show =
      AddVerb(group, "show", "Show all settings of a subscription.", &SubscriptionCommands::Show);
  CLI::App* const update = AddVerb(group, "update", "Change the settings of subscriptions.",
                                   &SubscriptionCommands::Update);
  settings_.AddTo(create, update, kSubscriptionFlags);
  create->get_option("--topic")->required();
  create->get_option("--max-delivery-attempts")->needs("--dead-letter-topic");
  CLI::App* const purge = AddVerb(group, "purge", "Acknowledge all messages in the backlog.",
                                  &SubscriptionCommands::Purge);
  CLI::App* const seek =
      AddVerb(group, "seek", "Replay or skip messages.", &SubscriptionCommands::Seek);
  AddSeekOptions(seek);
  CLI::App* const removal =
      AddVerb(group, "delete", "Delete subscriptions with their backlogs. This cannot be undone.",
              &SubscriptionCommands::Delete);
  for (CLI::App* command : {peek, show}) {
    command->add_option("SUBSCRIPTION", subscriptions_, kSubscription)->required()->expected(1);
  }
  for (CLI::App* command : {create, update, purge, seek, removal}) {
    OnlyReportsItsWork(command);
    command
        ->add_option("SUBSCRIPTION", subscriptions_, fmt::format("{}; one or more", kSubscription))
        ->required();
  }
  for (CLI::App* command : group.commands()) {
    AddJsonFlag(command, &is_json_);
    names_.AddProjectOption(command);
    AddServerOption(command, &server_);
  }
  AddBacklogMessageCommands(group);
  AddDeadMessageCommands(group);
}

void SubscriptionCommands::AddPeekOptions(CLI::App* peek) {
  peek->add_option("--limit", count_max_, "Maximum number of messages")
      ->check(&CheckCount)
      ->capture_default_str();
  peek->add_option("--after", after_, "Start after the message with this ID");
  AddSearchOption(peek, &search_, kMessageSearchHelp);
}

void SubscriptionCommands::AddSeekOptions(CLI::App* seek) {
  CLI::Option* const time =
      seek->add_option("--time", seek_time_,
                       "Deliver the messages published since this time, and acknowledge older "
                       "ones. A duration such as 2h means that long ago")
          ->type_name("TIME");
  seek->add_option("--snapshot", snapshot_, "Restore the backlog of this snapshot")
      ->type_name("SNAPSHOT")
      ->excludes(time);
  seek->add_flag("--dry-run", is_dry_run_,
                 "Only print how many messages the seek would discard and replay");
  seek->footer(
      "A seek also ends all leases, and resets the attempts and backoff of every message.");
}

CLI::App* SubscriptionCommands::AddVerb(Registry& group, const char* name, const char* help,
                                        Verb verb) {
  return group.Add(name, help, [this, verb]() -> CommandResult {
    const std::vector<std::string> names = names_.All(subscriptions_, &ShortNames::Subscription);
    // Checks all names before the first call, so that a typo changes nothing.
    for (const std::string& each : names) {
      SLUICE_RETURN_IF_ERROR(SubscriptionName::Parse(each).status());
    }
    return (this->*verb)(names);
  });
}

CommandResult SubscriptionCommands::Show(const std::vector<std::string>& names) const {
  SLUICE_ASSIGN_OR_RETURN(const Json subscription,
                          PublicApi(server_, PublicApi::kPubsub).Get(names.front(), ""));
  PrintResource(subscription, is_json_);
  return ExitCode::kOk;
}

CommandResult SubscriptionCommands::Delete(const std::vector<std::string>& names) const {
  return DeleteNamed(PublicApi(server_, PublicApi::kPubsub), names, is_json_);
}

CommandResult SubscriptionCommands::CreateOrUpdate(const std::vector<std::string>& names,
                                                   bool is_new) const {
  SLUICE_ASSIGN_OR_RETURN(const ResourcePatch patch, settings_.Patch(names_));
  const PublicApi service(server_, PublicApi::kPubsub);
  return ForEachName(names, [&](const std::string& name) -> Status {
    SLUICE_RETURN_IF_ERROR(CheckDeadLetterTopic(service, name, patch.resource));
    Json changes = patch.resource;
    SLUICE_RETURN_IF_ERROR(SetOrderingLabel(service, name, is_new, &changes));
    if (is_new) {
      SLUICE_ASSIGN_OR_RETURN(const Json created, service.Put(name, changes));
      PrintName(created, is_json_);
      return absl::OkStatus();
    }
    SLUICE_RETURN_IF_ERROR(
        CheckNoCredentialMoves(service, name, patch,
                               {"pushConfig", "pushEndpoint", "--push-auth-service-account",
                                "--push-auth-token-audience"}));
    const RemovedSettings removed(service, name, patch, {"pushConfig"});
    const Json update = {{"subscription", changes}, {"updateMask", patch.mask}};
    SLUICE_ASSIGN_OR_RETURN(const Json updated, service.Patch(name, "", update));
    PrintChange(updated, "updated", is_json_);
    removed.Warn(updated);
    return absl::OkStatus();
  });
}

CommandResult SubscriptionCommands::Purge(const std::vector<std::string>& names) const {
  const Json request = Json::object({{"time", kEndOfTime}});
  const PublicApi service(server_, PublicApi::kPubsub);
  return ForEachName(names, [&](const std::string& name) -> Status {
    SLUICE_RETURN_IF_ERROR(service.Call(name, "seek", request, PublicApi::kEmpty).status());
    PrintChange({{"name", name}, {"purged", true}}, "purged", is_json_);
    return absl::OkStatus();
  });
}

CommandResult SubscriptionCommands::Seek(const std::vector<std::string>& names) const {
  std::string target;
  if (!snapshot_.empty()) {
    target = names_.Snapshot(snapshot_);
    SLUICE_RETURN_IF_ERROR(SnapshotName::Parse(target).status());
  } else {
    if (seek_time_.empty()) return InvalidArgument("--time or --snapshot is required");
    SLUICE_ASSIGN_OR_RETURN(target, ParseMoment("time", seek_time_));
  }
  return ForEachName(names, [&](const std::string& name) { return SeekOne(name, target); });
}

Status SubscriptionCommands::SeekOne(const std::string& name, const std::string& target) const {
  requests::PreviewSeek preview{.subscription = name};
  (snapshot_.empty() ? preview.time : preview.snapshot) = target;
  const auto counts = PostAdmin<responses::SeekPreview>(server_, "messages:preview-seek", preview);
  const Json request = Json::object({{snapshot_.empty() ? "time" : "snapshot", target}});
  Json done = request;
  done["name"] = name;
  const PublicApi service(server_, PublicApi::kPubsub);
  if (!is_dry_run_) {
    // The seek does not depend on the preview, which is not part of Google's API.
    SLUICE_RETURN_IF_ERROR(service.Call(name, "seek", request, PublicApi::kEmpty).status());
  } else if (counts.ok()) {
    done.update(responses::ToJson(*counts));
  } else {
    return WithPrefix("cannot preview the seek", counts.status());
  }
  if (counts.ok()) PrintSeekCounts(name, *counts);
  if (!seek_time_.empty()) WarnIfNothingIsRetained(service, name);
  PrintChange(done, (is_dry_run_ ? "dry run; not moved to " : "moved to ") + target, is_json_);
  return absl::OkStatus();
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

CommandResult SubscriptionCommands::Peek(const std::vector<std::string>& names) const {
  const std::string& subscription = names.front();
  requests::PeekMessages body{.subscription = subscription};
  if (!after_.empty()) body.after = after_;
  if (!search_.empty()) body.filter = search_;
  std::uint64_t left = count_max_;
  std::string last_id;
  SLUICE_RETURN_IF_ERROR(
      ListAdmin(server_, kPeekMessages, body, &left, [&](const responses::Message& message) {
        last_id = message.message_id;
        if (is_json_) {
          PrintJson(message);
        } else {
          PrintPeeked(message);
        }
      }));
  // In a pipe, the user would not otherwise notice that the results are incomplete.
  if (!search_.empty() && left == 0) {
    FlushOutput();  // so that a terminal shows the warning last
    PrintError(
        "warning: the search stopped after {}, and more may match; raise --limit, or continue with "
        "--after {}",
        Counted(count_max_, "message"), last_id);
  }
  return ExitCode::kOk;
}

}  // namespace

void AddSubscriptionCommands(Registry& registry) {
  registry.Make<SubscriptionCommands>()->AddTo(registry);
}

}  // namespace sluice::cli
