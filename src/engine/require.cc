// SPDX-License-Identifier: Apache-2.0
#include "engine/require.h"

#include <string>

#include "store/damage.h"

namespace sluice::engine {
namespace {

std::function<void(const Status&)>& DamagedRecordHandler() {
  static std::function<void(const Status&)> handler;
  return handler;
}

}  // namespace

void SetDamagedRecordHandler(std::function<void(const Status&)> handler) {
  DamagedRecordHandler() = std::move(handler);
}

void EndAfterFailedRead(std::string_view what, const Status& error) {
  const std::string message = fmt::format("{}: {}", what, Message(error));
  if (absl::IsDataLoss(error) && DamagedRecordHandler())
    DamagedRecordHandler()(store::StoreDamage("{}", message));
  CheckFailed(__FILE__, __LINE__, "value.ok()", message);
}

}  // namespace sluice::engine
