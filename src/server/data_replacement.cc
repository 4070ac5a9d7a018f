// SPDX-License-Identifier: Apache-2.0
#include "server/data_replacement.h"

#include "sluice/status.h"

namespace sluice::server {
namespace {

// The folder of the copy has these names in turn, after kIncomingName.
constexpr std::string_view kVerifiedName = "copy.verified";
constexpr std::string_view kInstallingName = "copy.installing";  // the old data is out of the way
// A file in that folder, with the argument of CommitReplacement.
constexpr std::string_view kAsideFileName = "aside";
constexpr std::uint64_t kAsideNameBytesMax = 255;

Status UnlessMissing(const Status& status) { return absl::IsNotFound(status) ? Status() : status; }

Status RenameWithin(env::FileSystem& files, const std::string& dir, std::string_view from,
                    std::string_view to) {
  SLUICE_RETURN_IF_ERROR(files.Rename(env::JoinPath(dir, from), env::JoinPath(dir, to)));
  return files.SyncDirectory(dir);
}

Status MoveEntries(env::FileSystem& files, const std::string& from, const std::string& to,
                   std::span<const std::string_view> names) {
  for (const std::string_view name : names) {
    SLUICE_RETURN_IF_ERROR(
        UnlessMissing(files.Rename(env::JoinPath(from, name), env::JoinPath(to, name))));
  }
  SLUICE_RETURN_IF_ERROR(files.SyncDirectory(to));
  return files.SyncDirectory(from);
}

Status SetAside(env::FileSystem& files, const std::string& dir,
                std::span<const std::string_view> names) {
  const std::string copy = env::JoinPath(dir, kVerifiedName);
  SLUICE_ASSIGN_OR_RETURN(
      const std::string name,
      env::ReadFile(files, env::JoinPath(copy, kAsideFileName), kAsideNameBytesMax));
  const std::string aside =
      name.empty() ? env::JoinPath(copy, "discarded") : env::JoinPath(dir, name);
  SLUICE_RETURN_IF_ERROR(files.CreateDirectory(aside));
  SLUICE_RETURN_IF_ERROR(files.SyncDirectory(env::ParentPath(aside)));
  SLUICE_RETURN_IF_ERROR(MoveEntries(files, dir, aside, names));
  return RenameWithin(files, dir, kVerifiedName, kInstallingName);
}

}  // namespace

StatusOr<std::string> BeginReplacement(env::FileSystem& files, const std::string& dir) {
  SLUICE_RETURN_IF_ERROR(AbandonReplacement(files, dir));
  std::string copy = env::JoinPath(dir, kIncomingName);
  SLUICE_RETURN_IF_ERROR(files.CreateDirectory(copy));
  return copy;
}

Status AbandonReplacement(env::FileSystem& files, const std::string& dir) {
  return UnlessMissing(env::RemoveTree(files, env::JoinPath(dir, kIncomingName)));
}

Status CommitReplacement(env::FileSystem& files, const std::string& dir, std::string_view aside) {
  SLUICE_RETURN_IF_ERROR(env::WriteFileAtomically(
      files, env::JoinPath(env::JoinPath(dir, kIncomingName), kAsideFileName), aside));
  return RenameWithin(files, dir, kIncomingName, kVerifiedName);
}

Status FinishReplacement(env::FileSystem& files, const std::string& dir,
                         std::span<const std::string_view> names) {
  SLUICE_RETURN_IF_ERROR(AbandonReplacement(files, dir));
  const Status verified = files.Stat(env::JoinPath(dir, kVerifiedName)).status();
  SLUICE_RETURN_IF_ERROR(verified.ok() ? SetAside(files, dir, names) : UnlessMissing(verified));
  const std::string copy = env::JoinPath(dir, kInstallingName);
  if (const Status found = files.Stat(copy).status(); !found.ok()) return UnlessMissing(found);
  SLUICE_RETURN_IF_ERROR(MoveEntries(files, copy, dir, names));
  SLUICE_RETURN_IF_ERROR(env::RemoveTree(files, copy));
  return files.SyncDirectory(dir);
}

}  // namespace sluice::server
