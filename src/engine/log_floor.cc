// SPDX-License-Identifier: Apache-2.0
#include "engine/log_floor.h"

#include <string_view>

#include "store/keys.h"

namespace sluice::engine {

using store::Family;

StatusOr<std::optional<log::Position>> ReadTopicFloor(const store::Store& store,
                                                      core::Incarnation topic,
                                                      const core::TopicExtent& extent) {
  store::KeyRange range = store::IncarnationRange(Family::kMessages, topic);
  range.from = store::SequenceKey(Family::kMessages, topic, extent.first_kept);
  Status status;
  std::optional<log::Position> floor;
  const auto visit = [&](std::string_view, std::string_view value) {
    const StatusOr<LogLocation> location = DecodeLogLocation(value);
    status = location.status();
    if (location.ok()) floor = location->frame;
    return false;  // the first one is enough
  };
  SLUICE_RETURN_IF_ERROR(store.Scan({range.from, range.to, 1, 0}, visit).status());
  SLUICE_RETURN_IF_ERROR(status);
  return floor;
}

Status LogFloor::Recover(const store::Store& store, log::Position log_end) {
  committed_ = log_end;
  for (const auto& [topic, extent] : ledger_.extents()) {
    SLUICE_ASSIGN_OR_RETURN(const std::optional<log::Position> floor,
                            ReadTopicFloor(store, topic, extent));
    SetTopicFloor(topic, floor);
  }
  Report();
  return absl::OkStatus();
}

void LogFloor::OnFrameClosed(const std::vector<TopicMessages>& messages) {
  for (const TopicMessages& each : messages) {
    // The frame has no position yet, but it will follow everything that is committed.
    if (!topic_floors_.contains(each.topic)) SetTopicFloor(each.topic, committed_ + 1);
  }
  Report();
}

void LogFloor::Release(const core::ReleasePayload& release) {
  const core::TopicExtent* extent = ledger_.FindExtent(release.topic);
  // The deletion of the topic is not durable yet: after a crash it would exist again.
  if (extent == nullptr && !release.is_topic_gone) return;
  // LastAppended, not the end of the extent: messages that are published while the topic has no
  // subscription count in the extent but are not stored.
  if (release.is_topic_gone || release.first > ledger_.LastAppended(release.topic)) {
    searches_.erase(release.topic);
    SetTopicFloor(release.topic, std::nullopt);
    return Report();
  }
  Search& search = searches_[release.topic];
  search.first = release.first;
  Continue(release.topic, search);
}

void LogFloor::Continue(core::Incarnation topic, Search& search) {
  if (search.is_reading) return;  // OnRead continues with the latest `first`
  search.is_reading = true;
  reads_.Request(MessageRead(FindLogPosition{topic, search.first}));
}

void LogFloor::OnRead(const FindLogPosition& read, std::optional<log::Position> position) {
  const auto found = searches_.find(read.topic);
  if (found == searches_.end()) return;
  Search& search = found->second;
  search.is_reading = false;
  if (position) {
    SetTopicFloor(read.topic, position);
    Report();
  }
  if (search.first != read.first) return Continue(read.topic, search);
  // Without a position the message is on its way to the store; OnApplied searches again.
  if (position) searches_.erase(found);
}

void LogFloor::OnApplied() {
  for (auto& [topic, search] : searches_) Continue(topic, search);
}

void LogFloor::SetTopicFloor(core::Incarnation topic, std::optional<log::Position> position) {
  const auto found = topic_floors_.find(topic);
  if (found != topic_floors_.end()) {
    ordered_floors_.erase(ordered_floors_.find(found->second));
    if (!position) topic_floors_.erase(found);
  }
  if (!position) return;
  topic_floors_[topic] = *position;
  ordered_floors_.insert(*position);
}

void LogFloor::Report() {
  const log::Position floor = ordered_floors_.empty() ? log::kBeginning : *ordered_floors_.begin();
  if (floor == reported_) return;
  reported_ = floor;
  host_.TrimLogBefore(floor);
}

}  // namespace sluice::engine
