// SPDX-License-Identifier: Apache-2.0
#include "kafka/leadership.h"

#include <algorithm>

#include "sluice/status.h"

namespace sluice::kafka {
namespace {

bool IsInSync(const Leadership& report, BrokerId broker) {
  return broker == report.leader ||
         std::ranges::find(report.in_sync, broker) != report.in_sync.end();
}

}  // namespace

const Leadership& Prevailing(std::span<const Leadership> reports) {
  SLUICE_CHECK(!reports.empty(), "a broker has responded");
  const auto votes = [reports](const Leadership& report) {
    return std::ranges::count(reports, report.leader, &Leadership::leader);
  };
  const Leadership* best = &reports.front();
  for (const Leadership& report : reports) {
    const bool has_replaced = !IsInSync(report, best->leader) && IsInSync(*best, report.leader);
    if (votes(report) > votes(*best) || (votes(report) == votes(*best) && has_replaced)) {
      best = &report;
    }
  }
  return *best;
}

std::string InSyncAddresses(const Leadership& report) {
  std::string list;
  for (const auto& [broker, address] : report.addresses) {
    if (IsInSync(report, broker)) list.append(list.empty() ? "" : ",").append(address);
  }
  return list;
}

}  // namespace sluice::kafka
