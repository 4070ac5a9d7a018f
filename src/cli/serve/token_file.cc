// SPDX-License-Identifier: Apache-2.0
#include "cli/serve/token_file.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/str_split.h"
#include "access/identity.h"
#include "access/token_table.h"
#include "base/text_encoding.h"
#include "env/sleep.h"
#include "env/sync_name.h"
#include "env/text_file.h"

namespace sluice::cli {
namespace {

constexpr Duration kTokenLockPoll = absl::Milliseconds(10);
constexpr int kTokenLockPollsMax = 1000;

StatusOr<std::unique_ptr<env::FileLock>> LockTokenFile(env::FileSystem& files,
                                                       const std::string& path) {
  for (int i = 0; i < kTokenLockPollsMax; ++i) {
    auto lock = files.Lock(path);
    if (!absl::IsFailedPrecondition(lock.status())) return lock;
    env::SleepFor(kTokenLockPoll);
  }
  return Unavailable("another process has locked the file; try again");
}

struct TokenLine {
  std::string text;                 // with its line end
  std::optional<TokenEntry> entry;  // none: blank or a comment
};

StatusOr<std::vector<TokenLine>> ReadTokenLines(env::FileSystem& files, const std::string& path) {
  SLUICE_ASSIGN_OR_RETURN(const std::string text,
                          env::ReadTextFile(files, path, access::kTokenFileBytesMax));
  SLUICE_ASSIGN_OR_RETURN(const access::TokenTable table, access::TokenTable::Parse(text));
  std::vector<TokenLine> lines;
  for (std::size_t begin = 0; begin < text.size(); begin += lines.back().text.size()) {
    TokenLine& line = lines.emplace_back();
    line.text = text.substr(begin, std::min(text.find('\n', begin), text.size()) - begin + 1);
    const std::vector<std::string> words =
        absl::StrSplit(line.text, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty());
    if (words.size() < 2 || words[0].starts_with('#')) continue;
    if (const access::Identity* identity = table.Find(words[1])) {
      line.entry = TokenEntry{identity->member, words[1], identity->groups};
    }
  }
  return lines;
}

/// The hashes of the tokens that `selector` names.
StatusOr<std::set<std::string>> SelectTokens(const std::vector<TokenLine>& lines,
                                             const std::string& selector) {
  const std::string member = access::MemberOf(selector);
  const std::string hash = access::TokenHash(selector);
  std::set<std::string> named;
  std::set<std::string> by_id;
  for (const TokenLine& line : lines) {
    if (!line.entry) continue;
    const TokenEntry& entry = *line.entry;
    if (entry.member == member || entry.hash == hash) named.insert(entry.hash);
    if (selector.size() >= kTokenIdDigits && entry.hash.starts_with(selector)) {
      by_id.insert(entry.hash);
    }
  }
  if (by_id.size() + std::min<std::size_t>(named.size(), 1) > 1) {
    return FailedPrecondition(
        "\"{}\" is ambiguous; give the token's whole hash, or its owner as `sluice token list` "
        "shows it",
        selector);
  }
  named.merge(by_id);
  if (!named.empty()) return named;
  const bool may_be_secret = selector.starts_with("sluice_") && selector.size() > 40;
  if (may_be_secret) return NotFound("this token is not in the file");
  return NotFound("no token has the name or id \"{}\"; `sluice token list` shows them", selector);
}

/// The file is valid after each step, since blank lines fill it until it is cut.
Status OverwriteTokenFile(env::FileSystem& files, const std::string& path, std::string text) {
  SLUICE_ASSIGN_OR_RETURN(const auto file, files.Open(path, env::OpenMode::kReadWrite));
  SLUICE_ASSIGN_OR_RETURN(const std::uint64_t old_size, file->Size());
  const std::uint64_t size = text.size();
  text.resize(std::max(size, old_size), '\n');
  SLUICE_RETURN_IF_ERROR(file->WriteAt(0, text));
  SLUICE_RETURN_IF_ERROR(file->SyncData());
  SLUICE_RETURN_IF_ERROR(file->Truncate(size));
  return file->SyncData();
}

}  // namespace

Status AppendTokenLine(env::FileSystem& files, const std::string& path, std::string line) {
  SLUICE_ASSIGN_OR_RETURN(const auto lock, LockTokenFile(files, path));
  SLUICE_ASSIGN_OR_RETURN(const auto file, files.Open(path, env::OpenMode::kCreate));
  SLUICE_ASSIGN_OR_RETURN(const std::uint64_t size, file->Size());
  std::string head(std::min<std::uint64_t>(size, kEncodingProbeBytes), '\0');
  if (size > 0) SLUICE_RETURN_IF_ERROR(file->ReadAt(0, head.size(), head.data()).status());
  if (DetectTextEncoding(head).encoding != TextEncoding::kUtf8) {
    return FailedPrecondition("cannot append to UTF-16 or UTF-32; save the file as UTF-8");
  }
  char last = '\n';
  if (size > 0) SLUICE_RETURN_IF_ERROR(file->ReadAt(size - 1, 1, &last).status());
  if (last != '\n') line.insert(0, 1, '\n');
  SLUICE_RETURN_IF_ERROR(file->WriteAt(size, line + "\n"));
  SLUICE_RETURN_IF_ERROR(file->SyncData());
  return size > 0 ? Status() : env::SyncNameIfPossible(files, path);  // an empty file may be new
}

StatusOr<std::vector<TokenEntry>> ListTokens(env::FileSystem& files, const std::string& path) {
  SLUICE_ASSIGN_OR_RETURN(std::vector<TokenLine> lines, ReadTokenLines(files, path));
  std::vector<TokenEntry> entries;
  for (TokenLine& line : lines) {
    if (line.entry) entries.push_back(*std::move(line.entry));
  }
  return entries;
}

StatusOr<std::vector<TokenEntry>> RevokeTokens(env::FileSystem& files, const std::string& path,
                                               const std::vector<std::string>& selectors) {
  SLUICE_RETURN_IF_ERROR(files.Stat(path).status());  // locking would create it
  SLUICE_ASSIGN_OR_RETURN(const auto lock, LockTokenFile(files, path));
  SLUICE_ASSIGN_OR_RETURN(const std::vector<TokenLine> lines, ReadTokenLines(files, path));
  std::set<std::string> hashes;
  for (const std::string& selector : selectors) {
    SLUICE_ASSIGN_OR_RETURN(std::set<std::string> selected, SelectTokens(lines, selector));
    hashes.merge(selected);
  }
  std::vector<TokenEntry> revoked;
  std::string rest;
  for (const TokenLine& line : lines) {
    if (line.entry && hashes.contains(line.entry->hash)) {
      revoked.push_back(*line.entry);
    } else {
      rest += line.text;
    }
  }
  SLUICE_RETURN_IF_ERROR(OverwriteTokenFile(files, path, std::move(rest)));
  return revoked;
}

}  // namespace sluice::cli
