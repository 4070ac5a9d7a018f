// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the control groups, of version 1 or 2, whose limits apply to this process.
//
// Threading: any thread. Failure: if the list of groups cannot be read, there are none.

#include <string>
#include <string_view>
#include <vector>

namespace sluice::listener {

/// The folders of the process's groups for a `controller` such as "memory", and of all groups
/// around them. Some may not exist: a container may see its own group as the root, and still be
/// told the path from outside. `root` is where the system's files are.
[[nodiscard]] std::vector<std::string> ControlGroupFolders(std::string_view controller,
                                                           const std::string& root);

}  // namespace sluice::listener
