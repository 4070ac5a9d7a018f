// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/messages.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "admin/explain/message_waits.h"
#include "admin/explain/task.h"
#include "admin/submit_all.h"
#include "api/pubsub/inactive_settings.h"
#include "base/text.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;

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

Json MessageWaitsToJson(const std::vector<core::MessageWait>& waits, Time now) {
  Json list = Json::array();
  for (const core::MessageWait& wait : waits) {
    Json entry = {{"reason", NameOf(wait.reason)}, {"text", DescribeWait(wait, now)}};
    if (wait.until) entry["until"] = TimeText(*wait.until);
    list.push_back(std::move(entry));
  }
  return list;
}

std::string SummaryOfWaits(const std::vector<core::MessageWait>& waits, Time now) {
  return waits.empty() ? "nothing blocks it; it is about to be delivered"
                       : DescribeWait(waits.front(), now);
}

Json ReceiverToJson(const core::ReceiverStats& receiver) {
  Json json = {{"kind", receiver.is_stream ? "stream" : "pull"}};
  if (!receiver.is_stream) return json;
  json["peer"] = receiver.peer;
  if (!receiver.client_id.empty()) json["client_id"] = receiver.client_id;
  json["outstanding_messages"] = receiver.outstanding;
  json["outstanding_bytes"] = receiver.outstanding_bytes;
  if (receiver.outstanding_max > 0) json["outstanding_messages_max"] = receiver.outstanding_max;
  if (receiver.outstanding_bytes_max > 0) {
    json["outstanding_bytes_max"] = receiver.outstanding_bytes_max;
  }
  if (receiver.is_behind) json["does_not_read"] = true;
  return json;
}

/// The configured and the effective retention.
Json RetentionToJson(const std::optional<Duration>& asked,
                     const std::optional<Duration>& effective) {
  Json json = Json::object();
  if (asked) json["asked"] = DurationText(*asked);
  json["effective"] = DurationText(effective.value_or(absl::ZeroDuration()));
  return json;
}

Json PushToJson(const core::SubscriptionExplanation& e) {
  Json json = {{"endpoint", e.resource.config.push->endpoint},
               {"requests_open", e.pushes_open},
               {"requests_allowed", e.pushes_allowed}};
  if (!e.push_failure) return json;
  const core::PushOutcome& outcome = e.push_failure->outcome;
  Json failure = {{"time", TimeText(e.push_failure->time)}, {"outcome", NameOf(outcome.kind)}};
  if (outcome.kind == core::PushOutcome::Kind::kRefused) {
    failure["http_status"] = outcome.http_status;
  }
  if (!outcome.message.empty()) failure["message"] = outcome.message;
  json["last_failure"] = std::move(failure);
  return json;
}

/// Probable errors in the configuration that are not a reason to wait.
Json WarningsOf(const core::SubscriptionExplanation& e) {
  Json warnings = Json::array();
  const auto warn = [&warnings](std::string_view reason, std::string text) {
    warnings.push_back({{"reason", reason}, {"text", std::move(text)}});
  };
  if (e.resource.is_topic_deleted && !e.resource.is_detached) {
    warn("TOPIC_DELETED", "its topic was deleted: it receives no new messages");
  }
  if (const auto& policy = e.resource.config.dead_letters) {
    const std::string topic = policy->topic.ToString();
    if (e.is_dead_letter_topic_gone) {
      warn("DEAD_LETTER_TOPIC_DELETED",
           fmt::format(
               "dead letter topic {} was deleted: failing messages are redelivered indefinitely",
               topic));
    } else if (e.dead_letter_subscriptions == 0) {
      warn(
          "DEAD_LETTERS_UNREAD",
          fmt::format("dead letter topic {} has no subscription: messages forwarded there are lost",
                      topic));
    }
  }
  if (const std::string_view field = api::ExportField(e.resource.config); !field.empty()) {
    warn("EXPORT_INACTIVE",
         fmt::format("its {} is inactive: messages stay in the backlog until they are pulled",
                     field));
  }
  if (e.retention < e.resource.config.retention) {
    warn("RETENTION_CUT",
         fmt::format("messages are kept for {}, not {}: pubsub.retention_max",
                     DurationText(e.retention), DurationText(e.resource.config.retention)));
  }
  return warnings;
}

Json MessageToJson(const core::MessageExplanation& message, Time now) {
  Json json = {{"message_id", fmt::format("{}", message.sequence)},
               {"failures", message.failures},
               {"summary", SummaryOfWaits(message.waits, now)},
               {"waits", MessageWaitsToJson(message.waits, now)}};
  if (message.batch) {
    json["publish_time"] = TimeText(message.batch->publish_time);
    const core::MessageView view = message.batch->At(message.sequence);
    if (!view.ordering_key().empty()) json["ordering_key"] = std::string(view.ordering_key());
  }
  if (message.holder) json["receiver"] = ReceiverToJson(*message.holder);
  return json;
}

Json TopicToJson(const core::TopicExplanation& e, Time now) {
  Json json = {{"name", e.resource.name.ToString()},
               {"now", TimeText(now)},
               {"retention", RetentionToJson(e.resource.config.retention, e.retention)},
               {"subscriptions", e.subscriptions},
               {"snapshots", e.snapshots},
               {"messages_published", e.end}};
  json["warnings"] = Json::array();
  if (api::HasIngestion(e.resource.config)) {
    json["warnings"].push_back(
        {{"reason", "INGESTION_INACTIVE"},
         {"text", "its ingestion is inactive: it receives only published messages"}});
  }
  if (e.end > 0) json["last_publish_time"] = TimeText(e.end_time);
  if (e.first_kept <= e.end) json["first_message_kept"] = fmt::format("{}", e.first_kept);
  if (e.subscriptions > 0) {
    json["summary"] = fmt::format("{} subscriptions receive its messages", e.subscriptions);
  } else if (e.retention) {
    json["summary"] = fmt::format(
        "it has no subscription: messages are kept for {}, and a new subscription can seek to them",
        DurationText(*e.retention));
  } else {
    json["summary"] = "it has no subscription and no retention: published messages are dropped";
  }
  return json;
}

Json PeekedToJson(const core::MessageExplanation& message, Time now) {
  Json json = MessageToJson(message, now);
  const core::MessageView view = message.batch->At(message.sequence);
  json["data"] = absl::Base64Escape(absl::string_view(view.data().data(), view.data().size()));
  Json attributes = Json::object();
  view.ForEachAttribute([&attributes](std::string_view key, std::string_view value) {
    attributes[std::string(key)] = std::string(value);
  });
  if (!attributes.empty()) json["attributes"] = std::move(attributes);
  return json;
}

Json PageToJson(const core::MessagePage& page, Time now) {
  Json json = {{"messages", Json::array()}};
  core::MessageSequence next_after = page.next_after;
  std::size_t bytes = 0;
  core::MessageSequence last = 0;
  for (const core::MessageExplanation& message : page.messages) {
    bytes += message.batch->payload->SizeOf(message.sequence - message.batch->first);
    if (last != 0 && bytes > kPeekBytesMax) {
      next_after = last;
      break;
    }
    json["messages"].push_back(PeekedToJson(message, now));
    last = message.sequence;
  }
  if (next_after != 0) json["next_after"] = fmt::format("{}", next_after);
  return json;
}

StatusOr<core::MessageSequence> ParseMessageId(std::string_view text) {
  const auto id = ParseNumber<core::MessageSequence>(text);
  if (!id) return InvalidArgument("\"{}\" is not a message id, which is a decimal number", text);
  return *id;
}

StatusOr<engine::MessageCommand> ParseExplain(std::string_view name) {
  SLUICE_ASSIGN_OR_RETURN(const std::string decoded, DecodeName(name));
  if (CollectionOf(decoded) == TopicCollection::kName) {
    SLUICE_ASSIGN_OR_RETURN(TopicName topic, TopicName::Parse(decoded));
    return engine::MessageCommand(engine::ExplainTopic{std::move(topic)});
  }
  engine::ExplainSubscription command;
  std::string_view subscription = decoded;
  if (const std::size_t at = subscription.find(kMessagesPart); at != std::string_view::npos) {
    SLUICE_ASSIGN_OR_RETURN(command.message,
                            ParseMessageId(subscription.substr(at + kMessagesPart.size())));
    subscription = subscription.substr(0, at);
  }
  SLUICE_ASSIGN_OR_RETURN(command.name, SubscriptionName::Parse(subscription));
  return engine::MessageCommand(std::move(command));
}

StatusOr<engine::PeekMessages> ParsePeek(std::string_view body) {
  SLUICE_ASSIGN_OR_RETURN(const Json json,
                          ParseObject(body, {"subscription", "after", "page_size"}));
  engine::PeekMessages command;
  const Json name = json.value("subscription", Json());
  if (!name.is_string()) return InvalidArgument("subscription: is required, as a string");
  SLUICE_ASSIGN_OR_RETURN(command.name, SubscriptionName::Parse(name.get<std::string>()));
  if (json.contains("after")) {
    if (!json["after"].is_string()) return InvalidArgument("after: must be a string");
    SLUICE_ASSIGN_OR_RETURN(command.after, ParseMessageId(json["after"].get<std::string>()));
  }
  SLUICE_ASSIGN_OR_RETURN(command.count_max, PageSize(json, kPeekPageDefault, kPeekPageMax));
  return command;
}

}  // namespace

Json SubscriptionToJson(const core::SubscriptionExplanation& e, Time now) {
  const core::SubscriptionStats& stats = e.stats;
  Json json = {{"name", e.resource.name.ToString()},
               {"topic", e.resource.topic.ToString()},
               {"now", TimeText(now)},
               {"summary", SummaryOfWaits(e.waits, now)},
               {"waits", MessageWaitsToJson(e.waits, now)},
               {"warnings", WarningsOf(e)},
               {"backlog", stats.backlog},
               {"leased", stats.leased},
               {"waiting", stats.held - stats.leased},
               {"retention", RetentionToJson(e.resource.config.retention, e.retention)},
               {"receiver_count", e.receiver_count},
               {"receivers", Json::array()}};
  json["since_start"] = {{"delivered", stats.delivered},
                         {"acknowledged", stats.acknowledged},
                         {"failed", stats.failed}};
  if (stats.oldest_unacked) json["oldest_unacked_time"] = TimeText(*stats.oldest_unacked);
  for (const core::ReceiverStats& receiver : e.receivers) {
    json["receivers"].push_back(ReceiverToJson(receiver));
  }
  if (e.resource.config.push) json["push"] = PushToJson(e);
  if (const auto& policy = e.resource.config.dead_letters) {
    json["dead_letters"] = {{"topic", policy->topic.ToString()},
                            {"delivery_attempts_max", policy->delivery_attempts_max},
                            {"subscriptions", e.dead_letter_subscriptions},
                            {"sent", stats.dead_lettered}};
  }
  if (e.message) json["message"] = MessageToJson(*e.message, now);
  return json;
}

std::string_view NameOf(core::PushOutcome::Kind kind) {
  switch (kind) {
    case core::PushOutcome::Kind::kAcknowledged:
      return "acknowledged";
    case core::PushOutcome::Kind::kRefused:
      return "refused";
    case core::PushOutcome::Kind::kTimedOut:
      return "timed_out";
    case core::PushOutcome::Kind::kConnectionFailed:
      break;
  }
  return "connection_failed";
}

bool MessageExplainer::IsFor(std::string_view name) {
  const std::string_view collection = CollectionOf(name);
  return collection == SubscriptionCollection::kName || collection == TopicCollection::kName;
}

template <typename T, typename Render>
void MessageExplainer::Query(engine::MessageCommand command, const Respond& respond,
                             Render render) {
  SubmitAll(engine_, worker_, Commands(std::move(command)),
            [this, respond, render](const std::vector<engine::Reply>& replies) {
              if (!replies[0].ok()) return respond(ErrorResponse(replies[0].status()));
              const T& found = std::get<T>(std::get<engine::MessageResult>(*replies[0]));
              respond(JsonResponse(200, render(found, engine_.now())));
            });
}

void MessageExplainer::Explain(std::string_view name, const Respond& respond) {
  StatusOr<engine::MessageCommand> command = ParseExplain(name);
  if (!command.ok()) return respond(ErrorResponse(command.status()));
  if (std::holds_alternative<engine::ExplainTopic>(*command)) {
    return Query<core::TopicExplanation>(*std::move(command), respond, &TopicToJson);
  }
  Query<core::SubscriptionExplanation>(*std::move(command), respond, &SubscriptionToJson);
}

void MessageExplainer::Peek(std::string_view body, const Respond& respond) {
  StatusOr<engine::PeekMessages> command = ParsePeek(body);
  if (!command.ok()) return respond(ErrorResponse(command.status()));
  Query<core::MessagePage>(*std::move(command), respond, &PageToJson);
}

}  // namespace sluice::admin
