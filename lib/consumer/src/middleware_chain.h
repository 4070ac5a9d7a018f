// SPDX-License-Identifier: Apache-2.0
#pragma once

// Calls the middleware of a handler for the messages of a job.
//
// Threading: any thread, but one at a time for each job.

#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "job.h"
#include "sluice/consumer/middleware.h"
#include "sluice/time.h"

namespace sluice::consumer {

/// Moves the messages that have a result behind those that the handler gets.
void MoveDecidedToEnd(Job& job);

class MiddlewareChain {
 public:
  MiddlewareChain(const std::vector<std::shared_ptr<Middleware>>* layers,
                  const std::function<void(std::string_view)>* log)
      : layers_(*layers), log_(*log) {}

  /// Returns how long the job must wait before the next call of this function; zero: the handler
  /// may run. Messages that are decided have a result.
  Duration Before(Job& job) const;
  void After(const Job& job, std::size_t index, Duration elapsed, Outcome& outcome) const;
  [[nodiscard]] bool empty() const { return layers_.empty(); }

 private:
  const std::vector<std::shared_ptr<Middleware>>& layers_;
  const std::function<void(std::string_view)>& log_;
};

}  // namespace sluice::consumer
