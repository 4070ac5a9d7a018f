// SPDX-License-Identifier: Apache-2.0
#include "server/data_warnings.h"

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/job_declarations.h"
#include "config/messaging_declarations.h"
#include "config/queue_apply.h"
#include "core/messages/resources.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/job_records.h"
#include "engine/records/message_records.h"
#include "engine/records/task_records.h"
#include "engine/recovery/backup.h"
#include "server/declarations.h"
#include "server/declared_jobs.h"
#include "store/rocksdb_store.h"

namespace sluice::server {
namespace {

using StoredQueues = std::map<QueueName, core::Queue>;
using StoredTopics = std::map<TopicName, core::Topic>;
using StoredSubscriptions = std::map<SubscriptionName, core::Subscription>;

/// Warns of the stored jobs that have left the file, and says whether a start would delete them.
void WarnOfUndeclaredJobs(const Settings& settings, env::FileSystem& files,
                          const store::Store& store, telemetry::Logger& log) {
  const config::JobDeclarations& declared = settings.config.jobs;
  std::set<std::string> names;
  for (const config::JobDeclaration& each : declared.list) names.insert(each.name.ToString());
  const config::AppliedJobs applied = ReadDeclaredJobs(settings.options, files, &store);
  std::vector<core::Job> stored;
  const auto read = [&](std::string_view key, std::string_view value) -> Status {
    core::Job job;
    job.name = key.substr(1);
    auto definition = std::make_shared<core::JobDefinition>();
    SLUICE_ASSIGN_OR_RETURN(definition->settings, engine::DecodeJobSettings(value));
    job.definition = std::move(definition);
    SLUICE_ASSIGN_OR_RETURN(
        job.progress,
        engine::ReadOrDefault(store, store::NamedKey(store::Family::kJobProgress, job.name),
                              engine::DecodeJobProgress));
    stored.push_back(std::move(job));
    return {};
  };
  IgnoreError(engine::ScanFamily(store, store::Family::kJob, read),
              "a running server may have replaced a file");
  const std::set<std::string> deleted = config::UnlistedJobsToDelete(declared, applied, stored);
  std::vector<core::JobWarning> warnings;
  for (const core::Job& job : stored) {
    const bool follows_cron = job.definition->settings.is_from_cron_file && declared.cron_names;
    if (deleted.contains(job.name)) {
      warnings.push_back({"job_undeclared", job.name,
                          "the configuration file no longer declares this job, so the next start "
                          "or reload deletes it"});
    } else if (job.progress.was_declared && !names.contains(job.name) && !follows_cron) {
      warnings.push_back(core::UndeclaredJobWarning(job.name));
    }
  }
  LogJobWarnings(warnings, log);
}

/// Reads all queues, topics or subscriptions, by their names.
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

/// A conflict stops a single server's start. It is still only a warning here, because a running
/// server may have changed the queue since it last wrote its store.
void WarnOfQueueConflicts(const Settings& settings, const SigningFile& signing,
                          const store::Store& store, telemetry::Logger& log) {
  const auto queues =
      ReadStoredResources<StoredQueues>(store, store::Family::kQueue, engine::DecodeQueue);
  if (!queues.ok()) return;  // a running server may have replaced a file
  core::TaskLimits limits = settings.options.limits;
  limits.signing_secrets = signing.secrets();
  limits.compatibility = Compatibility(settings.options.strict, nullptr);
  for (const config::QueueDeclaration& each : settings.config.queues) {
    const auto stored = queues->find(each.name);
    if (stored == queues->end()) continue;
    const Status status = config::CheckDeclaredUpdate(each, stored->second, limits);
    if (status.ok()) continue;
    log.Warn("queue_conflict",
             {{"queue", each.name.ToString()},
              {"reason", Message(status)},
              {"advice",
               "the queue's entry conflicts with a stored setting, so a single server would not "
               "start, and a cluster would not apply the entry; add that setting to the entry, "
               "with a value that fits"}});
  }
}

/// Until 0.9.0, every subscription got this expiration by default, which we cannot tell from a
/// choice. A declared subscription expires only if its declaration says so.
void WarnOfDefaultExpiration(const config::MessagingDeclarations& declared,
                             StoredSubscriptions subscriptions, telemetry::Logger& log) {
  for (const config::SubscriptionDeclaration& each : declared.subscriptions)
    subscriptions.erase(each.name);
  for (const auto& [name, subscription] : subscriptions) {
    if (subscription.config.expiration != core::kExpirationDefault) continue;
    log.Warn("subscription_will_expire",
             {{"subscription", name.ToString()},
              {"reason", "after 31 days without use, it is deleted with its backlog"},
              {"advice",
               "to keep it, run: sluice subscriptions update NAME --expiration-period never"}});
  }
}

/// Adds the declared resources, and the declared retentions and dead letter policies, as a start
/// would.
void OverlayDeclarations(const config::MessagingDeclarations& declared, StoredTopics* topics,
                         StoredSubscriptions* subscriptions) {
  for (const config::TopicDeclaration& each : declared.topics) {
    const auto [topic, is_new] = topics->try_emplace(each.name);
    if (each.config.retention && (is_new || !each.origin.only_creates))
      topic->second.config.retention = each.config.retention;
  }
  for (const config::SubscriptionDeclaration& each : declared.subscriptions) {
    const auto [subscription, is_new] = subscriptions->try_emplace(each.name);
    if (is_new) subscription->second.topic = each.topic;
    if (is_new || (!each.is_partial && !each.origin.only_creates))
      subscription->second.config.dead_letters = each.config.dead_letters;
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

void WarnOfStoredResources(const Settings& settings, const SigningFile& signing,
                           env::FileSystem& files, telemetry::Logger& log) {
  const config::ServerOptions& options = settings.options;
  const auto store =
      store::OpenRocksDb({.path = env::JoinPath(options.data_dir, engine::kStoreDirName),
                          .create_if_missing = false,
                          .is_read_only = true});
  if (!store.ok()) return;  // there may be none yet
  WarnOfUndeclaredJobs(settings, files, **store, log);
  WarnOfQueueConflicts(settings, signing, **store, log);

  auto topics =
      ReadStoredResources<StoredTopics>(**store, store::Family::kTopic, engine::DecodeTopic);
  auto subscriptions = ReadStoredResources<StoredSubscriptions>(
      **store, store::Family::kSubscription, engine::DecodeSubscription);
  if (!topics.ok() || !subscriptions.ok()) return;  // a running server may have replaced a file
  const config::MessagingDeclarations& declared = settings.config.messaging;
  if (!options.strict) WarnOfDefaultExpiration(declared, *subscriptions, log);
  if (options.message_limits.topic_retention_default == absl::ZeroDuration()) {
    OverlayDeclarations(declared, &*topics, &*subscriptions);
    WarnOfUnkeptDeadLetters(*topics, *subscriptions, log);
  }
}

}  // namespace sluice::server
