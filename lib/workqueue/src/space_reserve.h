// SPDX-License-Identifier: Apache-2.0
#pragma once

// Disk space that is set aside in a file without content, to be released when the disk is full.
//
// Threading: one thread at a time. Processes share the file; a race between them can only leave it
// with another size than one of them asked for. Failure: StoreFull; UNAVAILABLE for other errors.

#include <cstdint>
#include <string>
#include <utility>

#include "sluice/status.h"

namespace sluice::workqueue {

class SpaceReserve {
 public:
  explicit SpaceReserve(std::string path) : path_(std::move(path)) {}

  /// Grows the reserve to at least `bytes`. After a failure it has its previous size.
  [[nodiscard]] Status Hold(std::int64_t bytes);
  /// Grows or shrinks it.
  [[nodiscard]] Status Resize(std::int64_t bytes);
  /// False if it held nothing.
  bool Release();

 private:
  const std::string path_;
};

/// 0 if the file does not exist. Does not open it.
[[nodiscard]] std::int64_t FileBytes(const std::string& path);

}  // namespace sluice::workqueue
