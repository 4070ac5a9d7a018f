// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/message_repair.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>

#include "core/messages/sequence_set.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/frame.h"
#include "engine/records/message_records.h"
#include "engine/recovery/repair_changes.h"
#include "engine/recovery/restore_messages.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

using store::Family;

class MessageRepair {
 public:
  MessageRepair(store::Store& store, const std::vector<log::RecoveryReport::Lost>& lost)
      : store_(store), changes_(store), lost_(lost) {}

  Status Run(std::vector<std::string>* warnings) {
    SLUICE_RETURN_IF_ERROR(ReadResources());
    SLUICE_RETURN_IF_ERROR(
        ScanFamily(store_, Family::kMessages, [this](std::string_view key, std::string_view value) {
          return CheckLocation(key, value);
        }));
    SLUICE_RETURN_IF_ERROR(ScanFamily(
        store_, Family::kDone,
        [this](std::string_view key, std::string_view value) { return CheckDone(key, value); }));
    SLUICE_RETURN_IF_ERROR(
        ScanFamily(store_, Family::kDelivery, [this](std::string_view key, std::string_view value) {
          return CheckProgress(key, value);
        }));
    for (const auto& [incarnation, topic] : topics_) {
      SLUICE_RETURN_IF_ERROR(CheckExtent(incarnation, topic));
    }
    SLUICE_RETURN_IF_ERROR(changes_.Apply());
    AddRepairWarning(orphans_, "subscriptions lost their topic", warnings);
    AddRepairWarning(lost_locations_, "locations of messages in lost frames were removed",
                     warnings);
    AddRepairWarning(stale_deliveries_,
                     "delivery records of missing subscriptions or messages were removed",
                     warnings);
    AddRepairWarning(extents_, "topics had their extent corrected or removed", warnings);
    return absl::OkStatus();
  }

 private:
  struct FoundTopic {
    std::optional<core::TopicExtent> extent;
    bool is_named = false;
    bool is_needed = false;           // by a name, a subscription or a snapshot
    core::MessageSequence last = 0;   // the highest that any record mentions
    core::MessageSequence first = 0;  // the lowest in the log; zero: none
    Time last_time = absl::UnixEpoch();
    core::SequenceSet released;
  };
  struct Delivery {
    FoundTopic* topic = nullptr;
    core::SequenceSet done;
  };

  /// The topic of a name, subscription or snapshot.
  FoundTopic& Need(core::Incarnation incarnation) {
    FoundTopic& topic = topics_[incarnation];
    topic.is_needed = true;
    return topic;
  }

  Status ReadResources() {
    SLUICE_ASSIGN_OR_RETURN(const auto extents, ReadExtents(store_));
    for (const auto& [topic, extent] : extents) topics_[topic].extent = extent;
    SLUICE_RETURN_IF_ERROR(ScanFamily(
        store_, Family::kTopic, [this](std::string_view, std::string_view value) -> Status {
          SLUICE_ASSIGN_OR_RETURN(const core::Topic topic, DecodeTopic(value));
          Need(topic.incarnation).is_named = true;
          return absl::OkStatus();
        }));
    SLUICE_RETURN_IF_ERROR(ScanFamily(
        store_, Family::kSnapshot, [this](std::string_view, std::string_view value) -> Status {
          SLUICE_ASSIGN_OR_RETURN(const core::Snapshot snapshot, DecodeSnapshot(value));
          FoundTopic& topic = Need(snapshot.topic_incarnation);
          topic.last = std::max(topic.last, snapshot.topic_end);
          return absl::OkStatus();
        }));
    return ScanFamily(store_, Family::kSubscription,
                      [this](std::string_view key, std::string_view value) -> Status {
                        SLUICE_ASSIGN_OR_RETURN(core::Subscription subscription,
                                                DecodeSubscription(value));
                        FoundTopic& topic = Need(subscription.topic_incarnation);
                        deliveries_[subscription.delivery].topic = &topic;
                        if (topic.is_named || subscription.is_topic_deleted)
                          return absl::OkStatus();
                        subscription.is_topic_deleted = true;
                        ++orphans_;
                        return changes_.Put(key, EncodeSubscription(subscription));
                      });
  }

  Status CheckLocation(std::string_view key, std::string_view value) {
    SLUICE_ASSIGN_OR_RETURN(const store::DecodedTaskKey messages,
                            store::DecodeSequenceKey(Family::kMessages, key));
    SLUICE_ASSIGN_OR_RETURN(const LogLocation location, DecodeLogLocation(value));
    FoundTopic& topic = topics_[messages.incarnation];
    topic.last = std::max(topic.last, messages.sequence);
    const bool is_lost = std::ranges::any_of(lost_, [&location](const auto& range) {
      return range.from <= location.frame && location.frame < range.to;
    });
    if (is_lost && !location.is_moved()) {
      ++lost_locations_;
      return changes_.Delete(key);
    }
    if (topic.first == 0) topic.first = location.first;
    topic.last_time = location.last_time;
    return absl::OkStatus();
  }

  Status CheckDone(std::string_view key, std::string_view value) {
    SLUICE_ASSIGN_OR_RETURN(const store::DecodedTaskKey range,
                            store::DecodeSequenceKey(Family::kDone, key));
    SLUICE_ASSIGN_OR_RETURN(const core::MessageSequence last, DecodeDoneThrough(value));
    if (const auto owner = topics_.find(range.incarnation);
        owner != topics_.end() && owner->second.is_needed) {
      owner->second.released.Add({range.sequence, last});
      owner->second.last = std::max(owner->second.last, last);
      return absl::OkStatus();
    }
    const auto delivery = deliveries_.find(range.incarnation);
    if (delivery == deliveries_.end()) return RemoveDelivery(key);
    delivery->second.done.Add({range.sequence, last});
    FoundTopic& topic = *delivery->second.topic;
    topic.last = std::max(topic.last, last);
    return absl::OkStatus();
  }

  Status CheckProgress(std::string_view key, std::string_view value) {
    SLUICE_ASSIGN_OR_RETURN(const store::DecodedTaskKey message,
                            store::DecodeSequenceKey(Family::kDelivery, key));
    const auto delivery = deliveries_.find(message.incarnation);
    if (delivery == deliveries_.end()) return RemoveDelivery(key);
    FoundTopic& topic = *delivery->second.topic;
    const bool is_kept = (!topic.extent || message.sequence >= topic.extent->first_kept) &&
                         !topic.released.Contains(message.sequence);
    if (!is_kept || delivery->second.done.Contains(message.sequence)) return RemoveDelivery(key);
    topic.last = std::max(topic.last, message.sequence);
    SLUICE_ASSIGN_OR_RETURN(const core::DeliveryProgress progress, DecodeDeliveryProgress(value));
    if (!progress.is_acknowledged()) return absl::OkStatus();
    // It waits for an earlier message of its key, which may have been lost.
    SLUICE_RETURN_IF_ERROR(changes_.Delete(key));
    return changes_.Put(store::SequenceKey(Family::kDone, message.incarnation, message.sequence),
                        EncodeDoneThrough(message.sequence));
  }

  Status RemoveDelivery(std::string_view key) {
    ++stale_deliveries_;
    return changes_.Delete(key);
  }

  Status CheckExtent(core::Incarnation incarnation, const FoundTopic& topic) {
    const std::string key = store::IncarnationKey(Family::kExtent, incarnation);
    if (!topic.is_needed) {
      // Nobody can read its messages, and their locations would keep log segments from deletion.
      ++extents_;
      SLUICE_RETURN_IF_ERROR(changes_.Delete(key));
      SLUICE_RETURN_IF_ERROR(
          changes_.DeleteRange(store::IncarnationRange(Family::kIdBlock, incarnation)));
      return changes_.DeleteRange(store::IncarnationRange(Family::kMessages, incarnation));
    }
    if (topic.extent && topic.extent->end >= topic.last) return absl::OkStatus();
    ++extents_;
    core::TopicExtent extent;
    if (topic.extent) {
      extent = *topic.extent;
    } else {
      extent.end_time = topic.last_time;
      extent.first_kept = topic.first == 0 ? topic.last + 1 : topic.first;
    }
    extent.end = topic.last;
    return changes_.Put(key, EncodeExtent(extent));
  }

  store::Store& store_;
  RepairChanges changes_;
  const std::vector<log::RecoveryReport::Lost>& lost_;
  std::map<core::Incarnation, FoundTopic> topics_;
  std::map<core::Incarnation, Delivery> deliveries_;
  std::uint64_t orphans_ = 0;
  std::uint64_t lost_locations_ = 0;
  std::uint64_t stale_deliveries_ = 0;
  std::uint64_t extents_ = 0;
};

}  // namespace

Status RepairMessages(store::Store& store, const std::vector<log::RecoveryReport::Lost>& lost,
                      std::vector<std::string>* warnings) {
  return MessageRepair(store, lost).Run(warnings);
}

}  // namespace sluice::engine
