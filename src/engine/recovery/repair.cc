// SPDX-License-Identifier: Apache-2.0
#include "engine/recovery/repair.h"

#include "engine/recovery/message_repair.h"
#include "engine/recovery/task_repair.h"

namespace sluice::engine {

Status RepairAfterLoss(store::Store& store, const std::vector<log::RecoveryReport::Lost>& lost,
                       std::vector<std::string>* warnings) {
  SLUICE_RETURN_IF_ERROR(RepairTasks(store, warnings));
  return RepairMessages(store, lost, warnings);
}

}  // namespace sluice::engine
