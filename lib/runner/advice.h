// SPDX-License-Identifier: Apache-2.0
#pragma once

// Warnings about options that are valid, but probably do not do what their user expects.
//
// Threading: one thread. Failure: what cannot be found out causes no warning.

#include <utility>

#include "runner/failure_policies.h"
#include "runner/options.h"
#include "runner/record_mapper.h"

namespace sluice::runner {

/// Warns of an ordered queue. Blocks for up to two seconds to read the queue, unless that is at
/// Google.
void WarnOfOptions(const RunnerOptions& options, const Warn& warn);

/// Warns once of a JSON body without a Content-Type.
class UntypedJsonWarning {
 public:
  explicit UntypedJsonWarning(Warn warn) : warn_(std::move(warn)) {}

  void Check(const RecordMapper& mapper, const RecordMapper::Task& task);

 private:
  Warn warn_;  // empty after the warning
};

}  // namespace sluice::runner
