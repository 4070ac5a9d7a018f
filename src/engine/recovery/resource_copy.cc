// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/resource_copy.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "engine/ledger/scan_family.h"
#include "engine/records/frame.h"
#include "engine/records/message_records.h"
#include "engine/records/task_records.h"
#include "engine/recovery/backup.h"
#include "engine/recovery/backup_view.h"
#include "engine/recovery/restore_messages.h"
#include "engine/space/compactor.h"
#include "log/growing_log.h"
#include "store/model_store.h"

namespace sluice::engine {
namespace {

/// The resources, and the records from which the backlogs are counted.
constexpr std::array kCopiedFamilies = {
    store::Family::kQueue,       store::Family::kReservation, store::Family::kCounters,
    store::Family::kTopic,       store::Family::kSchema,      store::Family::kSubscription,
    store::Family::kExtent,      store::Family::kDone,        store::Family::kJob,
    store::Family::kJobProgress, store::Family::kCluster,     store::Family::kMeta};

/// Collects the changes of the copied families.
struct CopiedChanges final : store::Batch::Visitor {
  void Put(std::string_view key, std::string_view value) override {
    if (IsCopied(key)) batch.Put(key, value);
  }
  void Delete(std::string_view key) override {
    if (IsCopied(key)) batch.Delete(key);
  }
  void DeleteRange(std::string_view from, std::string_view to) override {
    batch.DeleteRange(from, to);
  }
  static bool IsCopied(std::string_view key) {
    return !key.empty() && std::ranges::contains(kCopiedFamilies, store::Family{key.front()});
  }

  store::Batch batch;
};

Status ReplayOnCopy(env::FileSystem& files, const std::string& dir, store::Store& copy) {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<BackupFile> list, ListBackupFiles(files, dir));
  BackupView view(files, dir, list);
  SLUICE_ASSIGN_OR_RETURN(const Meta meta, ReadOrDefault(copy, store::kMetaKey, DecodeMeta));
  log::Options options;
  SLUICE_ASSIGN_OR_RETURN(options.needed, ReadNeededSegments(copy));
  const auto replay = [&copy](log::Position position, std::string_view payload) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const DecodedFrame frame, DecodeFrame(payload));
    CopiedChanges changes;
    SLUICE_RETURN_IF_ERROR(BatchForStore(frame, position).Visit(changes));
    return copy.Apply(changes.batch);
  };
  return log::ReadGrowingLog(view, env::JoinPath(dir, kLogDirName), options, meta.applied, replay);
}

StatusOr<std::map<std::string, std::uint64_t>> CountBacklogs(const store::Store& copy) {
  SLUICE_ASSIGN_OR_RETURN(auto extents, ReadExtents(copy));
  std::map<std::string, std::uint64_t> backlogs;
  const auto count = [&](std::string_view, std::string_view value) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const core::Subscription each, DecodeSubscription(value));
    core::SequenceSet done;
    SLUICE_RETURN_IF_ERROR(ReadDoneRanges(copy, each.delivery, &done));
    backlogs[each.name.ToString()] =
        each.is_detached ? 0 : extents[each.topic_incarnation].end - done.size();
    return {};
  };
  SLUICE_RETURN_IF_ERROR(ScanFamily(copy, store::Family::kSubscription, count));
  return backlogs;
}

StatusOr<std::vector<QueueName>> FindQueuesWithTasks(const store::Store& copy) {
  std::vector<QueueName> names;
  const auto check = [&](std::string_view, std::string_view value) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const core::Queue queue, DecodeQueue(value));
    SLUICE_ASSIGN_OR_RETURN(
        const core::QueueCounters counters,
        ReadOrDefault(copy, store::CountersKey(queue.incarnation), DecodeCounters));
    if (counters.task_count > 0) names.push_back(queue.name);
    return {};
  };
  SLUICE_RETURN_IF_ERROR(ScanFamily(copy, store::Family::kQueue, check));
  return names;
}

/// Removes every reference to tasks, to messages and to the log.
Status EmptyResources(store::Store& copy) {
  store::Batch batch;
  for (const store::Family family : {store::Family::kDone, store::Family::kMeta}) {
    const store::KeyRange range = store::FamilyRange(family);
    batch.DeleteRange(range.from, range.to);
  }
  batch.Delete(store::kErasuresKey);
  SLUICE_ASSIGN_OR_RETURN(const Meta meta, ReadOrDefault(copy, store::kMetaKey, DecodeMeta));
  batch.Put(store::kMetaKey, EncodeMeta({.checkpoint = meta.checkpoint}));
  SLUICE_RETURN_IF_ERROR(
      ScanFamily(copy, store::Family::kExtent, [&](std::string_view key, std::string_view) {
        batch.Put(key, EncodeExtent({}));
        return Status();
      }));
  // Whether keys have settings decides whether a queue accepts some updates.
  const auto keep_keys = [&](std::string_view key, std::string_view value) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const core::QueueCounters all, DecodeCounters(value));
    batch.Put(key, EncodeCounters({.key_record_count = all.configured_key_count,
                                   .configured_key_count = all.configured_key_count}));
    return {};
  };
  SLUICE_RETURN_IF_ERROR(ScanFamily(copy, store::Family::kCounters, keep_keys));
  return copy.Apply(batch);
}

}  // namespace

StatusOr<ResourceCopy> CopyResources(const store::Store& store, env::FileSystem* files,
                                     const std::string& dir) {
  ResourceCopy copy{std::make_unique<store::ModelStore>(), {}};
  store::Batch batch;
  for (const store::Family family : kCopiedFamilies) {
    SLUICE_RETURN_IF_ERROR(
        ScanFamily(store, family, [&batch](std::string_view key, std::string_view value) {
          batch.Put(key, value);
          return Status();
        }));
  }
  SLUICE_RETURN_IF_ERROR(copy.store->Apply(batch));
  if (files != nullptr) SLUICE_RETURN_IF_ERROR(ReplayOnCopy(*files, dir, *copy.store));
  SLUICE_ASSIGN_OR_RETURN(copy.backlogs, CountBacklogs(*copy.store));
  SLUICE_ASSIGN_OR_RETURN(copy.queues_with_tasks, FindQueuesWithTasks(*copy.store));
  SLUICE_RETURN_IF_ERROR(EmptyResources(*copy.store));
  return copy;
}

}  // namespace sluice::engine
