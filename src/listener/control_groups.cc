// SPDX-License-Identifier: Apache-2.0
#include "listener/control_groups.h"

#include <fmt/format.h>

#include <fstream>

namespace sluice::listener {

std::vector<std::string> ControlGroupFolders(std::string_view controller, const std::string& root) {
  std::vector<std::string> folders;
  std::ifstream groups(root + "/proc/self/cgroup");
  // Each line is number:controllers:path; version 2 has one line, without controllers.
  for (std::string line; std::getline(groups, line);) {
    const std::size_t controllers_at = line.find(':') + 1;
    const std::size_t path_at = line.find(':', controllers_at) + 1;
    if (controllers_at == 0 || path_at == 0) continue;
    const std::string list = "," + line.substr(controllers_at, path_at - controllers_at - 1) + ",";
    std::string mount = root + "/sys/fs/cgroup";
    if (list != ",,") {
      if (list.find(fmt::format(",{},", controller)) == std::string::npos) continue;
      mount += fmt::format("/{}", controller);
    }
    for (std::string path = line.substr(path_at);; path.resize(path.rfind('/'))) {
      folders.push_back(mount + path);
      if (path.find('/') == std::string::npos) break;
    }
  }
  return folders;
}

}  // namespace sluice::listener
