// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the owner knows of its standbys, from their reports. It informs operators and guards their
// commands; who may take over is decided by the journal alone.
//
// Threading: any thread. The time is an argument.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::front::cluster {

inline constexpr auto kAbsentAfter = std::chrono::seconds(2);
inline constexpr auto kForgottenAfter = std::chrono::minutes(10);
/// What a busy owner writes in a third of a second.
inline constexpr std::int64_t kCaughtUpRecordsMax = 100;
/// For one more, the one that has been silent longest is forgotten.
inline constexpr std::size_t kStandbysMax = 100;

struct NodeInfo {
  std::string address;
  std::string version;
  std::uint32_t format_max = 0;
};

struct Standby {
  enum class State : std::uint8_t { kCaughtUp, kCatchingUp, kDiskFull, kAbsent };

  NodeInfo node;
  std::int64_t offset = 0;
  std::int64_t behind_records = 0;  // when it reported
  env::MonotonicTime reported_at;
  std::vector<std::string> differences = {};  // the keys of settings that are not the owner's
  bool waits_for_space = false;               // these two as in engine::ClusterView
  bool has_room = false;

  [[nodiscard]] State StateAt(env::MonotonicTime now) const;
};

class Roster {
 public:
  /// From now on standbys can report.
  void Open(env::MonotonicTime now);
  void Note(const Standby& standby);

  /// In the order of their addresses.
  [[nodiscard]] std::vector<Standby> List(env::MonotonicTime now) const;

  /// Whether the standby at `address`, or any if that is empty, could take over at once.
  /// Errors: FAILED_PRECONDITION.
  Status CheckSuccessor(std::string_view address, env::MonotonicTime now) const;
  /// Returns the address of a standby that could take over at once, and has room on its disk.
  [[nodiscard]] std::optional<std::string> FindSuccessorWithRoom(env::MonotonicTime now) const;
  /// Whether all standbys that are present can read `format`. Errors: FAILED_PRECONDITION;
  /// UNAVAILABLE until all have had the time to report.
  Status CheckFormat(std::uint32_t format, env::MonotonicTime now) const;

 private:
  mutable env::Mutex mutex_;
  env::MonotonicTime complete_at_ ABSL_GUARDED_BY(mutex_) = env::MonotonicTime::max();
  std::map<std::string, Standby> standbys_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::front::cluster
