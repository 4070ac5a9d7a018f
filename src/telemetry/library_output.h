// SPDX-License-Identifier: Apache-2.0
#pragma once

// Passes what libraries write to the C stream `stderr` through a server's log, so that a blocked
// log does not block them. Protocol Buffers, for example, reports invalid UTF-8 in a request from
// the I/O thread that parses it.
//
// Threading: create and destroy it while no other thread uses `stderr`.

#include <cstdio>

#include "telemetry/logging.h"

namespace sluice::telemetry {

class LibraryOutput {
 public:
  /// `log` must write to an OutputQueue, and outlive this.
  explicit LibraryOutput(Logger& log);
  LibraryOutput(const LibraryOutput&) = delete;
  LibraryOutput& operator=(const LibraryOutput&) = delete;
  ~LibraryOutput();

 private:
  std::FILE* original_ = nullptr;  // null if `stderr` was not replaced
};

}  // namespace sluice::telemetry
