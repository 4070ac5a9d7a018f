// SPDX-License-Identifier: Apache-2.0
#include "server/backup/manifest.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "base/json_codec.h"
#include "base/sha256.h"
#include "base/text.h"
#include "base/value_text.h"
#include "engine/recovery/backup.h"
#include "server/backup/bucket.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

constexpr std::size_t kDigestDigits = 16;

bool IsHex(std::string_view text, std::size_t digits) {
  return text.size() == digits && text.find_first_not_of("0123456789abcdef") == text.npos;
}

bool IsNameInBackup(std::string_view name) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
  if (name == engine::kSigningKeysName) return true;
  const std::size_t slash = name.find('/');
  const std::string_view folder = name.substr(0, slash);
  const std::string_view file = name.substr(slash + 1);
  return slash != name.npos && (folder == engine::kLogDirName || folder == engine::kStoreDirName) &&
         !file.empty() && !file.starts_with('.') && file.find_first_not_of(kAllowed) == file.npos;
}

/// Throws for a missing member or a wrong type.
StatusOr<Manifest> ReadManifest(const nlohmann::json& json) {
  if (const int format = json.at("format"); format != kBucketFormat) {
    return FailedPrecondition("it has format {}, and this release reads format {}; upgrade Sluice",
                              format, kBucketFormat);
  }
  const StatusOr<Time> time = ParseTime(json.at("time").get<std::string>());
  const auto cluster = ParseNumber<std::uint64_t>(json.at("cluster_id").get<std::string>());
  if (!time.ok() || !cluster) return DataLoss("its time or its cluster is invalid");
  Manifest manifest{*time, {*cluster, json.at("recoveries")}, {}, json.value("cluster_name", "")};
  if (json.contains("last")) manifest.is_last = json.at("last").get<bool>();
  manifest.is_of_held_copy = json.value("held_copy", false);
  if (const StatusOr<Time> since = ParseTime(json.value("missing_since", "")); since.ok())
    manifest.missing_since = *since;
  manifest.takeover = json.value("takeover", "");
  for (const auto& [digest, text] : json.value("unneeded", std::map<std::string, std::string>())) {
    if (const StatusOr<Time> since = ParseTime(text); since.ok())
      manifest.unneeded[digest] = *since;
  }
  std::set<std::string> names;
  for (const nlohmann::json& each : json.at("files")) {
    Manifest::File file{each.at("name"), each.at("bytes"), each.at("pieces")};
    if (!IsNameInBackup(file.name) || !names.insert(file.name).second) {
      return DataLoss("it names the file \"{}\", which is outside a backup or listed twice",
                      Printable(file.name.substr(0, 200)));
    }
    const auto is_digest = [](const std::string& piece) { return IsHex(piece, 64); };
    if (file.pieces.size() != file.bytes / kPieceBytes + (file.bytes % kPieceBytes != 0 ? 1 : 0) ||
        !std::ranges::all_of(file.pieces, is_digest)) {
      return DataLoss("the pieces of {} are invalid", file.name);
    }
    manifest.files.push_back(std::move(file));
  }
  if (!names.contains("store/CURRENT"))
    return DataLoss("it lacks the store, the part of a backup that holds resources and tasks");
  return manifest;
}

}  // namespace

std::uint64_t Manifest::File::BytesOfPiece(std::size_t index) const {
  return std::min(kPieceBytes, bytes - (index * kPieceBytes));
}

StatusOr<Manifest> Manifest::Decode(std::string_view text) {
  try {
    return ReadManifest(ParseBoundedJson<nlohmann::json>(text));
  } catch (const nlohmann::json::exception&) {
    return DataLoss("it is not the JSON of a manifest");
  }
}

std::string Manifest::Encode() const {
  nlohmann::ordered_json json = {{"format", kBucketFormat},
                                 {"time", TimeText(time)},
                                 {"cluster_id", std::to_string(mark.cluster_id)},
                                 {"recoveries", mark.recoveries}};
  if (!cluster_name.empty()) json["cluster_name"] = cluster_name;
  if (is_last) json["last"] = *is_last;
  if (is_of_held_copy) json["held_copy"] = true;
  if (missing_since) json["missing_since"] = TimeText(*missing_since);
  if (!takeover.empty()) json["takeover"] = takeover;
  for (const auto& [digest, since] : unneeded) json["unneeded"][digest] = TimeText(since);
  for (const File& file : files)
    json["files"].push_back({{"name", file.name}, {"bytes", file.bytes}, {"pieces", file.pieces}});
  return SerializeJsonLossy(json) + "\n";
}

std::optional<ManifestName> ManifestName::Parse(std::string_view name) {
  const std::vector<std::string> words = absl::StrSplit(std::string(name), absl::ByAnyChar("-."));
  if (words.size() != 4) return std::nullopt;
  ManifestName parsed{ParseNumber<std::uint64_t>(words[0]).value_or(0), {}, words[2]};
  const bool is_valid = absl::ParseTime(kBackupTimeFormat, words[1], &parsed.time, nullptr) &&
                        IsHex(parsed.digest, kDigestDigits) && parsed.ToString() == name;
  return is_valid ? std::optional(parsed) : std::nullopt;
}

ManifestName ManifestName::Of(std::uint64_t number, Time time, std::string_view content) {
  return {number, absl::FromUnixSeconds(absl::ToUnixSeconds(time)),
          Sha256Hex(content).substr(0, kDigestDigits)};
}

std::string ManifestName::ToString() const {
  return fmt::format("{:010}-{}-{}.json", number,
                     absl::FormatTime(kBackupTimeFormat, time, absl::UTCTimeZone()), digest);
}

}  // namespace sluice::server
