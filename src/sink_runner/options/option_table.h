// SPDX-License-Identifier: Apache-2.0
#pragma once

// The option table of `sluice sink`. A key is written the same as a flag (`--http.url X`) and in a
// file (`http.url: X`, or nested). The keys of the mapping and of the sink are those of the SQL
// connector. docs/reference/sink-options.md is generated from the table.
//
// Threading: built on first use and never changed. Failure: INVALID_ARGUMENT.

#include <string>
#include <string_view>
#include <vector>

#include "base/option_row.h"
#include "sink_runner/options/options.h"

namespace sluice::sink_runner {

using Option = OptionRow<RunnerOptions>;
[[nodiscard]] const std::vector<Option>& Options();

/// Another name of `endpoint`: that of the other commands.
inline constexpr std::string_view kServerKey = "server";

// Prefixes of keys that end with the name of a header; such keys are not in the table.
inline constexpr std::string_view kHttpHeaders = "http.headers.";
inline constexpr std::string_view kAppEngineHeaders = "app-engine.headers.";

/// Sets the option that `key` names, or a header.
Status SetOption(const std::string& key, const std::string& value, RunnerOptions* options);

}  // namespace sluice::sink_runner
