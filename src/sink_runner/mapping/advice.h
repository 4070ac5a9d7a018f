// SPDX-License-Identifier: Apache-2.0
#pragma once

// Warns of tasks that are valid, but that their receiver probably cannot read.
//
// Threading: one thread.

#include <utility>

#include "env/warnings.h"
#include "sink_runner/mapping/task_template.h"

namespace sluice::sink_runner {

/// Warns once of a JSON body without a Content-Type.
class UntypedJsonWarning {
 public:
  explicit UntypedJsonWarning(env::Warnings::Receiver warn) : warn_(std::move(warn)) {}

  void Check(const TaskTemplate& mapper, const TaskTemplate::Task& task);

 private:
  env::Warnings::Receiver warn_;  // empty after the warning
};

}  // namespace sluice::sink_runner
