// SPDX-License-Identifier: Apache-2.0
#pragma once

// Submits several commands at once and continues when all have their replies, without blocking a
// thread as config/engine_call.h does.
//
// Threading: any thread; `done` runs on the worker. Ownership: engine and worker outlive the
// replies. Failure: each reply has its own status.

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
