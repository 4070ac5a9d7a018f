// SPDX-License-Identifier: Apache-2.0
#include "env/time_zones.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "sluice/status.h"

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

/// The present name of each zone that has been renamed. Debian 13 has files for the old names only
/// in tzdata-legacy, but tzdata still lists them.
std::map<std::string, std::string, std::less<>> ReadLinks(const std::filesystem::path& folder) {
  std::map<std::string, std::string, std::less<>> links;
  std::ifstream file(folder / "tzdata.zi");
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with("L ")) continue;
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (words.size() == 3 && !words[1].empty()) links.emplace(words[2], words[1]);
  }
  return links;
}

bool LoadZoneFile(const std::filesystem::path& folder, std::string_view name,
                  absl::TimeZone* zone) {
  // Abseil remembers each name that it fails to load, so the file is looked for first.
  std::error_code ignored;
  return IsZoneName(name) && std::filesystem::is_regular_file(folder / name, ignored) &&
         absl::LoadTimeZone((folder / name).string(), zone);
}

}  // namespace

StatusOr<absl::TimeZone> LoadTimeZone(std::string_view name) {
  if (name.empty() || name == "utc" || name == "UTC" || name == "Etc/UTC")
    return absl::UTCTimeZone();
  static const std::vector<std::filesystem::path> kFolders = ZoneFolders();
  std::error_code ignored;
  bool has_data = false;
  absl::TimeZone zone;
  for (const std::filesystem::path& folder : kFolders) {
    if (LoadZoneFile(folder, name, &zone)) return zone;
    has_data |= std::filesystem::exists(folder / "Europe", ignored);
  }
  static const auto kLinks = ReadLinks(kFolders.front());
  if (const auto link = kLinks.find(name);
      link != kLinks.end() && LoadZoneFile(kFolders.front(), link->second, &zone)) {
    return zone;
  }
  return InvalidArgument("the time zone \"{}\" is unknown; {}", name.substr(0, 100),
                         has_data ? "use a name of the tz database, such as Europe/Berlin"
                                  : "install tzdata on the server");
}

}  // namespace sluice::env
