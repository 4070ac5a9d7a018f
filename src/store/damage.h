// SPDX-License-Identifier: Apache-2.0
#pragma once

// Marks an error as damage of the store. The log reports its damage with the same code, but an
// operator needs different advice for it.
//
// Threading: any thread may call these functions.

#include <utility>

#include "absl/strings/cord.h"
#include "sluice/status.h"

namespace sluice::store {

inline constexpr char kDamagePayload[] = "sluice/store-damage";

/// Returns a DATA_LOSS error that IsStoreDamage recognizes.
template <typename... Args>
[[nodiscard]] Status StoreDamage(fmt::format_string<Args...> format, Args&&... args) {
  Status status = DataLoss(format, std::forward<Args>(args)...);
  status.SetPayload(kDamagePayload, absl::Cord());
  return status;
}

[[nodiscard]] inline bool IsStoreDamage(const Status& status) {
  return status.GetPayload(kDamagePayload).has_value();
}

}  // namespace sluice::store
