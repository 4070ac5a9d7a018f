// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/verification.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "base/value_text.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/frame.h"
#include "engine/records/message_records.h"
#include "engine/recovery/backup.h"
#include "engine/recovery/backup_view.h"
#include "engine/recovery/restore_messages.h"
#include "engine/space/compactor.h"
#include "log/format.h"
#include "sluice/status.h"

namespace sluice::engine {
namespace {

/// Reads messages without the log, and so without its buffer and its open files.
class MessageChecker {
 public:
  MessageChecker(env::FileSystem& files, std::string log_dir)
      : files_(files), log_dir_(std::move(log_dir)) {}

  Status Check(const LogLocation& location, bool reads) {
    const std::uint32_t segment = log::SegmentOf(location.frame);
    if (std::exchange(segment_, segment) != segment)
      file_ = files_.Open(path(), env::OpenMode::kRead);
    if (absl::IsNotFound(file_.status())) return DataLoss("{} is missing", path());
    if (!file_.ok() || !reads) return file_.status();
    bytes_.resize(location.bytes);
    const std::uint64_t offset =
        log::OffsetOf(location.frame) + log::kFrameHeaderBytes + location.offset;
    const StatusOr<std::uint64_t> got = (*file_)->ReadAt(offset, bytes_.size(), bytes_.data());
    if (!got.ok()) return DataLoss("{}", Message(got.status()));
    if (*got == bytes_.size() && DecodeMessages(location, bytes_).ok()) return {};
    return DataLoss("{} is damaged at offset {}", path(), offset);
  }

 private:
  [[nodiscard]] std::string path() const {
    return env::JoinPath(log_dir_, log::SegmentFileName(segment_));
  }

  env::FileSystem& files_;
  const std::string log_dir_;
  std::uint32_t segment_ = 0;
  StatusOr<std::unique_ptr<env::File>> file_;
  std::string bytes_;
};

/// Whether the record is still the same, and some of its messages are not released.
StatusOr<bool> AreMessagesNeeded(const store::Store& store, core::Incarnation topic,
                                 std::string_view key, const LogLocation& location) {
  SLUICE_ASSIGN_OR_RETURN(const auto extents, ReadExtents(store));
  const auto extent = extents.find(topic);
  if (extent == extents.end()) return false;
  core::SequenceRange range{std::max(location.first, extent->second.first_kept),
                            extent->second.end};
  bool is_same = false;
  const auto visit = [&](std::string_view found, std::string_view value) {
    const StatusOr<LogLocation> each = DecodeLogLocation(value);
    if (found == key) return is_same = each.ok() && *each == location;
    if (each.ok()) range.last = std::min(range.last, each->first - 1);
    return false;
  };
  const std::string end = store::IncarnationRange(store::Family::kMessages, topic).to;
  SLUICE_RETURN_IF_ERROR(store.Scan({std::string(key), end, 2, 0}, visit).status());
  if (!is_same || range.first > range.last) return false;
  core::SequenceSet released;
  SLUICE_RETURN_IF_ERROR(ReadDoneRanges(store, topic, &released));
  return released.CountWithin(range) <= range.last - range.first;
}

std::string NameOfTopic(const store::Store& store, core::Incarnation incarnation) {
  std::string name = "a deleted topic";
  const auto visit = [&](std::string_view, std::string_view value) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const core::Topic topic, DecodeTopic(value));
    if (topic.incarnation == incarnation) name = topic.name.ToString();
    return {};
  };
  IgnoreError(ScanFamily(store, store::Family::kTopic, visit), "the damage matters more");
  return name;
}

}  // namespace

Status VerifyMessages(const store::Store& store, env::FileSystem& files, const std::string& log_dir,
                      std::uint32_t first_segment, const Pace& pace) {
  MessageChecker checker(files, log_dir);
  return ScanFamily(
      store, store::Family::kMessages, [&](std::string_view key, std::string_view value) -> Status {
        SLUICE_ASSIGN_OR_RETURN(const LogLocation location, DecodeLogLocation(value));
        const bool reads = !location.is_moved() && log::SegmentOf(location.frame) >= first_segment;
        SLUICE_RETURN_IF_ERROR(pace(value.size() + (reads ? location.bytes : 0)));
        Status status = location.is_moved() ? Status() : checker.Check(location, reads);
        if (!absl::IsDataLoss(status)) return status;
        SLUICE_ASSIGN_OR_RETURN(const auto place,
                                store::DecodeSequenceKey(store::Family::kMessages, key));
        SLUICE_ASSIGN_OR_RETURN(const bool are_needed,
                                AreMessagesNeeded(store, place.incarnation, key, location));
        if (!are_needed) return {};
        return DataLoss("{}; it has messages of {} that were published at {}", Message(status),
                        NameOfTopic(store, place.incarnation), TimeText(location.last_time));
      });
}

Status VerifyLogOpens(const store::Store& store, env::FileSystem& files, const std::string& dir) {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<BackupFile> list, ListBackupFiles(files, dir));
  BackupView view(files, dir, list);
  SLUICE_ASSIGN_OR_RETURN(const Meta meta, ReadOrDefault(store, store::kMetaKey, DecodeMeta));
  log::Options options{.reserve_segments = 0, .has_all_applied = true};
  SLUICE_ASSIGN_OR_RETURN(options.needed, ReadNeededSegments(store));
  log::RecoveryReport report;
  const auto decode = [](log::Position, std::string_view payload) {
    return DecodeFrame(payload).status();
  };
  const std::string log_dir = env::JoinPath(dir, kLogDirName);
  const Status opened =
      log::Log::Open(view, log_dir, options, meta.applied, decode, &report).status();
  // A backup has only synced frames, so none can be torn. Open then also fails to read its repair.
  return report.bytes_cut == 0 ? opened : DataLoss("{}: {}", log_dir, report.cut_reason);
}

}  // namespace sluice::engine
