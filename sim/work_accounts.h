// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks that no work leaves a server process without being counted: for tasks, dead letters and
// messages, accepted = waiting + completed + the removals that the process has reported.

#include <cstdint>
#include <map>

#include "core/removal.h"
#include "engine/lane/lane.h"

namespace sluice::sim {

class WorkAccounts {
 public:
  /// Begins with the work that a new process has recovered.
  void Open(const engine::Lane& lane) {
    using enum core::WorkKind;
    for (const core::WorkKind kind : {kTask, kDeadLetter, kMessage}) {
      accounts_[kind] = {.recovered = lane.Balance(kind).waiting};
    }
    // Recovery ends by expiring what is overdue. Those removals are reported later.
    const core::DeadLetterStats& dead_letters = lane.dead_letter_stats();
    accounts_[kDeadLetter].recovered += dead_letters.expired;
    accounts_[kDeadLetter].recovered -= dead_letters.kept;
    accounts_[kTask].recovered +=
        lane.task_stats().tasks_ended[static_cast<std::size_t>(core::TaskEnd::kExpired)];
  }

  void OnRemoved(const core::Removal& removal) {
    const auto account = accounts_.find(core::DescribeRemoval(removal.cause).kind);
    if (account != accounts_.end()) account->second.removed += removal.count;
  }

  /// Ends the process if the equation is violated. Requires: an idle lane, which has reported all
  /// of its removals.
  void Check(const engine::Lane& lane) const {
    for (const auto& [kind, account] : accounts_) {
      const core::WorkBalance balance = lane.Balance(kind);
      const std::uint64_t accepted = account.recovered + balance.accepted;
      SLUICE_CHECK(
          accepted == balance.waiting + balance.completed + account.removed,
          fmt::format(
              "work is not accounted for: {}: {} accepted, {} waiting, {} completed, {} removed",
              core::RemovalDescription{kind}.kind_name(), accepted, balance.waiting,
              balance.completed, account.removed));
    }
  }

 private:
  struct Account {
    std::uint64_t recovered = 0;
    std::uint64_t removed = 0;
  };

  std::map<core::WorkKind, Account> accounts_;
};

}  // namespace sluice::sim
