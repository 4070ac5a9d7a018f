// SPDX-License-Identifier: Apache-2.0

// Writes the pages of docs/reference that list options, metrics, permissions and routes, from the
// tables that the server and the sink use. With --check, it fails if a page is out of date.

#include <fmt/format.h>

#include <cstdio>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include "pages.h"

int main(int argc, char** argv) {
  namespace reference = sluice::reference;
  const std::string_view mode = argc == 3 ? argv[1] : "";
  if (mode != "--check" && mode != "--write") {
    fmt::print(stderr, "Usage: reference_pages --check|--write FOLDER\n");
    return 2;
  }
  const std::pair<std::string_view, std::string> pages[] = {
      {"admin-calls.md", reference::AdminCallsPage()},
      {"permissions.md", reference::PermissionsPage()},
      {"server-metrics.md", reference::ServerMetricsPage()},
      {"server-options.md", reference::ServerOptionsPage()},
      {"sink-options.md", reference::SinkOptionsPage()},
  };
  int exit_code = 0;
  for (const auto& [name, text] : pages) {
    const std::string path = fmt::format("{}/{}", argv[2], name);
    std::ostringstream present;
    present << std::ifstream(path).rdbuf();
    if (present.str() == text) continue;
    if (mode == "--check") {
      fmt::print(stderr, "{} is out of date; run cmake --build build --target update_reference\n",
                 path);
      exit_code = 1;
    } else if (!(std::ofstream(path) << text << std::flush)) {
      fmt::print(stderr, "cannot write {}\n", path);
      exit_code = 1;
    }
  }
  return exit_code;
}
