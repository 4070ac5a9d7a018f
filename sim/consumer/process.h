// SPDX-License-Identifier: Apache-2.0
#pragma once

// One run of a consumer process: the library's resources, runner, settler and publisher, with a
// scripted handler. Events of the host take the place of threads.
//
// Ownership: world, service and checker outlive it, and it outlives the events of the run.

#include <cstddef>
#include <functional>
#include <memory>

#include "context.h"
#include "runner.h"
#include "sim/consumer/checker.h"
#include "sim/consumer/host.h"
#include "sim/consumer/service.h"
#include "sim/consumer/world.h"

namespace sluice::sim::consumers {

class Process {
 public:
  /// Starts it.
  Process(World* world, Service* service, Checker* checker, int id);
  ~Process();

  /// As SIGTERM. `exited` is called when the process has ended.
  void Stop(std::function<void()> exited);
  void Crash();
  /// As SIGSTOP, and SIGCONT after this time.
  void Suspend(Duration span) { host_.Suspend(span); }
  void CutOff(Duration span);
  [[nodiscard]] bool is_stopping() const { return is_stopping_; }

 private:
  class SimBroker;
  class Handler;

  [[nodiscard]] bool HasEnded();
  /// Calls `then` as soon as the process has ended, at the latest at `limit`.
  void Await(Time limit, std::function<void()> then);
  void RunShutdownStep(std::size_t index, const std::function<void()>& exited);

  World& world_;
  Checker& checker_;
  ClientHost host_;
  const std::shared_ptr<SimBroker> broker_;
  consumer::Context context_;
  std::shared_ptr<consumer::Runner> runner_;
  bool is_stopping_ = false;
};

}  // namespace sluice::sim::consumers
