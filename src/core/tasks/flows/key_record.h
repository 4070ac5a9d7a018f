// SPDX-License-Identifier: Apache-2.0
#pragma once

// What is stored about a key besides its tasks: the settings that an operator has given it, and its
// health (docs/reference/keys.md). A key has a record while it has settings, or while it has had a
// failure and has tasks or dead letters.
//
// Plain values; any thread.

#include <cstdint>
#include <optional>
#include <string>

#include "core/tasks/flows/flow_record.h"
#include "sluice/time.h"

namespace sluice::core {

/// A key is failing once its attempts have failed for this long without a success.
inline constexpr Duration kKeyFailingAfter = absl::Minutes(10);

/// Empty and zero values are not set.
struct KeySettings {
  std::string url;
  std::string sign;  // as the value of Sluice-Sign
  KeyLimits limits;
  bool is_paused = false;

  [[nodiscard]] bool empty() const { return *this == KeySettings{}; }
  friend bool operator==(const KeySettings&, const KeySettings&) = default;
};

/// Unset members stay as they are, and empty or zero ones are cleared.
struct KeyPatch {
  std::optional<std::string> url;
  std::optional<std::string> sign;
  std::optional<double> rate;
  std::optional<std::int32_t> burst;
  std::optional<std::int32_t> concurrency;
  std::optional<bool> is_paused;
  bool ends_throttle = false;
};

struct KeyError {
  Time time;
  std::int32_t http_status = 0;  // zero: no response
  AttemptStatus status;
  friend bool operator==(const KeyError&, const KeyError&) = default;
};

struct KeyHealth {
  std::optional<Time> last_success;
  std::optional<KeyError> last_error;
  std::optional<Time> failures_since;  // unset: the last attempt has succeeded
  bool is_failing = false;
  friend bool operator==(const KeyHealth&, const KeyHealth&) = default;
};

struct KeyRecord {
  std::string key;
  KeySettings settings;
  KeyHealth health;

  /// An operator who has paused a key knows of its failures.
  [[nodiscard]] bool is_reported() const { return health.is_failing && !settings.is_paused; }
  friend bool operator==(const KeyRecord&, const KeyRecord&) = default;
};

/// The records of one key in a listing. It has at least one of them.
struct StoredKey {
  std::optional<FlowRecord> flow;
  std::optional<KeyRecord> record;

  [[nodiscard]] const std::string& key() const { return flow ? flow->key : record->key; }
};

}  // namespace sluice::core
