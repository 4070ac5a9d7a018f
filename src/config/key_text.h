// SPDX-License-Identifier: Apache-2.0
#pragma once

// Spellings of keys in the configuration file. Pure functions; any thread.

#include <string>
#include <string_view>
#include <vector>

namespace sluice::config {

/// Converts `rateLimits.maxBurstSize` to `rate_limits.max_burst_size`. Snake case is unchanged.
[[nodiscard]] std::string SnakeCase(std::string_view key);

/// A suggestion for an unknown key: an entry of `known` that ends with it, in either spelling,
/// otherwise the most similar one. Empty if none is similar.
[[nodiscard]] std::string_view NearestKey(std::string_view key,
                                          const std::vector<std::string_view>& known);

}  // namespace sluice::config
