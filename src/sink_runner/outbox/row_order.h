// SPDX-License-Identifier: Apache-2.0
#pragma once

// Whether a run has to keep the order of its rows, whether its table has one, and which row holds
// up the later ones. Until the server has said whether the queue is ordered, a run keeps the order.
// If its table has none, it sends nothing meanwhile, unless only that question keeps failing, as
// behind a proxy that passes only the creates.
//
// Threading: one thread.

#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "env/warnings.h"
#include "sink_runner/outbox/table.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

class RowOrder {
 public:
  RowOrder(std::string queue, env::Warnings::Receiver warn)
      : queue_(std::move(queue)), warn_(warn), warnings_(std::move(warn)) {}

  /// Whether the queue is ordered, or why the server has not said it.
  void SetAnswer(StatusOr<bool> is_ordered) { answer_ = std::move(is_ordered); }
  /// Ends the wait for an answer if creates have worked for a while without one. Calls
  /// `do_creates_work` every few seconds, and only while rows wait.
  void ReviewWait(absl::FunctionRef<bool()> do_creates_work, env::MonotonicTime now);
  /// Errors: INVALID_ARGUMENT, with what to do, if the queue is ordered and the table is not.
  Status Adopt(const OutboxTable& table);
  /// Errors: that of the answer, if no create may be sent without one.
  Status CheckMaySend(env::MonotonicTime now);
  /// Takes note of a search that has found no row because the oldest one is busy.
  void OnSearch(const OutboxTable& table, const OutboxBatch& batch, env::MonotonicTime now);

  [[nodiscard]] bool is_known() const { return answer_.ok(); }
  [[nodiscard]] bool is_wanted() const { return !answer_.ok() || *answer_; }
  [[nodiscard]] bool is_kept() const { return is_wanted() && has_column_; }
  /// Whether the last search has found the oldest row busy, as it usually does in a standby.
  [[nodiscard]] bool is_blocked() const { return is_blocked_; }
  /// Whether that row has been busy for longer than any run would keep it.
  [[nodiscard]] bool is_stuck() const { return is_stuck_; }

 private:
  [[nodiscard]] bool waits_for_answer() const;

  const std::string queue_;
  const env::Warnings::Receiver warn_;
  env::Warnings warnings_;
  StatusOr<bool> answer_;  // an error at first
  bool has_column_ = false;
  bool has_held_row_ = false;  // since the last check of the creates
  int checks_passed_ = 0;      // in a row
  env::MonotonicTime check_at_ = env::MonotonicTime::min();
  bool has_asked_for_index_ = false;
  bool is_blocked_ = false;
  bool is_stuck_ = false;
  std::string busy_key_;
  env::MonotonicTime busy_since_;
};

}  // namespace sluice::sink_runner
