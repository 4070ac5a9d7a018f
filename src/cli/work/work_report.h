// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messages of a dispatcher about its queue and its runs, over run_report.h.
//
// Threading: any thread. Ownership: the queue outlives it, and it outlives the dispatcher's runs.

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "cli/programs/run_report.h"
#include "sluice/workqueue/handler.h"
#include "sluice/workqueue/open_queue.h"
#include "sluice/workqueue/queue.h"

namespace sluice::cli {

class WorkReport {
 public:
  /// Prints the first line.
  WorkReport(workqueue::OpenQueue* open, const std::vector<std::string>& stores,
             std::uint64_t workers);

  /// Wraps the handler, so that its runs are counted.
  [[nodiscard]] workqueue::Handler Counting(workqueue::Handler handler);
  void OnFailure(const workqueue::FailureEvent& failure);
  /// Explains the first wait of --until-empty for a lease, and the first for a retry.
  void OnWaiting(const workqueue::KeyInfo& awaited);
  /// Prints the summary. `shows_rest`: with the keys that are still queued, unless `was_stopped`.
  void Finish(bool was_stopped, bool shows_rest);
  [[nodiscard]] std::uint64_t dead_letters() const { return report_.count(RunReport::kDeadLetter); }

 private:
  /// "12 queued".
  [[nodiscard]] std::string DepthText();

  workqueue::OpenQueue& open_;
  RunReport report_;
  std::atomic<bool> has_awaited_lease_ = false;
  std::atomic<bool> has_awaited_retry_ = false;
};

}  // namespace sluice::cli
