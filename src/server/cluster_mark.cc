// SPDX-License-Identifier: Apache-2.0
#include "server/cluster_mark.h"

#include <absl/strings/str_split.h>

#include <vector>

#include "base/text.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

std::string NameOfMark(const ClusterMark& mark) {
  return fmt::format("cluster-{}-{}", mark.cluster_id, mark.recoveries);
}

}  // namespace

ClusterMark ReadClusterMark(const env::FileSystem& files, const std::string& dir) {
  for (const std::string& name : files.List(dir).value_or(std::vector<std::string>())) {
    const std::vector<std::string> words = absl::StrSplit(name, '-');
    if (words.size() != 3) continue;
    const ClusterMark mark{ParseNumber<std::uint64_t>(words[1]).value_or(0),
                           ParseNumber<std::uint64_t>(words[2]).value_or(0)};
    if (NameOfMark(mark) == name) return mark;
  }
  return {};
}

Status WriteClusterMark(env::FileSystem& files, const std::string& dir, const ClusterMark& mark) {
  const ClusterMark before = ReadClusterMark(files, dir);
  if (before == mark) return {};
  if (before.cluster_id != 0)
    SLUICE_RETURN_IF_ERROR(files.Remove(env::JoinPath(dir, NameOfMark(before))));
  if (mark.cluster_id == 0) return files.SyncDirectory(dir);
  return env::WriteFileAtomically(files, env::JoinPath(dir, NameOfMark(mark)), "");
}

}  // namespace sluice::server
