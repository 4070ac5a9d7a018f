// SPDX-License-Identifier: Apache-2.0
#include "server/declared_record.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <ranges>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "engine/records/cluster_records.h"

namespace sluice::server {
namespace {

/// The name of both the shared value and the file.
constexpr std::string_view kDeclaredRecordName = "declared-jobs";
constexpr std::size_t kDeclaredRecordBytesMax = 1u << 30;
/// The heading of the entries. Releases before 0.12.0 take it for a job that has left the file, so
/// they drop the entries whenever they apply a file, which would otherwise outdate them.
constexpr std::string_view kEntriesHeading = "0 settings";

std::vector<std::string_view> PartsOfText(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (const auto part : text | std::views::split(separator)) parts.emplace_back(part);
  return parts;
}

/// Reads `SETTING=DIGEST[,DIGEST...]`.
void ReadSettingDigests(std::string_view word, config::EntryRecord* entry) {
  const std::size_t equals = word.rfind('=');
  if (equals == std::string_view::npos) return;
  for (const std::string_view text : PartsOfText(word.substr(equals + 1), ',')) {
    if (const auto digest = ParseNumber<std::uint64_t>(text))
      (*entry)[std::string(word.substr(0, equals))].insert(*digest);
  }
}

config::DeclaredRecord ParseDeclaredRecord(std::string_view text) {
  config::DeclaredRecord record;
  // A line without its end may be incomplete.
  for (const std::string_view line : PartsOfText(text.substr(0, text.rfind('\n') + 1), '\n')) {
    const std::vector<std::string_view> words = PartsOfText(line, ' ');
    if (words.size() < 2 || line == kEntriesHeading) continue;
    if (words[0] == "=") {
      config::EntryRecord& entry = record.entries[std::string(words[1])];
      for (const std::string_view word : words | std::views::drop(2))
        ReadSettingDigests(word, &entry);
    } else if (const auto time = ParseNumber<std::int64_t>(words[0])) {
      record.job_times.emplace(words[1], *time);
    }
  }
  return record;
}

std::string DeclaredRecordText(const config::DeclaredRecord& record) {
  std::string text;
  const auto out = std::back_inserter(text);
  for (const auto& [name, time] : record.job_times) fmt::format_to(out, "{} {}\n", time, name);
  if (!record.entries.empty()) fmt::format_to(out, "{}\n", kEntriesHeading);
  for (const auto& [name, entry] : record.entries) {
    fmt::format_to(out, "= {}", name);
    for (const auto& [setting, digests] : entry)
      fmt::format_to(out, " {}={}", setting, fmt::join(digests, ","));
    text += '\n';
  }
  return text;
}

}  // namespace

DeclaredRecordStore::DeclaredRecordStore(const config::ServerOptions& options,
                                         env::FileSystem& files, const store::Store* store)
    : files_(files),
      path_(store == nullptr ? "" : env::JoinPath(options.data_dir, kDeclaredRecordName)),
      is_node_(options.cluster.is_on()) {
  if (store == nullptr) return;
  const std::string stored = engine::ReadSharedValue(*store, kDeclaredRecordName).value_or("");
  last_ = ParseDeclaredRecord(stored);
  const StatusOr<std::string> file = env::ReadFile(files, path_, kDeclaredRecordBytesMax);
  is_stored_ = is_node_ ? !file.ok() : file.value_or("") == stored;
  if (is_node_ || is_stored_ || !file.ok()) return;
  // Either 0.10.0 has applied a file, which drops the entries, or a crash has left only one copy of
  // the last record. Only the entries of the store are certain to match the resources.
  config::DeclaredRecord other = ParseDeclaredRecord(*file);
  last_.job_times = std::move(other.job_times);
  if (other.entries.empty()) last_.entries.clear();
}

void DeclaredRecordStore::Save(const config::DeclaredRecord& record, engine::Engine& engine) {
  if (is_stored_ && record == last_) return;
  last_ = record;
  is_stored_ = true;
  if (path_.empty()) return;
  const std::string text = DeclaredRecordText(record);
  engine.PutShared(kDeclaredRecordName, text);
  if (is_node_ || !env::WriteFileAtomically(files_, path_, text).ok())
    IgnoreError(files_.Remove(path_), "there is usually no outdated file");
}

}  // namespace sluice::server
