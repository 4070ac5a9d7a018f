// SPDX-License-Identifier: Apache-2.0
#pragma once

// Shows the progress of a long erasure while the command waits for its call: in the status line of
// a terminal, and otherwise in a line every few seconds.
//
// Threading: asks the server on a thread of its own. Failure: without an answer, it shows only how
// many ids are done.

#include <atomic>
#include <cstdint>
#include <stop_token>
#include <string>
#include <thread>

#include "cli/common/admin_client.h"
#include "cli/common/status_line.h"

namespace sluice::cli {

class ErasureWatch {
 public:
  /// `question` is the call that returns a responses::ErasureProgress.
  ErasureWatch(AdminRequest question, std::uint64_t id_count);

  /// Notes that a call has ended, and how many ids it had.
  void CountDone(std::uint64_t ids);

 private:
  [[nodiscard]] std::string Text() const;
  void Watch(const std::stop_token& stop, AdminRequest question);

  const std::uint64_t id_count_;
  std::atomic<std::uint64_t> ids_done_ = 0;
  // Of the running call.
  std::atomic<std::uint64_t> read_ = 0;
  std::atomic<std::uint64_t> erased_ = 0;
  const StatusLine line_;
  std::jthread thread_;  // last, so that it stops first
};

}  // namespace sluice::cli
