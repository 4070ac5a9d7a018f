// SPDX-License-Identifier: Apache-2.0
#include "dispatch/signing_secrets.h"

#include <algorithm>
#include <span>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "base/hmac.h"
#include "base/sluice_headers.h"

namespace sluice::dispatch {
namespace {

constexpr std::string_view kHeaderWord = "header";
constexpr std::size_t kSigningSecretBytesMin = 24;
constexpr std::size_t kSigningSecretBytesMax = 64;

StatusOr<std::string> DecodeSecret(const std::string& word) {
  std::string secret;
  if (word.starts_with(kSecretPrefix) &&
      absl::Base64Unescape(word.substr(kSecretPrefix.size()), &secret) &&
      secret.size() >= kSigningSecretBytesMin && secret.size() <= kSigningSecretBytesMax) {
    return secret;
  }
  return InvalidArgument(
      "a secret must be {} followed by the base64 of {} to {} bytes, without quotes; `sluice "
      "secret create` prints one",
      kSecretPrefix, kSigningSecretBytesMin, kSigningSecretBytesMax);
}

Status AddSecretLine(std::span<const std::string> words, SecretTable* table) {
  if (words.size() < 3 || words.size() > 4) {
    return InvalidArgument(
        "expected NAME QUEUES SECRET [OLD_SECRET] or header RESOURCES ORIGIN NAME: VALUE, "
        "separated by spaces");
  }
  if (!core::IsSecretName(words[0])) {
    return InvalidArgument(
        "the line must begin with a name of 1 to 128 letters, digits, hyphens or underscores");
  }
  StatusOr<access::ResourcePattern> queues = access::ResourcePattern::Parse(words[1]);
  if (!queues.ok()) {
    return InvalidArgument(
        "the second word must be * or a pattern such as projects/*/locations/*/queues/hooks");
  }
  SecretLine line{*std::move(queues), {}};
  for (const std::string& word : words.subspan(2)) {
    SLUICE_ASSIGN_OR_RETURN(std::string secret, DecodeSecret(word));
    line.secrets.push_back(std::move(secret));
  }
  if (table->signing.emplace(words[0], std::move(line)).second) return {};
  return InvalidArgument("an earlier line has the same name");
}

}  // namespace

StatusOr<SecretTable> ParseSecretTable(std::string_view file) {
  SecretTable table;
  std::size_t number = 0;
  for (const absl::string_view line : absl::StrSplit(std::string(file), '\n')) {
    ++number;
    const std::vector<std::string> words =
        absl::StrSplit(line.substr(0, line.find('#')), absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
    if (words.empty()) continue;
    // A signing secret may be named `header` too.
    const bool is_header =
        words[0] == kHeaderWord && (words.size() < 3 || !words[2].starts_with(kSecretPrefix));
    const std::string_view text(line.data(), line.size());
    const Status status =
        is_header ? table.headers.Add(text.substr(text.find(kHeaderWord) + kHeaderWord.size()))
                  : AddSecretLine(words, &table);
    if (!status.ok()) return InvalidArgument("line {}: {}", number, Message(status));
  }
  return table;
}

std::string DeriveSigningKey(const std::string& secret, std::string_view label) {
  thread_local Hmac hmac;
  return label.empty() ? secret : hmac.Of(secret, {label});
}

std::string SecretText(const std::string& key) {
  return std::string(kSecretPrefix) + absl::Base64Escape(key);
}

void SigningSecrets::Replace(SecretTable table) {
  auto other = std::make_shared<const SecretTable>(std::move(table));
  const env::MutexLock lock(mutex_);
  table_.swap(other);  // the old table is destroyed after the lock is released
  has_headers_ = !table_->headers.all().empty();
  std::erase_if(missing_since_, [&table = table_->signing](const auto& each) {
    return table.contains(each.first);
  });
}

std::shared_ptr<const SecretHeaders> SigningSecrets::headers() const {
  if (!has_headers_) return nullptr;
  const env::MutexLock lock(mutex_);
  return {table_, &table_->headers};
}

Duration SigningSecrets::NoteMissing(std::string_view name, Time now) const {
  const env::MutexLock lock(mutex_);
  return now - missing_since_.try_emplace(std::string(name), now).first->second;
}

bool SigningSecrets::Has(std::string_view name, std::string_view resource) const {
  return Find(name, resource) != nullptr;
}

std::shared_ptr<const SecretLine> SigningSecrets::Find(std::string_view name,
                                                       std::string_view queue) const {
  const env::MutexLock lock(mutex_);
  const auto found = table_->signing.find(name);
  if (found == table_->signing.end() || !found->second.queues.Covers(queue)) return nullptr;
  return {table_, &found->second};
}

}  // namespace sluice::dispatch
