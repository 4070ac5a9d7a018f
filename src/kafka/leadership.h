// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a broker reports about the leader of a partition, and whom to believe when brokers disagree.
// A broker that is partitioned from its peers keeps reporting the state at the time of the
// partition, and librdkafka 2.0 has no leader epochs by which to recognize that.
//
// Pure functions; any thread.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace sluice::kafka {

using BrokerId = std::int32_t;
inline constexpr BrokerId kNoBroker = -1;

struct Leadership {
  BrokerId leader = kNoBroker;
  std::vector<BrokerId> replicas = {};
  std::vector<BrokerId> in_sync = {};
  std::map<BrokerId, std::string> addresses = {};  // HOST:PORT of all live brokers
};

/// A report with the leader that most of them name. In a tie, one whose in-sync replicas exclude
/// the rival, as they do after a failover. Requires: `reports` is not empty.
[[nodiscard]] const Leadership& Prevailing(std::span<const Leadership> reports);

/// The addresses of the leader and the in-sync replicas, as HOST:PORT,... Empty if none is known.
[[nodiscard]] std::string InSyncAddresses(const Leadership& report);

}  // namespace sluice::kafka
