// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/messages.h"

#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "admin/explain/message_causes.h"
#include "admin/messages/message_call.h"
#include "api/pubsub/inactive_settings.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

constexpr std::string_view kMessagesPart = "/messages/";

/// `topics` of `projects/P/topics/T`.
std::string_view CollectionOf(std::string_view name) {
  constexpr std::string_view kProjects = "projects/";
  if (!name.starts_with(kProjects)) return {};
  const std::size_t begin = name.find('/', kProjects.size());
  if (begin == std::string_view::npos) return {};
  const std::string_view rest = name.substr(begin + 1);
  return rest.substr(0, rest.find('/'));
}

/// The configured and the effective retention.
responses::Retention RetentionOf(const std::optional<Duration>& asked,
                                 const std::optional<Duration>& effective) {
  responses::Retention result;
  if (asked) result.asked = DurationText(*asked);
  result.effective = DurationText(effective.value_or(absl::ZeroDuration()));
  return result;
}

responses::PushState PushStateOf(const core::SubscriptionExplanation& e, MessageAccess access) {
  responses::PushState result;
  if (access.may_read_endpoint) result.endpoint = e.resource.config.push->endpoint;
  result.header_lines = access.header_lines;
  result.requests_open = e.pushes_open;
  result.requests_allowed = e.pushes_allowed;
  if (e.push_failure) result.last_failure = FailedPushOf(*e.push_failure, access.responses);
  return result;
}

/// Probable errors in the configuration that are not a reason to wait.
std::vector<responses::Reason> WarningsOf(const core::SubscriptionExplanation& e, Time now) {
  std::vector<responses::Reason> warnings;
  const auto warn = [&warnings](std::string_view reason, std::string text) {
    warnings.push_back({std::string(reason), std::move(text)});
  };
  if (e.resource.is_topic_deleted && !e.resource.is_detached) {
    warn("TOPIC_DELETED",
         "its topic was deleted, so it receives no new messages; create a new subscription to get "
         "more");
  }
  if (const auto& policy = e.resource.config.dead_letters) {
    const std::string topic = policy->topic.ToString();
    if (e.is_dead_letter_topic_gone) {
      warn("DEAD_LETTER_TOPIC_DELETED",
           fmt::format("dead letter topic {} was deleted: failing messages are redelivered until "
                       "they expire, unless you create the topic again",
                       topic));
    } else if (e.dead_letter_subscriptions == 0) {
      warn("DEAD_LETTERS_UNREAD",
           fmt::format("dead letter topic {} has no subscription, so nobody receives dead "
                       "letters, and failing messages may be redelivered until they expire; create "
                       "a subscription",
                       topic));
    }
  }
  if (const std::string_view field = api::ExportField(e.resource.config); !field.empty()) {
    warn("EXPORT_INACTIVE", fmt::format("its {} is inactive, because Sluice does not export "
                                        "messages; they stay in the backlog until they are pulled",
                                        field));
  }
  if (e.retention < e.resource.config.retention) {
    warn("RETENTION_CUT",
         fmt::format("messages are kept for {}, not {}, because the server's setting "
                     "pubsub.retention_max is lower",
                     DurationText(e.retention), DurationText(e.resource.config.retention)));
  }
  // A subscription with a short period is always in its last week, even while it is in use.
  const bool is_unused = e.resource.last_active + absl::Hours(2) <= now;
  if (is_unused && e.resource.ExpireTime() <= now + absl::Hours(7 * 24)) {
    warn(
        "EXPIRES_SOON",
        fmt::format("nobody uses this subscription, so it will be deleted with its messages at {}; "
                    "to keep it, receive from it or set its expiration period to never",
                    TimeText(e.resource.ExpireTime())));
  }
  return warnings;
}

/// The server remembers only its latest dead letters, so any other message that has left the
/// backlog may have become one too.
void MentionDeadLetter(const core::SubscriptionExplanation& e, responses::Message* message) {
  if (!e.resource.config.dead_letters || !message->waits || message->waits->empty()) return;
  responses::Reason& wait = message->waits->front();
  if (wait.reason != "DONE" && wait.reason != "NOT_STORED") return;
  wait.text = fmt::format(
      "it may have become a dead letter, which `sluice subscriptions dead-letters list {} --search "
      "{}` would find; if not, {}",
      e.resource.name.ToString(), message->message_id, wait.text);
  message->summary = wait.text;
}

responses::Topic TopicResponse(const core::TopicExplanation& e, Time now) {
  responses::Topic result;
  result.name = e.resource.name.ToString();
  result.now = TimeText(now);
  result.retention = RetentionOf(e.resource.config.retention, e.retention);
  result.subscriptions = e.subscriptions;
  result.snapshots = e.snapshots;
  result.messages_published = e.end;
  if (api::HasIngestion(e.resource.config)) {
    result.warnings.push_back({"INGESTION_INACTIVE",
                               "its ingestion is inactive, because Sluice does not import from "
                               "other services; it receives only published messages"});
  }
  if (e.unsubscribed.count > 0) AddUnsubscribed(e.unsubscribed, &result);
  if (e.end > 0) result.last_publish_time = TimeText(e.end_time);
  if (e.end > 0) result.last_message_id = fmt::to_string(e.last_id);
  if (e.first_kept <= e.end) result.first_message_kept = fmt::format("{}", e.first_kept_id);
  if (e.subscriptions > 0) {
    result.summary = e.subscriptions == 1
                         ? "1 subscription receives its messages"
                         : fmt::format("{} subscriptions receive its messages", e.subscriptions);
  } else if (e.retention) {
    result.summary = fmt::format(
        "it has no subscription: messages are kept for {}, and a new subscription can get them "
        "with `sluice subscriptions seek`",
        DurationText(*e.retention));
  } else {
    result.summary =
        "it has no subscription and no retention: published messages are dropped until you create "
        "a subscription";
  }
  return result;
}

StatusOr<engine::MessageCommand> ParseExplain(std::string_view name) {
  SLUICE_ASSIGN_OR_RETURN(const std::string decoded, DecodeName(name));
  if (CollectionOf(decoded) == TopicCollection::kName) {
    SLUICE_ASSIGN_OR_RETURN(TopicName topic, TopicName::Parse(decoded));
    return engine::MessageCommand(engine::ExplainTopic{std::move(topic)});
  }
  engine::ExplainSubscription command;
  std::string_view subscription = decoded;
  if (const std::size_t at = MessageResourceOf(decoded).size();
      subscription.substr(at).starts_with(kMessagesPart)) {
    SLUICE_ASSIGN_OR_RETURN(command.message,
                            ParseMessageId(subscription.substr(at + kMessagesPart.size())));
    subscription = subscription.substr(0, at);
  }
  SLUICE_ASSIGN_OR_RETURN(command.name, SubscriptionName::Parse(subscription));
  return engine::MessageCommand(std::move(command));
}

}  // namespace

responses::Subscription SubscriptionResponse(const core::SubscriptionExplanation& e, Time now,
                                             MessageAccess access) {
  const core::SubscriptionStats& stats = e.stats;
  responses::Subscription result;
  result.name = e.resource.name.ToString();
  result.topic = e.resource.topic.ToString();
  result.now = TimeText(now);
  result.summary = SummaryOfWaits(e.waits, now);
  result.waits = ReasonsOfWaits(e.waits, now);
  result.warnings = WarningsOf(e, now);
  result.backlog = stats.backlog;
  if (stats.duplicate_letters > 0) result.duplicate_dead_letters = stats.duplicate_letters;
  result.leased = stats.leased;
  result.waiting = stats.held - stats.leased;
  result.retention = RetentionOf(e.resource.config.retention, e.retention);
  result.receiver_count = e.receiver_count;
  result.receivers.emplace();
  result.since_start = {
      .delivered = stats.delivered, .acknowledged = stats.acknowledged, .failed = stats.failed};
  if (stats.oldest_unacked) result.oldest_unacked_time = TimeText(*stats.oldest_unacked);
  for (const core::ReceiverStats& receiver : e.receivers) {
    result.receivers->push_back(ReceiverResponse(receiver));
  }
  if (e.resource.config.push) result.push = PushStateOf(e, access);
  if (const auto& policy = e.resource.config.dead_letters) {
    result.dead_letters = {.topic = policy->topic.ToString(),
                           .delivery_attempts_max = policy->delivery_attempts_max,
                           .subscriptions = e.dead_letter_subscriptions,
                           .sent = e.dead_letters_sent};
  }
  if (!e.push_failures.empty()) {
    result.push_failures = FailedPushesOf(e.push_failures, access.responses);
  }
  if (e.resource.config.is_ordered) {
    result.ordering = e.is_one_at_a_time ? "ONE_AT_A_TIME" : "SEVERAL_AT_A_TIME";
  }
  if (e.message) {
    MentionDeadLetter(e, &result.message.emplace(MessageResponse(*e.message, now, access)));
  }
  AddSubscriptionCauses(e, access, &result);
  return result;
}

bool NamesTopicOrSubscription(std::string_view name) {
  const std::string_view collection = CollectionOf(name);
  return collection == SubscriptionCollection::kName || collection == TopicCollection::kName;
}

std::string_view MessageResourceOf(std::string_view name) {
  int slashes = 0;
  for (std::size_t i = 0; i < name.size(); ++i) {
    if (name[i] == '/' && ++slashes == 4) return name.substr(0, i);
  }
  return name;
}

AsyncResponse ExplainMessages(Steps& steps, std::string_view name, MessageAccess access) {
  SLUICE_CO_ASSIGN_OR_RETURN(const engine::MessageCommand command, ParseExplain(name));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto result, co_await steps.Run<engine::MessageResult>(command));
  if (const auto* topic = std::get_if<core::TopicExplanation>(&result))
    co_return OkResponse(TopicResponse(*topic, steps.now()));
  const auto& subscription = std::get<core::SubscriptionExplanation>(result);
  co_return OkResponse(SubscriptionResponse(subscription, steps.now(), access));
}

}  // namespace sluice::admin
