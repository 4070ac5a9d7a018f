// SPDX-License-Identifier: Apache-2.0
#pragma once

// The generated pages of docs/reference, each as its whole text.

#include <string>

namespace sluice::reference {

[[nodiscard]] std::string AdminCallsPage();
[[nodiscard]] std::string PermissionsPage();
[[nodiscard]] std::string ServerMetricsPage();
[[nodiscard]] std::string ServerOptionsPage();
[[nodiscard]] std::string SinkOptionsPage();

}  // namespace sluice::reference
