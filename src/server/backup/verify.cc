// SPDX-License-Identifier: Apache-2.0
#include "server/backup/verify.h"

#include "dispatch/tokens/key_ring.h"
#include "engine/recovery/backup.h"
#include "log/format.h"
#include "sluice/status.h"
#include "store/rocksdb_store.h"

namespace sluice::server {

StatusOr<std::unique_ptr<store::Store>> OpenStoreOfBackup(const std::string& dir) {
  constexpr std::uint64_t kCacheBytes = 1u << 20;
  return store::OpenRocksDb({.path = env::JoinPath(dir, engine::kStoreDirName),
                             .block_cache_bytes = kCacheBytes,
                             .write_buffer_bytes = kCacheBytes,
                             .create_if_missing = false,
                             .is_read_only = true});
}

Status VerifyBackup(env::FileSystem& files, const std::string& dir, const engine::Pace& pace,
                    const std::set<std::string>& verified) {
  const auto store = OpenStoreOfBackup(dir);
  if (absl::IsNotFound(store.status())) return DataLoss("{}", Message(store.status()));
  SLUICE_RETURN_IF_ERROR(store.status());
  const auto is_new = [&](const std::string& name, std::uint64_t bytes) -> StatusOr<bool> {
    if (verified.contains(env::JoinPath(engine::kStoreDirName, name))) return false;
    SLUICE_RETURN_IF_ERROR(pace(bytes));
    return true;
  };
  SLUICE_RETURN_IF_ERROR((*store)->VerifyFiles(is_new));
  const std::string keys = env::JoinPath(dir, engine::kSigningKeysName);
  if (absl::IsDataLoss(dispatch::KeyRing::Open({.files = &files, .path = keys}).status())) {
    return DataLoss(
        "{} is damaged; copy it from a backup to the data directory, or delete it so that the "
        "server generates new keys at its next start",
        engine::kSigningKeysName);
  }
  SLUICE_RETURN_IF_ERROR(engine::VerifyLogOpens(**store, files, dir));
  const std::string log_dir = env::JoinPath(dir, engine::kLogDirName);
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> segments, files.List(log_dir));
  std::uint32_t first_new = 0;
  for (const std::string& name : segments) {
    if (!verified.contains(env::JoinPath(engine::kLogDirName, name))) break;
    first_new = log::ParseSegmentFileName(name).value_or(0) + 1;
  }
  return engine::VerifyMessages(**store, files, log_dir, first_new, pace);
}

}  // namespace sluice::server
