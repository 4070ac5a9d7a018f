// SPDX-License-Identifier: Apache-2.0
#include "server/backup/outdated_data.h"

#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/value_text.h"
#include "server/backup/generation.h"
#include "server/backup/takeover.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

constexpr char kRestoreRecordName[] = "restored-from";
constexpr std::uint64_t kRestoreRecordBytesMax = 4096;

/// Whether a single server has written `backup` to a bucket, and has also written `series`.
bool IsOfSameServer(const StoredBackup& backup, const std::string& series) {
  const BackupWriter a = BackupWriter::Of(backup.series);
  const BackupWriter b = BackupWriter::Of(series);
  return !backup.manifest.empty() && !a.is_cluster && a.data == b.data && a.shard == b.shard;
}

}  // namespace

// The record has the time of a backup instead of the present time, so that a machine whose clock is
// behind does not take the backup that it has restored for a newer one.
Status RecordRestore(env::FileSystem& files, const std::string& dir, const StoredBackup& source,
                     const Manifest& manifest, std::span<const StoredBackup> listed) {
  Time latest = source.time;
  for (const StoredBackup& each : listed) {
    if (IsOfSameServer(each, source.series)) latest = std::max(latest, each.time);
  }
  if (latest == source.time) SLUICE_RETURN_IF_ERROR(Takeover::NoteOrigin(files, dir, manifest));
  return env::WriteFileAtomically(files, env::JoinPath(dir, kRestoreRecordName),
                                  fmt::format("{}\n{}\n", source.series, TimeText(latest)));
}

std::optional<StoredBackup> FindNewerBackup(env::FileSystem& files, const std::string& dir,
                                            std::span<const StoredBackup> backups) {
  const std::string record =
      env::ReadFile(files, env::JoinPath(dir, kRestoreRecordName), kRestoreRecordBytesMax)
          .value_or("");
  const std::pair<std::string, std::string> lines = absl::StrSplit(record, '\n');
  std::string series = lines.first;
  Time known_until = ParseTime(lines.second).value_or(absl::InfinitePast());
  const std::optional<Generation> own = Generation::ReadStored(files, dir);
  if (own && own->last) {
    series = own->name;
    known_until = std::max(known_until, own->last->time);
  }
  if (known_until == absl::InfinitePast()) return std::nullopt;

  std::optional<StoredBackup> newer;
  for (const StoredBackup& each : backups) {
    if (!IsOfSameServer(each, series)) continue;
    // A successor may have continued the directory's own generation. There the numbers decide,
    // because a later time can also mean that the clock was set back.
    const std::optional<ManifestName> name = each.manifest_name();
    const bool is_newer =
        own && each.series == own->name ? name && own->IsShared({*name}) : each.time > known_until;
    if (is_newer && (!newer || each.time >= newer->time)) newer = each;
  }
  return newer;
}

}  // namespace sluice::server
