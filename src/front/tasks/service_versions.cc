// SPDX-License-Identifier: Apache-2.0

// Instantiates TasksService for both versions of the API. The *_inl.h files include service.h, so
// this file is not called service.cc: that would be a cycle of includes.

#include "api/errors.h"
#include "front/tasks/methods.h"
#include "front/tasks/service.h"
#include "front/tasks/service_batches_inl.h"
#include "front/tasks/service_lists_inl.h"
#include "front/tasks/service_policy_inl.h"
#include "front/tasks/service_queues_inl.h"
#include "front/tasks/service_tasks_inl.h"
#include "sluice/env/clock.h"

namespace sluice::front {

template <typename Api>
TasksService<Api>::TasksService(const TasksDependencies& dependencies)
    : engine_(dependencies.engine),
      clock_(dependencies.clock),
      flow_(dependencies.gate, dependencies.observer, dependencies.access),
      access_(dependencies.access),
      accounts_(dependencies.service_accounts, dependencies.access),
      compatibility_(dependencies.compatibility),
      batch_responses_(dependencies.batch_responses) {
  SLUICE_CHECK(engine_ != nullptr, "the service needs an engine");
  SLUICE_CHECK(clock_ != nullptr, "the service needs a clock");
}

template <typename Api>
std::span<const Method> TasksService<Api>::Methods() {
  return kTasksMethods<Api>;
}

template class TasksService<ApiV2>;
template class TasksService<ApiV2Beta3>;

}  // namespace sluice::front
