// SPDX-License-Identifier: Apache-2.0
#include "core/messages/maintenance.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/messages/causes.h"
#include "core/messages/release.h"
#include "core/messages/seek.h"
#include "core/messages/snapshot_commands.h"
#include "core/messages/subscription_commands.h"
#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

constexpr Duration kLeaseMax = absl::Minutes(10);
// Each release is a range tombstone in the store, which slows down scans.
constexpr MessageSequence kEarlyReleaseMessagesMin = 2048;
constexpr Duration kEarlyReleaseInterval = absl::Milliseconds(100);
constexpr std::size_t kMessagesPerFilterStep = 4096;
constexpr std::size_t kUnmatchedBytesKept = 16u << 20;
constexpr Duration kFilterStepInterval = absl::Milliseconds(2);

using Filtering = SubscriptionState::Filtering;

/// Counts the subscriptions that collect another's dead letters as being in use. Nobody may read
/// them for months, and without them, later dead letters would be lost. Only a period of 31 days is
/// set aside, because releases up to 0.9.0 stored it as their default. Any other was chosen.
void KeepDeadLetterCollectors(MessageState& s) {
  std::map<TopicName, int> sources;
  for (const auto& [name, sub] : s.subscriptions) {
    if (const auto& policy = sub->resource.config.dead_letters) ++sources[policy->topic];
  }
  for (const auto& [name, count] : sources) {
    const auto topic = s.topics.find(name);
    if (topic == s.topics.end()) continue;
    for (const auto& [incarnation, sub] : topic->second->readers) {
      const SubscriptionConfig& config = sub->resource.config;
      const bool is_only_source =
          count == 1 && config.dead_letters && config.dead_letters->topic == name;
      if (config.expiration == kExpirationDefault && !is_only_source) RecordUse(s, *sub);
    }
  }
}

void ExpireSubscriptions(MessageState& s) {
  if (!s.limits.compatibility.is_strict()) KeepDeadLetterCollectors(s);
  std::vector<SubscriptionState*> expired;
  for (const auto& [name, sub] : s.subscriptions) {
    const std::optional<Duration>& ttl = sub->resource.config.expiration;
    if (!sub->receivers.empty()) RecordUse(s, *sub);  // in use, even without messages
    if (!ttl) continue;
    // The exemption is not stored. Recording a use protects the subscription at the next start, and
    // gives it its full time once it is no longer exempt.
    if (s.exempt_from_expiration.contains(name)) RecordUse(s, *sub);
    if (sub->resource.ExpireTime() <= s.sure_now()) expired.push_back(sub.get());
  }
  for (SubscriptionState* sub : expired) {
    s.effects.expired.push_back({.name = sub->resource.name,
                                 .ttl = *sub->resource.config.expiration,
                                 .backlog = sub->machine->backlog()});
    EraseSubscription(s, *sub, RemovalCause::kMessageSubscriptionExpired);
  }
}

void ExpireSnapshots(MessageState& s) {
  std::vector<SnapshotName> expired;
  for (const auto& [name, snapshot] : s.snapshots) {
    if (snapshot.expire_time <= s.sure_now()) expired.push_back(name);
  }
  for (const SnapshotName& name : expired) EraseSnapshot(s, name);
}

// Clients choose a new id whenever they start, so old ones must be erased. A client that has been
// disconnected for longer than any lease lasts has no messages left.
void EraseIdleKeyOwners(MessageState& s) {
  std::erase_if(s.key_owners, [&s](const auto& entry) {
    const auto& [key, owner] = entry;
    if (owner.last_stream_end + kLeaseMax > s.now) return false;
    const auto subscription = s.subscriptions_by_incarnation.find(key.first);
    return subscription == s.subscriptions_by_incarnation.end() ||
           !subscription->second->IsOpen(owner.id);
  });
}

// Searches for the first messages that are within the retentions of the topic and its
// subscriptions.
void QueryRetention(MessageState& s, TopicState& topic) {
  const Time now = s.sure_now();
  const auto start_query = [&](auto& target, MessageSequence from, const TimeQuery& query) {
    from = std::max(from, topic.extent.first_kept);
    const Time known = std::max(target.retention_checked, topic.kept_since);
    const bool is_known = query.time < known + s.limits.maintenance_interval;
    if (from > topic.extent.end || target.is_retention_query_open || is_known) return;
    target.is_retention_query_open = true;
    StartTimeQuery(s, topic, from, query);
  };
  for (const auto& [incarnation, sub] : topic.readers) {
    const Subscription& resource = sub->resource;
    MessageSequence from = sub->machine->done().NextMissing(1);
    if (resource.config.retains_acked) from = std::min(from, resource.retained_from);
    Time oldest = now - std::min(resource.config.retention, s.limits.retention_max);
    if (oldest < resource.sought_at) oldest = now - s.limits.retention_max;
    start_query(
        *sub, from,
        {TimeQuery::Purpose::kSubscriptionRetention, incarnation, oldest, resource.delivery});
  }
  if (const std::optional<Duration> retention = TopicRetention(s, topic)) {
    start_query(topic, topic.retained_from,
                {TimeQuery::Purpose::kTopicRetention, topic.incarnation, now - *retention});
  }
}

void QueueForFiltering(MessageState& s, SubscriptionState& sub) {
  if (std::exchange(sub.filtering, Filtering::kQueued) == Filtering::kQueued) return;
  s.filter_queue.push_back(sub.resource.incarnation);
}

void QueueIdleFilters(MessageState& s, TopicState& topic) {
  for (const auto& [incarnation, sub] : topic.readers) {
    const MessageSequence cursor = sub->machine->cursor();
    const bool is_idle = std::exchange(sub->cursor_at_maintenance, cursor) == cursor;
    if (is_idle && cursor <= topic.extent.end && !sub->filter.matches_everything()) {
      QueueForFiltering(s, *sub);
    }
  }
}

struct FilterProgress {
  bool has_more = false;
  std::optional<MessageSequence> on_disk;  // the message at which it stopped
};

/// A filter that has matched nothing may be mistyped, and a snapshot can rescue its messages only
/// while they are kept. Returns true once one has matched, or they have become too large to keep.
bool IsFilterTrusted(SubscriptionState& sub, std::size_t* budget) {
  MessageSequence& next = sub.filter_trial_next;
  next = std::max({next, sub.machine->cursor(), sub.topic.extent.first_kept});
  while (!sub.filter_record.has_matched && sub.filter_trial_bytes < kUnmatchedBytesKept) {
    next = sub.machine->done().NextMissing(next);
    if (next > sub.topic.extent.end || *budget == 0) return false;
    const MessageBatch* batch = sub.Batch(next);
    if (batch == nullptr) return false;
    const MessageView message = batch->At(next);
    sub.NoteFiltering(next, message, sub.IsWanted(message));
    sub.filter_trial_bytes += batch->payload->SizeOf(next++ - batch->first);
    --*budget;
  }
  return true;
}

FilterProgress ApplyIdleFilter(SubscriptionState& sub, std::size_t* budget) {
  if (sub.resource.is_detached || sub.machine->cursor() != sub.cursor_at_maintenance) return {};
  const auto needed_by_pull = std::exchange(sub.load_needed_at, std::nullopt);
  const bool has_more = IsFilterTrusted(sub, budget)
                            ? sub.machine->DropUnwanted(budget)
                            : sub.filter_trial_next <= sub.topic.extent.end;
  return {has_more, std::exchange(sub.load_needed_at, needed_by_pull)};
}

}  // namespace

void RunFilterStep(MessageState& s) {
  s.filter_step_due = s.now + kFilterStepInterval;
  std::size_t budget = kMessagesPerFilterStep;
  while (budget > 0 && !s.filter_queue.empty()) {
    const auto found = s.subscriptions_by_incarnation.find(s.filter_queue.front());
    s.filter_queue.pop_front();
    if (found == s.subscriptions_by_incarnation.end()) continue;
    SubscriptionState& sub = *found->second;
    const FilterProgress progress = ApplyIdleFilter(sub, &budget);
    sub.filtering = progress.on_disk ? Filtering::kLoading : Filtering::kOff;
    if (progress.on_disk) return RequestLoad(s, sub.topic, *progress.on_disk);
    if (progress.has_more) QueueForFiltering(s, sub);
  }
}

void FilterLoadedMessages(MessageState& s, TopicState& topic) {
  std::size_t budget = kMessagesPerFilterStep;
  for (const auto& [incarnation, sub] : topic.readers) {
    if (sub->filtering == Filtering::kOff) continue;
    ApplyIdleFilter(*sub, &budget);
    QueueForFiltering(s, *sub);
  }
}

void ReleaseEarly(MessageState& s, SubscriptionState& subscription) {
  TopicState& topic = subscription.topic;
  const MessageSequence worthwhile = topic.extent.first_kept + kEarlyReleaseMessagesMin;
  if (s.now < topic.next_early_release) return;
  if (subscription.machine->done().NextMissing(1) < worthwhile) return;
  topic.next_early_release = s.now + kEarlyReleaseInterval;
  ReleasePrefix(s, topic);
}

void RunMaintenance(MessageState& s) {
  s.maintenance_due = s.now + s.limits.maintenance_interval;
  ExpireSubscriptions(s);
  ExpireSnapshots(s);
  EraseIdleKeyOwners(s);
  std::vector<Incarnation> order;  // effects must not depend on the order of a hash map
  order.reserve(s.topics_by_incarnation.size());
  for (const auto& [incarnation, topic] : s.topics_by_incarnation) order.push_back(incarnation);
  std::sort(order.begin(), order.end());
  for (const Incarnation incarnation : order) {
    TopicState& topic = *s.topics_by_incarnation.at(incarnation);
    QueryRetention(s, topic);
    QueueIdleFilters(s, topic);
    for (const auto& [id, sub] : topic.readers) WatchProgress(s, *sub);
    ReleasePrefix(s, topic);
    ReleaseGaps(s, topic);
    if (topic.tailed_until && *topic.tailed_until <= s.now) {
      topic.tailed_until.reset();
      s.tails.Erase(incarnation);
    }
  }
}

}  // namespace sluice::core
