// SPDX-License-Identifier: Apache-2.0
#include "access/unknown_keys.h"

#include "access/token_table.h"

namespace sluice::access {

void UnknownKeys::RecentIds::Add(const std::string& id) {
  if (!ids_.insert(id).second) return;
  order_.push_back(id);
  if (order_.size() <= kRememberedMax) return;
  ids_.erase(order_.front());
  order_.pop_front();
}

bool UnknownKeys::MayArrive(const UnknownKey& key) {
  const std::string id = TokenHash(key.id);
  const env::MutexLock lock(mutex_);
  const auto found = issuers_.find(key.issuer);
  if (found == issuers_.end()) return false;
  Issuer& issuer = found->second;
  if (!issuer.is_fetched || issuer.keys.is_revoked() || key.id.empty()) return false;
  // The key has arrived while the token was being verified with the previous set.
  if (issuer.keys.Find(key.id, key.algorithm) != nullptr) return true;
  if (issuer.published.Has(id) || issuer.lacking.Has(id)) return false;
  if (issuer.waiting.size() < kWaitingMax) issuer.waiting.try_emplace(id, false);
  return issuer.waiting.contains(id);
}

void UnknownKeys::SetKeys(const std::string& issuer, const KeySet& keys) {
  const env::MutexLock lock(mutex_);
  Issuer& known = issuers_[issuer];
  known.keys = keys;
  for (const KeySet::Key& key : keys.keys()) known.published.Add(TokenHash(key.id));
}

void UnknownKeys::BeginFetch(const std::string& issuer) {
  const env::MutexLock lock(mutex_);
  Issuer& known = issuers_[issuer];
  known.is_fetched = true;
  for (auto& [id, has_fetch_begun] : known.waiting) has_fetch_begun = true;
}

void UnknownKeys::EndFetch(const std::string& issuer) {
  const env::MutexLock lock(mutex_);
  Issuer& known = issuers_[issuer];
  for (const auto& [id, has_fetch_begun] : known.waiting) {
    if (has_fetch_begun && !known.published.Has(id)) known.lacking.Add(id);
  }
  std::erase_if(known.waiting, [](const auto& entry) { return entry.second; });
}

}  // namespace sluice::access
