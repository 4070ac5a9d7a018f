// SPDX-License-Identifier: Apache-2.0
#include "server/backup/generation.h"

#include <absl/strings/str_split.h>
#include <sys/stat.h>

#include <algorithm>

#include "sluice/env/system.h"

namespace sluice::server {
namespace {

constexpr char kGenerationFileName[] = "backup-generation";

/// A copy of a directory has another one. Unlike the number of the device, it survives a reboot.
std::string InodeOf(const std::string& dir) {
  struct stat found = {};
  return ::stat(env::JoinPath(dir, "LOCK").c_str(), &found) == 0 ? std::to_string(found.st_ino)
                                                                 : "0";
}

}  // namespace

Generation Generation::Load(env::FileSystem& files, const std::string& dir,
                            const std::string& series, Time now) {
  const std::string text =
      env::ReadFile(files, env::JoinPath(dir, kGenerationFileName), 4096).value_or("");
  const std::vector<std::string> lines = absl::StrSplit(text, '\n', absl::SkipEmpty());
  const bool is_own = lines.size() == 4 && lines[0] == std::to_string(kBucketFormat) &&
                      lines[1].starts_with(series) && lines[2] == InodeOf(dir);
  return is_own ? Generation{lines[1], ManifestName::Parse(lines[3])} : Begin(series, now);
}

Generation Generation::Begin(const std::string& series, Time now) {
  return {fmt::format("{}-{}-{:08x}", series,
                      absl::FormatTime("%E4Y%m%d", now, absl::UTCTimeZone()),
                      env::SystemRandom().Bits() >> 32)};
}

Status Generation::Save(env::FileSystem& files, const std::string& dir) const {
  return env::WriteFileAtomically(files, env::JoinPath(dir, kGenerationFileName),
                                  fmt::format("{}\n{}\n{}\n{}\n", kBucketFormat, name, InodeOf(dir),
                                              last ? last->ToString() : "-"));
}

bool Generation::IsShared(const std::vector<ManifestName>& found) const {
  return std::ranges::any_of(found, [this](const ManifestName& each) {
    return !last || (each.number >= last->number && each.ToString() != last->ToString());
  });
}

}  // namespace sluice::server
