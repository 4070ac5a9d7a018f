// SPDX-License-Identifier: Apache-2.0
#pragma once

// Dead letters in the admin API: list, redrive, delete. A request is executed in small steps, each
// a separate command, so that other calls are served in between. Each step is durable before the
// next one begins. A request redrives no task twice, even if it fails again in the meantime.
//
// Threading: any thread. Ownership: engine and worker outlive the response.

#include <string>
#include <string_view>

#include "admin/json_response.h"
#include "base/names.h"
#include "core/tasks/types.h"
#include "env/executor.h"
#include "sluice/status.h"

namespace sluice::engine {
class Engine;
}  // namespace sluice::engine

namespace sluice::admin {

inline constexpr std::size_t kDeadLettersPageDefault = 100;
inline constexpr std::size_t kDeadLettersPageMax = 1000;
/// Ids in one request.
inline constexpr std::size_t kDeadLetterIdsMax = 1000;

struct DeadLetterRequest {
  enum class Verb { kList, kRedrive, kDelete };
  Verb verb = Verb::kList;
  QueueName queue;
  core::DeadLetterSelection selection;
  bool is_full = false;  // list: with headers and bodies
};

/// `verb` is list, redrive or delete. Redrive and delete need ids, a filter, or `all`.
/// Errors: INVALID_ARGUMENT; NOT_FOUND for another verb.
StatusOr<DeadLetterRequest> ParseDeadLetterRequest(std::string_view verb, std::string_view body);

/// Calls `respond` once, on `worker`.
void RunDeadLetters(DeadLetterRequest request, engine::Engine& engine, env::Executor& worker,
                    const Respond& respond);

}  // namespace sluice::admin
