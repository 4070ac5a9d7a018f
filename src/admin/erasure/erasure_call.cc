// SPDX-License-Identifier: Apache-2.0
#include "admin/erasure/erasure_call.h"

#include "admin/bulk/batch.h"
#include "base/value_text.h"

namespace sluice::admin::handlers {

StatusOr<std::vector<std::string>> ErasedIds(const std::optional<std::string>& id,
                                             const requests::ErasedIds& ids) {
  if (id.has_value() == ids.is_set()) return InvalidArgument("set exactly one of id and ids");
  if (id) return std::vector{*id};
  return BatchIds(ids, kErasedIdsMax, /*count_min=*/0);
}

std::optional<std::string> SweepTimeText(const Context& api) {
  return api.parts.next_sweep_time().transform([](Time time) { return TimeText(time); });
}

}  // namespace sluice::admin::handlers
