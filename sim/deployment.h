// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <vector>

#include "sim/workload.h"

namespace sluice::sim {

using Workloads = std::vector<std::unique_ptr<Workload>>;

/// The machines of a run, their faults, and the operator who starts them again. It tells the world
/// which server clients talk to, from its construction on, and the workloads when that one ends.
class Deployment {
 public:
  virtual ~Deployment() = default;
  /// Returns when a server runs.
  virtual void Start() = 0;
  virtual void InjectFault() = 0;
  virtual void StopFaults() = 0;
  /// After the workloads' checks.
  virtual void CheckFinalState() {}
};

}  // namespace sluice::sim
