// SPDX-License-Identifier: Apache-2.0
#include "server/backup/generation.h"

#include <absl/strings/str_join.h>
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

/// The name of a single server's generation without its date and its random number.
std::string_view SeriesOfGeneration(std::string_view name) {
  name = name.substr(0, name.rfind('-'));
  return name.substr(0, name.rfind('-'));
}

/// Returns the four lines of the file, or none if it is missing or has another format.
std::vector<std::string> ReadGenerationFile(env::FileSystem& files, const std::string& dir) {
  const std::string text =
      env::ReadFile(files, env::JoinPath(dir, kGenerationFileName), 4096).value_or("");
  std::vector<std::string> lines = absl::StrSplit(text, '\n', absl::SkipEmpty());
  if (lines.size() != 4 || lines[0] != std::to_string(kBucketFormat)) lines.clear();
  return lines;
}

}  // namespace

BackupWriter BackupWriter::Of(const std::string& series) {
  // sluice-ID[-SHARD]-DATE-RANDOM or sluice-ID[-SHARD]-cluster-CLUSTER; a shard may have dashes.
  const std::vector<std::string> words = absl::StrSplit(series, '-');
  if (words.size() < 4 || words[0] != "sluice") return {series};
  const auto suffix = words.end() - 2;
  const bool is_cluster = *suffix == "cluster";
  const bool is_date =
      suffix->size() == 8 && suffix->find_first_not_of("0123456789") == series.npos;
  if (!is_cluster && !is_date) return {series};
  return {"sluice-" + words[1], absl::StrJoin(words.begin() + 2, suffix, "-"), is_cluster};
}

Generation Generation::Load(env::FileSystem& files, const std::string& dir,
                            const std::string& series, Time now) {
  const std::vector<std::string> lines = ReadGenerationFile(files, dir);
  const bool is_own =
      !lines.empty() && SeriesOfGeneration(lines[1]) == series && lines[2] == InodeOf(dir);
  return is_own ? Generation{lines[1], ManifestName::Parse(lines[3])} : Begin(series, now);
}

std::optional<Generation> Generation::ReadStored(env::FileSystem& files, const std::string& dir) {
  const std::vector<std::string> lines = ReadGenerationFile(files, dir);
  if (lines.empty()) return std::nullopt;
  return Generation{lines[1], ManifestName::Parse(lines[3])};
}

Generation Generation::Begin(const std::string& series, Time now) {
  return {fmt::format("{}-{}-{:08x}", series,
                      absl::FormatTime("%E4Y%m%d", now, absl::UTCTimeZone()),
                      env::SystemRandom().Bits() >> 32)};
}

Status Generation::Forget(env::FileSystem& files, const std::string& dir) {
  const Status status = files.Remove(env::JoinPath(dir, kGenerationFileName));
  return absl::IsNotFound(status) ? Status() : status;
}

Status Generation::Leave(env::FileSystem& files, const std::string& dir, Time now) {
  std::optional<Generation> stored = ReadStored(files, dir);
  if (!stored) return {};
  stored->name = Begin(std::string(SeriesOfGeneration(stored->name)), now).name;
  return stored->Save(files, dir);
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
