// SPDX-License-Identifier: Apache-2.0
#pragma once

// Where handlers run: on a ThreadPool, or as events of the simulator.
//
// Threading: any thread.

#include "absl/functional/any_invocable.h"

namespace sluice::consumer {

class Executor {
 public:
  using Function = absl::AnyInvocable<void()>;

  virtual ~Executor() = default;
  /// Runs `function` once, never inside this call. It may block.
  virtual void Post(Function function) = 0;
};

}  // namespace sluice::consumer
