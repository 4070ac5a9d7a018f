// SPDX-License-Identifier: Apache-2.0
#pragma once

// The table of server options. Flags, environment variables and keys of the configuration file are
// three spellings of the same option: `limits.queues_max`, `--limits-queues-max` and
// `SLUICE_LIMITS_QUEUES_MAX`. docs/reference/server-options.md is generated from the table.
//
// Threading: the table is built on first use and never changes.

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "config/option_types.h"
#include "config/server_options.h"
#include "sluice/status.h"

namespace sluice::config {

[[nodiscard]] const std::vector<Option>& Options();
[[nodiscard]] const Option* FindOption(std::string_view key);

/// `--limits-queues-max`
[[nodiscard]] std::string FlagName(const Option& option);
/// `SLUICE_LIMITS_QUEUES_MAX`
[[nodiscard]] std::string EnvironmentName(const Option& option);

/// Sets all options whose variable is not empty. `read` is getenv or a fake.
/// Errors: INVALID_ARGUMENT with the name of the variable.
Status ApplyEnvironment(const std::function<const char*(const char*)>& read,
                        ServerOptions* options);

}  // namespace sluice::config
