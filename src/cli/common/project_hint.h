// SPDX-License-Identifier: Apache-2.0
#pragma once

// Points to the other projects of a server, for a user who has forgotten --project.
//
// Pure functions; any thread.

#include <string>
#include <string_view>
#include <vector>

namespace sluice::cli {

/// The project of the first resource name in a path or in JSON, or nothing.
[[nodiscard]] std::string FirstProjectIn(std::string_view text);

/// What to append to a message about `project`, or nothing. `others` may include it.
[[nodiscard]] std::string OtherProjectsHint(const std::string& project,
                                            std::vector<std::string> others);

}  // namespace sluice::cli
