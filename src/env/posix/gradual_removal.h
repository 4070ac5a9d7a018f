// SPDX-License-Identifier: Apache-2.0
#pragma once

// Frees the blocks of a removed file in steps.
//
// A file system that is mounted with `discard` tells the device about freed blocks, and other
// writes wait behind that request. Removing a log segment at once can thus stall commits for 80 ms.
//
//   GradualRemoval removal(path);
//   ... remove `path` ...
//   return removal.Finish(files);
//
// Threading: Finish blocks for about twice as long as the removal would have taken.

#include <string>

#include "env/file_system.h"
#include "sluice/status.h"

namespace sluice::env {

class GradualRemoval {
 public:
  /// Keeps the file open if it is large, so that removing its name frees nothing yet.
  explicit GradualRemoval(std::string path);
  ~GradualRemoval();
  GradualRemoval(const GradualRemoval&) = delete;
  GradualRemoval& operator=(const GradualRemoval&) = delete;

  /// Shrinks the file step by step. It stays intact if it still has a name, for example in a
  /// backup, or if any process has it open. Errors: those of syncing its directory.
  Status Finish(FileSystem& files) const;

 private:
  const std::string path_;
  int fd_ = -1;
};

}  // namespace sluice::env
