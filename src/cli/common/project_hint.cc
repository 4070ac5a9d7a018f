// SPDX-License-Identifier: Apache-2.0
#include "cli/common/project_hint.h"

#include <fmt/ranges.h>

namespace sluice::cli {

std::string FirstProjectIn(std::string_view text) {
  constexpr std::string_view kPrefix = "projects/";
  const std::size_t begin = text.find(kPrefix);
  if (begin == std::string_view::npos) return "";
  text.remove_prefix(begin + kPrefix.size());
  return std::string(text.substr(0, text.find_first_of("/\"")));
}

std::string OtherProjectsHint(const std::string& project, std::vector<std::string> others) {
  constexpr std::size_t kProjectsHintedMax = 5;
  // A project that has resources and is not the default was chosen on purpose.
  if ((std::erase(others, project) > 0 && project != "local") || others.empty()) return "";
  if (others.size() > kProjectsHintedMax) {
    others.resize(kProjectsHintedMax);
    others.emplace_back("...");
  }
  return fmt::format(" (other projects, for --project or SLUICE_PROJECT: {})",
                     fmt::join(others, ", "));
}

}  // namespace sluice::cli
