// SPDX-License-Identifier: Apache-2.0
#include "core/messages/snapshot_commands.h"

#include <algorithm>
#include <utility>

#include "core/cold_read.h"
#include "core/messages/lookup.h"
#include "core/messages/machine.h"
#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

constexpr Duration kSnapshotLifeMin = absl::Hours(1);

// Without `done`, which can be many ranges.
Snapshot WithoutDone(const Snapshot& snapshot) {
  return {.name = snapshot.name,
          .topic = snapshot.topic,
          .topic_incarnation = snapshot.topic_incarnation,
          .expire_time = snapshot.expire_time,
          .topic_end = snapshot.topic_end,
          .shown = snapshot.shown,
          .policy = snapshot.policy};
}

}  // namespace

StatusOr<Snapshot> MessageMachine::CreateSnapshot(const SnapshotName& name,
                                                  const SubscriptionName& source, std::string shown,
                                                  Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  if (s.snapshots.contains(name)) return AlreadyExists("snapshot \"{}\" exists", name.ToString());
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * sub, FindAttached(s, source));
  if (s.snapshots.size() >= s.limits.snapshots_max) {
    return ResourceExhausted("there are {} snapshots; the limit is {} (limits.snapshots_max)",
                             s.snapshots.size(), s.limits.snapshots_max);
  }
  Snapshot snapshot;
  snapshot.name = name;
  snapshot.topic = sub->resource.topic;
  snapshot.topic_incarnation = sub->topic.incarnation;
  snapshot.topic_end = sub->topic.extent.end;
  snapshot.done = sub->machine->done().Ranges();
  snapshot.shown = std::move(shown);
  Duration age = absl::ZeroDuration();
  const MessageSequence oldest =
      std::max(sub->machine->done().NextMissing(1), sub->topic.extent.first_kept);
  if (oldest <= snapshot.topic_end) {
    sub->load_needed_at.reset();
    const MessageBatch* batch = sub->Batch(oldest);
    if (batch == nullptr) {
      RequestLoad(s, sub->topic, oldest);
      return ColdRead();
    }
    age = s.now - batch->publish_time;
  }
  const Duration life = s.limits.snapshot_life - age;
  if (life < kSnapshotLifeMin) {
    return FailedPrecondition(
        "snapshot \"{}\": the oldest unacknowledged message of \"{}\" is {} old, so the snapshot "
        "would live {}; at least {} are required",
        name.ToString(), source.ToString(), absl::FormatDuration(age), absl::FormatDuration(life),
        absl::FormatDuration(kSnapshotLifeMin));
  }
  snapshot.expire_time = s.now + life;
  s.ledger.PutSnapshot(snapshot);
  RecordUse(s, *sub);
  const Snapshot& kept = s.snapshots[name] = std::move(snapshot);
  sub->topic.snapshots.push_back(&kept);
  return kept;
}

StatusOr<Snapshot> MessageMachine::UpdateSnapshot(const SnapshotName& name,
                                                  const SnapshotChange& change) {
  SLUICE_ASSIGN_OR_RETURN(Snapshot * snapshot, FindSnapshot(*state_, name));
  SLUICE_ASSIGN_OR_RETURN(const Snapshot changed, change(*snapshot));
  snapshot->shown = changed.shown;
  snapshot->expire_time = changed.expire_time;
  state_->ledger.PutSnapshot(*snapshot);
  return *snapshot;
}

StatusOr<Snapshot> MessageMachine::GetSnapshot(const SnapshotName& name) const {
  SLUICE_ASSIGN_OR_RETURN(const Snapshot* snapshot, FindSnapshot(*state_, name));
  return *snapshot;
}

std::vector<Snapshot> MessageMachine::ListSnapshots(std::string_view project,
                                                    std::string_view after_id,
                                                    std::size_t count_max) const {
  return ListOf<Snapshot>(state_->snapshots,
                          SnapshotName{std::string(project), std::string(after_id)}, count_max,
                          WithoutDone);
}

void EraseSnapshot(MessageState& s, const SnapshotName& name) {
  const Snapshot& snapshot = s.snapshots.at(name);
  TopicState& topic = *s.topics_by_incarnation.at(snapshot.topic_incarnation);
  std::erase(topic.snapshots, &snapshot);
  s.snapshots.erase(name);
  s.ledger.EraseSnapshot(name);
  EraseTopicIfUnused(s, topic);
}

Status MessageMachine::DeleteSnapshot(const SnapshotName& name) {
  SLUICE_RETURN_IF_ERROR(FindSnapshot(*state_, name).status());
  EraseSnapshot(*state_, name);
  return absl::OkStatus();
}

}  // namespace sluice::core
