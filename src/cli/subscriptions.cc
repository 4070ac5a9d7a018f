// SPDX-License-Identifier: Apache-2.0
#include "cli/subscriptions.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "admin/explain/messages.h"
#include "base/message_names.h"
#include "cli/admin_client.h"
#include "cli/explain.h"
#include "cli/resources.h"
#include "cli/terminal.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kDataShownMax = 60;
constexpr const char* kSubscription = "S or projects/P/subscriptions/S";

/// The beginning of the data, without an incomplete character at the end.
std::string DataPreview(const Json& message) {
  std::string data;
  if (!absl::Base64Unescape(message.value("data", ""), &data)) return "";
  if (data.size() <= kDataShownMax) return data;
  std::size_t end = kDataShownMax;
  constexpr std::size_t kContinuationBytesMax = 3;
  while (end > kDataShownMax - kContinuationBytesMax &&
         (static_cast<unsigned char>(data[end]) >> 6) == 2) {
    --end;
  }
  return data.substr(0, end) + "...";
}

void PrintPeeked(const Json& message) {
  PrintLine("{:<10} {:<28} {}", message.value("message_id", ""), message.value("publish_time", ""),
            DataPreview(message));
  if (message.contains("ordering_key")) {
    PrintLine("{:<10} key {}", "", message.value("ordering_key", ""));
  }
  for (const Json& wait : message.value("waits", Json::array())) {
    PrintLine("{:<10} {}", "", wait.value("text", ""));
  }
}

/// Age of the oldest unacknowledged message in whole seconds.
std::string AgeText(const Json& subscription) {
  Time now;
  Time oldest;
  if (!absl::ParseTime(absl::RFC3339_full, subscription.value("now", ""), &now, nullptr) ||
      !absl::ParseTime(absl::RFC3339_full, subscription.value("oldest_unacked_time", ""), &oldest,
                       nullptr)) {
    return "-";
  }
  return absl::FormatDuration(absl::Trunc(now - oldest, absl::Seconds(1)));
}

void PrintSubscriptionRow(const Json& subscription) {
  PrintLine("{:>9} {:>9} {:>12}  {:<12}  {}", subscription.value("backlog", 0),
            subscription.value("leased", 0), AgeText(subscription),
            ValueText(subscription, "/waits/0/reason", "-"), ValueText(subscription, "/name", "-"));
}

}  // namespace

void SubscriptionCommands::AddTo(CLI::App* app) {
  command_ = app->add_subcommand("subscriptions",
                                 "Create, list and delete subscriptions, and show their backlogs.");
  command_->require_subcommand(1);
  AddCreate();
  list_ =
      command_->add_subcommand("list", "List the subscriptions of a project and their backlogs.");
  list_->add_option("PROJECT", project_, "P or projects/P [default: --project]");
  AddLimitOption(list_, &limit_);
  peek_ = command_->add_subcommand("peek", "Show messages in the backlog without leasing them.");
  show_ = command_->add_subcommand("show", "Show all settings of a subscription.");
  delete_ = command_->add_subcommand("delete",
                                     "Delete subscriptions with their backlogs. This cannot be "
                                     "undone.");
  for (CLI::App* command : {peek_, show_}) {
    command->add_option("SUBSCRIPTION", subscriptions_, kSubscription)->required()->expected(1);
  }
  delete_->add_option("SUBSCRIPTION", subscriptions_, fmt::format("{}; one or more", kSubscription))
      ->required();
  peek_->add_option("--max,--limit", count_max_, "Maximum number of messages")
      ->check(&CheckCount)
      ->capture_default_str();
  peek_->add_option("--after", after_, "Start after the message with this ID");
  for (CLI::App* command : {create_, list_, show_, peek_, delete_}) {
    command->add_flag("--json", is_json_, "Print JSON, one object per line");
    names_.AddProjectOption(command);
    AddServerOption(command, &server_);
  }
}

void SubscriptionCommands::AddCreate() {
  create_ = command_->add_subcommand("create", "Create subscriptions to a topic.");
  create_->add_option("SUBSCRIPTION", subscriptions_, fmt::format("{}; one or more", kSubscription))
      ->required();
  create_->add_option("--topic", new_.topic, "T or projects/P/topics/T")->required();
  create_
      ->add_option("--ack-deadline", new_.ack_deadline,
                   "Redeliver a message that is not acknowledged within this time")
      ->type_name("DURATION");
  create_->add_option("--message-filter", new_.filter,
                      "Deliver only messages that match this filter");
  create_->add_option("--push-endpoint", new_.push_endpoint, "Push messages to this URL");
  auto* const topic =
      create_->add_option("--dead-letter-topic", new_.dead_letter_topic,
                          "Topic for messages whose delivery attempts are exhausted");
  create_
      ->add_option("--max-delivery-attempts", new_.attempts_max,
                   "Attempts before a message becomes a dead letter")
      ->needs(topic);
  create_->add_flag("--enable-message-ordering", new_.is_ordered,
                    "Deliver messages with the same ordering key in order");
  create_->add_flag("--enable-exactly-once-delivery", new_.is_exactly_once,
                    "Never redeliver an acknowledged message");
}

CommandResult SubscriptionCommands::Run() const {
  if (*list_) return List();
  const std::vector<std::string> names = names_.All(subscriptions_, &ShortNames::Subscription);
  // Checks all names before the first call, so that a typo changes nothing.
  for (const std::string& each : names) {
    SLUICE_RETURN_IF_ERROR(SubscriptionName::Parse(each).status());
  }
  const PublicApi service(server_, PublicApi::kPubsub);
  if (*create_) return Create(names);
  if (*delete_) return DeleteNamed(service, names, is_json_);
  if (*peek_) return Peek(names.front());
  SLUICE_ASSIGN_OR_RETURN(const Json subscription, service.Get(names.front(), ""));
  PrintResource(subscription, is_json_);
  return ExitCode::kOk;
}

StatusOr<Json> SubscriptionCommands::NewSubscription() const {
  const auto topic_name = [this](const std::string& text) -> StatusOr<std::string> {
    SLUICE_ASSIGN_OR_RETURN(const TopicName topic, TopicName::Parse(names_.Topic(text)));
    return topic.ToString();
  };
  Json resource;
  SLUICE_ASSIGN_OR_RETURN(resource["topic"], topic_name(new_.topic));
  if (!new_.filter.empty()) resource["filter"] = new_.filter;
  if (!new_.push_endpoint.empty()) resource["pushConfig"]["pushEndpoint"] = new_.push_endpoint;
  if (new_.is_ordered) resource["enableMessageOrdering"] = true;
  if (new_.is_exactly_once) resource["enableExactlyOnceDelivery"] = true;
  if (!new_.ack_deadline.empty()) {
    SLUICE_ASSIGN_OR_RETURN(resource["ackDeadlineSeconds"],
                            ParseSeconds("ack-deadline", new_.ack_deadline));
  }
  if (!new_.dead_letter_topic.empty()) {
    Json& policy = resource["deadLetterPolicy"];
    SLUICE_ASSIGN_OR_RETURN(policy["deadLetterTopic"], topic_name(new_.dead_letter_topic));
    if (new_.attempts_max) policy["maxDeliveryAttempts"] = *new_.attempts_max;
  }
  return resource;
}

CommandResult SubscriptionCommands::Create(const std::vector<std::string>& names) const {
  SLUICE_ASSIGN_OR_RETURN(const Json subscription, NewSubscription());
  const PublicApi service(server_, PublicApi::kPubsub);
  return ForEachName(names, [&](const std::string& name) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const Json created, service.Put(name, subscription));
    PrintName(created, is_json_);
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
  if (!is_json_) {
    PrintLine("{:>9} {:>9} {:>12}  {:<12}  {}", "BACKLOG", "LEASED", "OLDEST", "WAITS FOR", "NAME");
  }
  for (const std::string& name : names) {
    const StatusOr<Json> subscription = FetchExplanation(server_, name);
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
  int left = count_max_;
  while (left > 0) {
    body["page_size"] = std::min(left, admin::kPeekPageMax);
    AdminRequest request;
    request.server = server_;
    request.path = "/admin/v1/messages:peek";
    request.json_body = BodyOf(body);
    SLUICE_ASSIGN_OR_RETURN(const Json response, CallAdmin(request));
    for (const Json& message : response.value("messages", Json::array())) {
      if (is_json_) PrintJson(message);
      if (!is_json_) PrintPeeked(message);
      --left;
    }
    // A page may be short or empty because of a filter or a read from disk.
    if (!response.contains("next_after")) break;
    body["after"] = response["next_after"];
  }
  return ExitCode::kOk;
}

}  // namespace sluice::cli
