// SPDX-License-Identifier: Apache-2.0
#include "core/messages/seek.h"

#include <algorithm>

#include "core/error_field.h"
#include "core/messages/lookup.h"
#include "core/messages/machine.h"
#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

// The first message that a seek can bring back although it was acknowledged.
MessageSequence FirstReplayable(const MessageState& s, const SubscriptionState& sub) {
  MessageSequence from = sub.topic.extent.end + 1;
  if (sub.resource.config.retains_acked) from = std::min(from, sub.resource.retained_from);
  if (TopicRetention(s, sub.topic)) from = std::min(from, sub.topic.retained_from);
  return std::max(from, sub.topic.extent.first_kept);
}

// Restarts delivery with these messages done. The others count as retained by the subscription, so
// that a later seek can bring them back again.
void RestartDelivery(const MessageState& s, SubscriptionState& sub, const SequenceSet& done) {
  Subscription& resource = sub.resource;
  resource.sought_at = s.now;
  resource.retained_from = std::min(resource.retained_from, done.NextMissing(1));
  sub.earlier_messages = std::min(sub.earlier_messages, done.NextMissing(1) - 1);
  sub.BeginDelivery(done.Ranges(), RemovalCause::kMessageSkipped);
}

// The messages that are done after a seek to the time of the message `first`.
SequenceSet DoneAfterSeek(const MessageState& s, const SubscriptionState& sub,
                          MessageSequence first) {
  SequenceSet done = sub.topic.released;
  const MessageSequence kept = sub.topic.extent.first_kept;
  first = std::max(first, kept);
  if (first > 1) done.Add({1, first - 1});
  const MessageSequence first_replayable = FirstReplayable(s, sub);
  for (const SequenceRange& range : sub.machine->done().Ranges()) {
    const MessageSequence last = std::min(range.last, first_replayable - 1);
    if (range.first <= last) done.Add({range.first, last});
  }
  return done;
}

StatusOr<SequenceSet> DoneAfterSeek(MessageState& s, const SubscriptionState& sub,
                                    const SnapshotName& snapshot) {
  SLUICE_ASSIGN_OR_RETURN(const Snapshot* from, WithField(FindSnapshot(s, snapshot), "snapshot"));
  if (from->topic_incarnation != sub.topic.incarnation) {
    return WithField(
        FailedPrecondition(
            "snapshot \"{}\" was made of topic \"{}\", which is not that of subscription \"{}\"",
            snapshot.ToString(), from->topic.ToString(), sub.full_name),
        "snapshot");
  }
  SequenceSet done = sub.topic.released;
  if (sub.topic.extent.first_kept > 1) done.Add({1, sub.topic.extent.first_kept - 1});
  for (const SequenceRange& range : from->done) done.Add(range);
  return done;
}

// Whether all stored messages are older than `time`, so that a seek needs no search.
bool IsAfterAllMessages(const TopicState& topic, Time time) {
  return time > topic.extent.end_time || topic.extent.first_kept > topic.extent.end;
}

}  // namespace

std::uint64_t StartTimeQuery(MessageState& s, TopicState& topic, MessageSequence from,
                             TimeQuery query) {
  const std::uint64_t id = s.next_query++;
  query.topic_end = topic.extent.end;
  s.effects.time_queries.push_back({id, topic.incarnation, from, query.time});
  s.queries[id] = query;
  return id;
}

StatusOr<std::uint64_t> MessageMachine::SeekToTime(const SubscriptionName& name, Time time,
                                                   Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * sub, FindAttached(s, name));
  RecordUse(s, *sub);
  TopicState& topic = sub->topic;
  if (IsAfterAllMessages(topic, time)) {
    RestartDelivery(s, *sub, DoneAfterSeek(s, *sub, topic.extent.end + 1));
    return 0;
  }
  return StartTimeQuery(s, topic, topic.extent.first_kept,
                        {TimeQuery::Purpose::kSeek, sub->resource.incarnation, time});
}

StatusOr<std::variant<SeekCounts, std::uint64_t>> MessageMachine::PreviewSeek(
    const SubscriptionName& name, const SeekTarget& target, Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * sub, FindAttached(s, name));
  if (const auto* snapshot = std::get_if<SnapshotName>(&target)) {
    SLUICE_ASSIGN_OR_RETURN(const SequenceSet done, DoneAfterSeek(s, *sub, *snapshot));
    return sub->CountChanges(done.Ranges());
  }
  const Time time = std::get<Time>(target);
  TopicState& topic = sub->topic;
  if (IsAfterAllMessages(topic, time)) {
    return sub->CountChanges(DoneAfterSeek(s, *sub, topic.extent.end + 1).Ranges());
  }
  return StartTimeQuery(s, topic, topic.extent.first_kept,
                        {TimeQuery::Purpose::kSeekPreview, sub->resource.incarnation, time});
}

std::optional<SeekCounts> MessageMachine::TimeFound(const FindByTime& answered,
                                                    std::optional<MessageSequence> found,
                                                    Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  const auto at = s.queries.find(answered.query);
  if (at == s.queries.end()) return std::nullopt;
  const TimeQuery query = at->second;
  s.queries.erase(at);
  // Messages published after the search began are newer than the time that it was for.
  const MessageSequence first = found.value_or(query.topic_end + 1);
  if (query.purpose == TimeQuery::Purpose::kTopicRetention) {
    const auto topic = s.topics_by_incarnation.find(query.resource);
    if (topic == s.topics_by_incarnation.end()) return std::nullopt;
    TopicState& t = *topic->second;
    t.is_retention_query_open = false;
    t.retention_checked = std::max(t.retention_checked, query.time);
    CountUnreadRemoval(s, t, first, RemovalCause::kMessageNoSubscription);
    t.retained_from = std::max(t.retained_from, first);
    return std::nullopt;
  }
  const auto found_sub = s.subscriptions_by_incarnation.find(query.resource);
  const bool is_gone = found_sub == s.subscriptions_by_incarnation.end();
  if (query.purpose == TimeQuery::Purpose::kSeekPreview) {
    if (is_gone || found_sub->second->resource.is_detached) return SeekCounts();
    return found_sub->second->CountChanges(DoneAfterSeek(s, *found_sub->second, first).Ranges());
  }
  if (is_gone) return std::nullopt;
  SubscriptionState& sub = *found_sub->second;
  if (query.purpose == TimeQuery::Purpose::kSeek) {
    if (!sub.resource.is_detached) RestartDelivery(s, sub, DoneAfterSeek(s, sub, first));
    return std::nullopt;
  }
  sub.is_retention_query_open = false;
  if (query.delivery != sub.resource.delivery) return std::nullopt;  // a seek replaced it
  sub.retention_checked = std::max(sub.retention_checked, query.time);
  sub.resource.retained_from = std::max(sub.resource.retained_from, first);
  if (first > 1 && sub.machine->done().NextMissing(1) < first) {
    sub.CountRemoval(RemovalCause::kMessageExpired, sub.machine->Drop({1, first - 1}));
    MarkDue(s, sub);
  }
  return std::nullopt;
}

Status MessageMachine::SeekToSnapshot(const SubscriptionName& name, const SnapshotName& snapshot,
                                      Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * sub, FindAttached(s, name));
  SLUICE_ASSIGN_OR_RETURN(const SequenceSet done, DoneAfterSeek(s, *sub, snapshot));
  RecordUse(s, *sub);
  RestartDelivery(s, *sub, done);
  return absl::OkStatus();
}

}  // namespace sluice::core
