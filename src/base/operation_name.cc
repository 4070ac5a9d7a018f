// SPDX-License-Identifier: Apache-2.0
#include "base/operation_name.h"

#include <array>

#include "base/name_pattern.h"

namespace sluice {
namespace {

constexpr IdRule kOperationRule{"operations", "operation id", "-_.", kOperationIdLengthMax};

}  // namespace

StatusOr<OperationName> OperationName::Parse(std::string_view name) {
  static constexpr std::array kRules{kProjectRule, kLocationRule, kOperationRule};
  std::array<std::string_view, kRules.size()> ids;
  SLUICE_RETURN_IF_ERROR(MatchName(name, kRules, ids));
  return OperationName{{std::string(ids[0]), std::string(ids[1])}, std::string(ids[2])};
}

std::string OperationName::ToString() const {
  return fmt::format("{}/operations/{}", location.ToString(), operation_id);
}

}  // namespace sluice
