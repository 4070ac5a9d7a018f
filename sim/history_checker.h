// SPDX-License-Identifier: Apache-2.0
#pragma once

// Compares the history of finished tasks with the requests that their receivers have seen.

#include <map>
#include <string>

#include "sim/world.h"

namespace sluice::sim {

class HistoryChecker {
 public:
  explicit HistoryChecker(World& world) : world_(world) {}

  /// A receiver has responded to the attempt with 200. A crash may still lose that outcome.
  void Succeeded(const core::StartAttempt& attempt);
  /// Requires: every task has completed.
  void Check();

 private:
  void CheckKey(const QueueName& queue, const std::string& key,
                std::map<std::string, int> expected);

  World& world_;
  /// The number of the last successful attempt, by queue and key, and by task id.
  std::map<std::pair<QueueName, std::string>, std::map<std::string, int>> successes_;
};

}  // namespace sluice::sim
