// SPDX-License-Identifier: Apache-2.0
#pragma once

// The file by which a node that has found damage asks its next start to fetch a copy. It counts for
// one start only: if no copy can be had, the node returns with its own data, most of which is
// sound. The file lies in the log's folder, so that it disappears with the damaged data.
//
// Threading: any thread; the functions block.

#include <string>

#include "base/status.h"
#include "env/file_system.h"

namespace sluice::server {

inline Status WriteDamageMark(env::FileSystem& files, const std::string& log_dir,
                              const Status& damage) {
  return env::WriteFileAtomically(files, env::JoinPath(log_dir, "DAMAGED"), Message(damage));
}

struct DamageMark {
  Status damage;           // DATA_LOSS if this start is to fetch a copy
  bool was_tried = false;  // the previous start got none
};

[[nodiscard]] inline DamageMark TakeDamageMark(env::FileSystem& files, const std::string& log_dir) {
  const std::string mark = env::JoinPath(log_dir, "DAMAGED");
  const std::string tried = mark + ".tried";
  const StatusOr<std::string> reason = env::ReadFile(files, mark, 1u << 16);
  if (reason.ok() && files.Rename(mark, tried).ok()) return {DataLoss("{}", *reason)};
  return {.was_tried = files.Remove(tried).ok()};
}

}  // namespace sluice::server
