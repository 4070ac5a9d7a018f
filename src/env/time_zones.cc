// SPDX-License-Identifier: Apache-2.0
#include "env/time_zones.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "base/status.h"

namespace sluice::env {
namespace {

/// Abseil would also accept paths. The capital excludes `localtime`, `posixrules` and `right/`.
bool IsZoneName(std::string_view name) {
  const auto is_allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '/' || c == '_' || c == '-' || c == '+';
  };
  return absl::ascii_isupper(static_cast<unsigned char>(name.front())) &&
         name.find("//") == name.npos && std::ranges::all_of(name, is_allowed);
}

std::vector<std::filesystem::path> ZoneFolders() {
  std::error_code ignored;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the server never changes its environment
  const char* const chosen = std::getenv("TZDIR");
  return {std::filesystem::absolute(
              chosen != nullptr && *chosen != '\0' ? chosen : "/usr/share/zoneinfo", ignored),
          std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path() /
              "../share/sluice/zoneinfo"};
}

}  // namespace

StatusOr<absl::TimeZone> LoadTimeZone(std::string_view name) {
  if (name.empty() || name == "utc" || name == "UTC" || name == "Etc/UTC")
    return absl::UTCTimeZone();
  static const std::vector<std::filesystem::path> kFolders = ZoneFolders();
  std::error_code ignored;
  bool has_data = false;
  for (const std::filesystem::path& folder : kFolders) {
    // Abseil remembers each name that it fails to load, so the file is looked for first.
    absl::TimeZone zone;
    if (IsZoneName(name) && std::filesystem::is_regular_file(folder / name, ignored) &&
        absl::LoadTimeZone((folder / name).string(), &zone))
      return zone;
    has_data |= std::filesystem::exists(folder / "Europe", ignored);
  }
  return InvalidArgument("the time zone \"{}\" is unknown; {}", name.substr(0, 100),
                         has_data ? "use a name of the tz database, such as Europe/Berlin"
                                  : "install tzdata on the server");
}

}  // namespace sluice::env
