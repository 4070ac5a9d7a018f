// SPDX-License-Identifier: Apache-2.0
#include "server/data_warnings.h"

#include <map>
#include <set>
#include <string_view>

#include "config/messaging_declarations.h"
#include "core/messages/resources.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/message_records.h"

namespace sluice::server {
namespace {

using StoredTopics = std::map<TopicName, core::Topic>;
using StoredSubscriptions = std::map<SubscriptionName, core::Subscription>;

/// Reads all topics or subscriptions, by their names.
template <typename Map>
StatusOr<Map> ReadStoredResources(const store::Store& store, store::Family family,
                                  StatusOr<typename Map::mapped_type> (*decode)(std::string_view)) {
  Map all;
  const auto read = [&](std::string_view, std::string_view value) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const auto resource, decode(value));
    all.emplace(resource.name, resource);
    return {};
  };
  SLUICE_RETURN_IF_ERROR(engine::ScanFamily(store, family, read));
  return all;
}

/// Until 0.9.0, every subscription got this expiration by default, which we cannot tell from a
/// choice. A declared subscription expires only if its declaration says so, and one that collects
/// another's dead letters is kept (KeepDeadLetterCollectors in core/messages/maintenance.cc).
void WarnOfDefaultExpiration(const config::MessagingDeclarations& declared,
                             StoredSubscriptions subscriptions, telemetry::Logger& log) {
  std::map<TopicName, std::set<SubscriptionName>> dead_letter_sources;
  for (const auto& [name, each] : subscriptions) {
    if (const auto& policy = each.config.dead_letters)
      dead_letter_sources[policy->topic].insert(name);
  }
  for (const config::SubscriptionDeclaration& each : declared.subscriptions)
    subscriptions.erase(each.name);
  for (const auto& [name, subscription] : subscriptions) {
    if (subscription.config.expiration != core::kExpirationDefault) continue;
    const std::set<SubscriptionName>& sources = dead_letter_sources[subscription.topic];
    const bool has_other_source = sources.size() > sources.count(name);
    if (has_other_source && !subscription.is_topic_deleted && !subscription.is_detached) continue;
    log.Warn("subscription_will_expire",
             {{"subscription", name.ToString()},
              {"reason", "after 31 days without use, it is deleted with its backlog"},
              {"advice",
               "to keep it, run: sluice subscriptions update NAME --expiration-period never"}});
  }
}

void WarnOfUnkeptDeadLetters(const StoredTopics& topics, const StoredSubscriptions& subscriptions,
                             telemetry::Logger& log) {
  std::set<TopicName> subscribed;
  for (const auto& [name, each] : subscriptions) {
    if (!each.is_topic_deleted && !each.is_detached) subscribed.insert(each.topic);
  }
  for (const auto& [name, each] : subscriptions) {
    const auto& policy = each.config.dead_letters;
    if (!policy || subscribed.contains(policy->topic)) continue;
    const auto topic = topics.find(policy->topic);  // it may be on another shard
    if (topic == topics.end() || topic->second.config.retention) continue;
    log.Warn("dead_letters_unread",
             {{"subscription", name.ToString()},
              {"dead_letter_topic", policy->topic.ToString()},
              {"reason",
               "the topic has neither a subscription nor a retention, so failing messages are "
               "redelivered, or in strict mode lost"},
              {"advice", "give the topic a subscription, or a short retention to discard them"}});
  }
}

}  // namespace

void WarnOfStoredResources(const Settings& settings, const store::Store& store,
                           telemetry::Logger& log) {
  const config::ServerOptions& options = settings.options;
  const auto topics =
      ReadStoredResources<StoredTopics>(store, store::Family::kTopic, engine::DecodeTopic);
  const auto subscriptions = ReadStoredResources<StoredSubscriptions>(
      store, store::Family::kSubscription, engine::DecodeSubscription);
  if (!topics.ok() || !subscriptions.ok()) return;
  if (!options.strict) WarnOfDefaultExpiration(settings.config.messaging, *subscriptions, log);
  if (options.message_limits.topic_retention_default == absl::ZeroDuration())
    WarnOfUnkeptDeadLetters(*topics, *subscriptions, log);
}

}  // namespace sluice::server
