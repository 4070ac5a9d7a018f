// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines the presets of a queue. A preset is a shorthand for several ordinary settings, so a queue
// does not remember that it was made from one. The command, the configuration file and the console
// all use this table. In each of them, a setting that the user gives takes precedence.
//
// Threading: the table is constant, so any thread may use it.

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "config/header_options.h"
#include "core/tasks/target.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::config {

struct QueuePreset {
  struct Option {
    std::string_view key;  // HeaderOption::key
    std::string_view value;
  };

  std::string_view name;
  std::string_view description;
  std::int32_t max_attempts = 0;
  Duration min_backoff;
  Duration max_backoff;
  std::span<const Option> options;

  /// Returns `min_backoff`, lowered if necessary to the maximum that the user has given. Pass zero
  /// if the user has given none.
  [[nodiscard]] Duration MinBackoffUpTo(Duration given_max) const;
  /// Returns `max_backoff`, raised if necessary to the minimum that the user has given.
  [[nodiscard]] Duration MaxBackoffFrom(Duration given_min) const;

  /// Returns the options that the preset adds to the user's header `overrides` and `given` options.
  /// It leaves out an option that the user sets, clears or excludes. For example, `ordered`
  /// excludes a concurrency limit.
  [[nodiscard]] HeaderOptionValues OptionsToAdd(const std::vector<core::Header>& overrides,
                                                const HeaderOptionValues& given) const;
};

[[nodiscard]] std::span<const QueuePreset> QueuePresets();

/// Errors: INVALID_ARGUMENT, with a message that lists the presets.
[[nodiscard]] StatusOr<const QueuePreset*> FindQueuePreset(std::string_view name);

}  // namespace sluice::config
