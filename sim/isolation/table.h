// SPDX-License-Identifier: Apache-2.0
#pragma once

// The table of ordinary workloads, which shows what a change of the scheduler does to everyone.
// Each workload runs with keys, and again without keys and with flow control off. The runs are
// deterministic, so a figure changes only if the code does.

#include <array>
#include <string>
#include <vector>

#include "sim/isolation/workloads.h"

namespace sluice::sim::isolation {

/// A task's wait lasts from when it is first due until its successful attempt starts, in seconds.
/// It is infinite if the task does not succeed. A group without any success shows all its requests.
inline constexpr std::array kFigureNames = {"median wait", "longest wait", "all done",
                                            "requests/success"};
using Figures = std::array<double, kFigureNames.size()>;

struct Row {
  std::string name;  // WORKLOAD/GROUP/keys or WORKLOAD/GROUP/plain
  Figures figures;
};

/// Runs a workload, and adds a line to `failures` for each goal that it misses.
[[nodiscard]] std::vector<Row> Measure(const Workload& workload,
                                       std::vector<std::string>* failures);

}  // namespace sluice::sim::isolation
