// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/restore_messages.h"

#include <string_view>

#include "engine/ledger/scan_family.h"
#include "engine/records/id_blocks.h"
#include "engine/records/message_records.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

using store::Family;

Status RestoreResources(const store::Store& store, core::MessageMachine* machine) {
  SLUICE_RETURN_IF_ERROR(
      ScanFamily(store, Family::kTopic, [&](std::string_view, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const core::Topic topic, DecodeTopic(value));
        machine->RestoreTopic(topic);
        return absl::OkStatus();
      }));
  SLUICE_RETURN_IF_ERROR(
      ScanFamily(store, Family::kSchema, [&](std::string_view, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const core::Schema schema, DecodeSchema(value));
        machine->RestoreSchema(schema);
        return absl::OkStatus();
      }));
  SLUICE_RETURN_IF_ERROR(
      ScanFamily(store, Family::kSnapshot, [&](std::string_view, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const core::Snapshot snapshot, DecodeSnapshot(value));
        machine->RestoreSnapshot(snapshot);
        return absl::OkStatus();
      }));
  return ScanFamily(
      store, Family::kSubscription, [&](std::string_view, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const core::Subscription subscription, DecodeSubscription(value));
        machine->RestoreSubscription(subscription);
        return absl::OkStatus();
      });
}

Status RestoreDeliveries(const store::Store& store, core::MessageMachine* machine) {
  SLUICE_RETURN_IF_ERROR(
      ScanFamily(store, Family::kDone, [&](std::string_view key, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const store::DecodedTaskKey range,
                                store::DecodeSequenceKey(Family::kDone, key));
        SLUICE_ASSIGN_OR_RETURN(const core::MessageSequence last, DecodeDoneThrough(value));
        machine->RestoreDone(range.incarnation, {range.sequence, last});
        return absl::OkStatus();
      }));
  return ScanFamily(store, Family::kDelivery,
                    [&](std::string_view key, std::string_view value) -> Status {
                      SLUICE_ASSIGN_OR_RETURN(const store::DecodedTaskKey message,
                                              store::DecodeSequenceKey(Family::kDelivery, key));
                      SLUICE_ASSIGN_OR_RETURN(const core::DeliveryProgress progress,
                                              DecodeDeliveryProgress(value));
                      machine->RestoreProgress(message.incarnation, message.sequence, progress);
                      return absl::OkStatus();
                    });
}

}  // namespace

StatusOr<std::map<core::Incarnation, core::TopicExtent>> ReadExtents(const store::Store& store) {
  std::map<core::Incarnation, core::TopicExtent> extents;
  SLUICE_RETURN_IF_ERROR(ScanFamily(
      store, Family::kExtent, [&](std::string_view key, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const core::Incarnation topic,
                                store::DecodeIncarnationKey(Family::kExtent, key));
        SLUICE_ASSIGN_OR_RETURN(extents[topic], DecodeExtent(value));
        return absl::OkStatus();
      }));
  return extents;
}

Status ReadDoneRanges(const store::Store& store, core::Incarnation owner, core::SequenceSet* done) {
  const auto add = [done](std::string_view key, std::string_view value) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const auto first, store::DecodeSequenceKey(Family::kDone, key));
    SLUICE_ASSIGN_OR_RETURN(const core::MessageSequence last, DecodeDoneThrough(value));
    done->Add({first.sequence, last});
    return absl::OkStatus();
  };
  return ScanAll(store, store::IncarnationRange(Family::kDone, owner), add);
}

Status RestoreMessages(const store::Store& store, const Checkpoint& checkpoint,
                       StoreMessageLedger* ledger, core::MessageMachine* machine) {
  machine->RestoreCounters(checkpoint.next_message_incarnation, checkpoint.epoch);
  SLUICE_ASSIGN_OR_RETURN(const auto extents, ReadExtents(store));
  for (const auto& [topic, extent] : extents) {
    ledger->RestoreExtent(topic, extent);
    machine->RestoreExtent(topic, extent);
  }
  SLUICE_RETURN_IF_ERROR(
      ReadIdBlocks(store, [&](core::Incarnation owner, const core::IdBlock& block) {
        if (ledger->FindExtent(owner) != nullptr) machine->RestoreIdBlock(owner, block);
      }));
  SLUICE_RETURN_IF_ERROR(RestoreResources(store, machine));
  return RestoreDeliveries(store, machine);
}

}  // namespace sluice::engine
