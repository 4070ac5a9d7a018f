// SPDX-License-Identifier: Apache-2.0
#pragma once

// The stored record of a key, which has the settings that an operator has given the key, and its
// health (docs/reference/keys.md). A key has a record while it has settings. After a failure, a key
// also has a record for as long as it has tasks or dead letters.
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

/// An operator's settings for one key. An empty or zero value means that the setting is absent.
struct KeySettings {
  std::string url;
  std::string sign;  // the signing secrets, written as in a Sluice-Sign header
  KeyLimits limits;
  bool is_paused = false;

  [[nodiscard]] bool empty() const { return *this == KeySettings{}; }
  friend bool operator==(const KeySettings&, const KeySettings&) = default;
};

/// A change of KeySettings. An unset member leaves its setting as it is, and an empty or zero value
/// clears the setting.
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
  /// The status of the response, or zero if there was no response.
  std::int32_t http_status = 0;
  AttemptStatus status;
  friend bool operator==(const KeyError&, const KeyError&) = default;
};

struct KeyHealth {
  std::optional<Time> last_success;
  std::optional<KeyError> last_error;
  /// The start of the current run of failures. It is unset if the last attempt succeeded.
  std::optional<Time> failures_since;
  bool is_failing = false;
  friend bool operator==(const KeyHealth&, const KeyHealth&) = default;
};

struct KeyRecord {
  std::string key;
  KeySettings settings;
  KeyHealth health;

  /// Returns whether the key is reported as failing. A paused key is not, because the operator who
  /// paused it already knows of its failures.
  [[nodiscard]] bool is_reported() const { return health.is_failing && !settings.is_paused; }
  friend bool operator==(const KeyRecord&, const KeyRecord&) = default;
};

/// The records of one key in a listing. At least one of the two is set.
struct StoredKey {
  std::optional<FlowRecord> flow;
  std::optional<KeyRecord> record;

  [[nodiscard]] const std::string& key() const { return flow ? flow->key : record->key; }
};

}  // namespace sluice::core
