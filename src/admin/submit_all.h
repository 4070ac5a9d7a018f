// SPDX-License-Identifier: Apache-2.0
#pragma once

// Submits several commands to the engine at once, and calls a callback when all replies have
// arrived. Unlike the helpers in config/engine_call.h, it does not block a thread while it waits.
// Handlers use it through steps.h, except those that also wait for a timer.
//
// Threading: any thread may submit commands. `done` runs on the worker (a shared thread pool).
// Ownership: the engine and the worker must outlive the replies.
// Failure: each reply has its own status.

#include <functional>
#include <utility>
#include <vector>

#include "engine/engine.h"
#include "env/executor.h"

namespace sluice::admin {

template <typename... Command>
std::vector<engine::Command> Commands(Command... each) {
  std::vector<engine::Command> commands;
  (commands.emplace_back(std::move(each)), ...);
  return commands;
}

/// `done` gets the replies in the order of the commands.
void SubmitAll(engine::Engine& engine, env::Executor& worker, std::vector<engine::Command> commands,
               std::function<void(std::vector<engine::Reply>)> done);

[[nodiscard]] Status FirstErrorExceptNotFound(const std::vector<engine::Reply>& replies);

}  // namespace sluice::admin
