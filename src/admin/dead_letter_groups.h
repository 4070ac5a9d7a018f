// SPDX-License-Identifier: Apache-2.0
#pragma once

// POST /admin/v1/dead-letters:groups: counts the dead letters of a queue by their cause
// (explain/failure.h), and then reads one example for each of the largest groups.
//
// Threading: `respond` runs on the worker. Ownership: engine and worker outlive the response.
// Failure: errors are JSON responses.

#include <cstddef>

#include "admin/dead_letter_request.h"
#include "admin/json_response.h"
#include "engine/engine.h"
#include "env/executor.h"

namespace sluice::admin {

/// Groups in a response. The dead letters of the others are counted in `other_count`.
inline constexpr std::size_t kDeadLetterGroupsMax = 50;
/// Causes that are counted. The dead letters of further ones are in no group.
inline constexpr std::size_t kCausesCountedMax = 20'000;

void GroupDeadLetters(DeadLetterRequest request, engine::Engine& engine, env::Executor& worker,
                      const Respond& respond);

}  // namespace sluice::admin
