// SPDX-License-Identifier: Apache-2.0
#include "engine/threads/end_process.h"

#include <fmt/format.h>

#include <cstdlib>
#include <string>

#include "base/disk_reserve.h"
#include "base/fatal_message.h"

namespace sluice::engine {

void EndProcess(std::string_view what, const Status& status) {
  const std::string advice =
      absl::IsResourceExhausted(status)
          ? fmt::format(
                " Add at least {} MiB of free space to the disk, and start the server again.",
                kAdvisedFreeBytes >> 20)
          : "";
  WriteFatalMessage(
      fmt::format("FATAL: {}: {}. Stopping: what was acknowledged is durable, nothing else may be "
                  "assumed of this process.{}\n",
                  what, Message(status), advice));
  std::_Exit(EXIT_FAILURE);
}

}  // namespace sluice::engine
