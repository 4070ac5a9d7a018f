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
    return InvalidArgument("expected NAME QUEUES SECRET [OLD_SECRET], separated by spaces");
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
  if (table->emplace(words[0], std::move(line)).second) return {};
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
    const Status status = AddSecretLine(words, &table);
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
  std::erase_if(missing_since_,
                [&table = *table_](const auto& each) { return table.contains(each.first); });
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
  const auto found = table_->find(name);
  if (found == table_->end() || !found->second.queues.Covers(queue)) return nullptr;
  return {table_, &found->second};
}

}  // namespace sluice::dispatch
