// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes and reads the damage mark. A cluster node writes this file when it finds that its data is
// damaged. At its next start, the node sees the file and fetches an intact copy of the data
// (copy_fetcher.h). The mark counts for only one start: if no copy is available, the node comes
// back with its own data, most of which is intact. The file is in the log's folder, so it
// disappears together with the damaged data.
//
// Threading: any thread; the functions block.

#include <string>

#include "env/file_system.h"
#include "sluice/status.h"

namespace sluice::server {

inline Status WriteDamageMark(env::FileSystem& files, const std::string& log_dir,
                              const Status& damage) {
  return env::WriteFileAtomically(files, env::JoinPath(log_dir, "DAMAGED"), Message(damage));
}

struct DamageMark {
  Status damage;           // DATA_LOSS if this start should fetch a copy
  bool was_tried = false;  // the previous start looked for a copy and got none
};

/// Reads the mark and uses it up, so that the next start sees only `was_tried`.
[[nodiscard]] inline DamageMark TakeDamageMark(env::FileSystem& files, const std::string& log_dir) {
  const std::string mark = env::JoinPath(log_dir, "DAMAGED");
  const std::string tried = mark + ".tried";
  const StatusOr<std::string> reason = env::ReadFile(files, mark, 1u << 16);
  if (reason.ok() && files.Rename(mark, tried).ok()) return {DataLoss("{}", *reason)};
  return {.was_tried = files.Remove(tried).ok()};
}

}  // namespace sluice::server
