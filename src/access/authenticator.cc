// SPDX-License-Identifier: Apache-2.0
#include "access/authenticator.h"

#include <optional>
#include <utility>

#include "absl/hash/hash.h"
#include "base/http_headers.h"

namespace sluice::access {
namespace {

constexpr std::string_view kScheme = "Bearer ";

/// No header has this character.
constexpr char kCertificateMark = '\n';

absl::string_view View(std::string_view text) { return {text.data(), text.size()}; }

}  // namespace

Authenticator::Authenticator(const std::vector<std::string>& issuers,
                             std::vector<std::string> audiences, Trust trust)
    : has_client_ca_(trust.has_client_ca) {
  auto state = std::make_shared<State>();
  for (const std::string& issuer : issuers) state->rules.issuers[issuer];
  state->rules.audiences = std::move(audiences);
  state->rules.trusted_email_issuers = std::move(trust.email_issuers);
  state_ = std::move(state);
}

template <typename Change>
void Authenticator::Update(Change change) {
  const env::MutexLock lock(mutex_);
  auto next = std::make_shared<State>(*state_);
  change(*next);
  ++next->version;
  const std::uint64_t version = next->version;
  state_ = std::move(next);
  version_.store(version, std::memory_order_release);
}

void Authenticator::SetBindings(std::vector<Binding> bindings) {
  Update([&bindings](State& state) { state.bindings = std::move(bindings); });
}

void Authenticator::SetTokens(TokenTable tokens) {
  Update([&tokens](State& state) { state.tokens = std::move(tokens); });
}

void Authenticator::SetKeys(const std::string& issuer, KeySet keys) {
  unknown_keys_.SetKeys(issuer, keys);
  Update([&issuer, &keys](State& state) {
    const auto found = state.rules.issuers.find(issuer);
    SLUICE_CHECK(found != state.rules.issuers.end(), "the issuer must be configured");
    found->second = std::move(keys);
  });
}

std::shared_ptr<const Authenticator::State> Authenticator::state() {
  const env::MutexLock lock(mutex_);
  return state_;
}

Authenticator::Shard& Authenticator::ShardOf(std::string_view key) {
  // Bearer tokens differ at their end, where the signature is.
  constexpr std::size_t kTailBytes = 16;
  const std::string_view tail = key.substr(key.size() - std::min(key.size(), kTailBytes));
  return shards_[absl::HashOf(View(tail)) % kShards];
}

CallerPtr Authenticator::FindCached(std::string_view key, Time now) {
  Shard& shard = ShardOf(key);
  const env::MutexLock lock(shard.mutex);
  const auto found = shard.callers.find(View(key));
  if (found == shard.callers.end()) return nullptr;
  if (found->second->version == version() && now < found->second->expires) return found->second;
  shard.key_bytes -= found->first.size();
  shard.callers.erase(found);
  return nullptr;
}

std::size_t Authenticator::cached() {
  std::size_t count = 0;
  for (Shard& shard : shards_) {
    const env::MutexLock lock(shard.mutex);
    count += shard.callers.size();
  }
  return count;
}

void Authenticator::Cache(std::string_view key, const CallerPtr& caller) {
  Shard& shard = ShardOf(key);
  const env::MutexLock lock(shard.mutex);
  if (shard.callers.size() >= kCallersInShardMax ||
      shard.key_bytes + key.size() > kKeyBytesInShardMax) {
    shard.callers.clear();
    shard.key_bytes = 0;
  }
  if (shard.callers.insert_or_assign(std::string(key), caller).second) {
    shard.key_bytes += key.size();
  }
}

Status Authenticator::Verify(const State& state, const Credentials& credentials, Time now,
                             Caller* caller) {
  if (credentials.authorization.empty()) {
    if (has_client_ca_ && !credentials.certificate.empty()) {
      caller->identity.member = MemberOf(credentials.certificate);
    }
    return absl::OkStatus();
  }
  const std::string_view header = credentials.authorization;
  const std::string_view scheme = header.substr(0, kScheme.size());
  if (!IsSameHeader(scheme, kScheme))
    return absl::UnauthenticatedError("the authorization is not a bearer token");
  const std::string_view token = header.substr(kScheme.size());
  if (token.size() > kTokenBytesMax) {
    return absl::UnauthenticatedError(
        fmt::format("the token has {} bytes; the limit is {}", token.size(), kTokenBytesMax));
  }
  std::string hash = TokenHash(token);
  if (const Identity* const known = state.tokens.Find(hash)) {
    caller->identity = *known;
    caller->token_hash = std::move(hash);
    return absl::OkStatus();
  }
  if (!IsWebToken(token)) return absl::UnauthenticatedError("the token is unknown");
  std::optional<UnknownKey> unknown_key;
  StatusOr<Verified> verified = VerifyWebToken(token, state.rules, now, &unknown_key);
  if (unknown_key) {
    const bool may_arrive = unknown_keys_.MayArrive(*unknown_key);
    has_unknown_key_ = true;
    if (may_arrive && absl::IsUnauthenticated(verified.status())) {
      return Unavailable(
          "the token's key is not yet known; try again, since the keys of {} are fetched within a "
          "minute",
          unknown_key->issuer);
    }
  }
  if (!verified.ok()) return verified.status();
  caller->identity = std::move(verified->identity);
  caller->expires = verified->expires;
  caller->issuer = std::move(verified->issuer);
  caller->key = std::move(verified->key);
  return absl::OkStatus();
}

StatusOr<CallerPtr> Authenticator::Authenticate(const Credentials& credentials, Time now) {
  std::string certificate_key;
  std::string_view key = credentials.authorization;
  if (key.empty() && !credentials.certificate.empty()) {
    certificate_key = kCertificateMark + std::string(credentials.certificate);
    key = certificate_key;
  }
  if (CallerPtr cached = FindCached(key, now)) return cached;
  const std::shared_ptr<const State> current = state();
  auto caller = std::make_shared<Caller>();
  SLUICE_RETURN_IF_ERROR(Verify(*current, credentials, now, caller.get()));
  caller->grants = Grants(current->bindings, caller->identity);
  caller->version = current->version;
  if (caller->identity.is_anonymous() && caller->grants.empty()) {
    return absl::UnauthenticatedError(
        credentials.certificate.empty()
            ? "there are no credentials"
            : "another node forwarded a client certificate, but this node has no access.client_ca");
  }
  CallerPtr made = std::move(caller);
  Cache(key, made);
  return made;
}

CallerPtr Authenticator::Renewed(const CallerPtr& caller, Time now) {
  if (now >= caller->expires) return nullptr;
  if (caller->version == version()) return caller;
  const std::shared_ptr<const State> current = state();
  if (!caller->token_hash.empty()) {
    const Identity* const known = current->tokens.Find(caller->token_hash);
    if (known == nullptr || *known != caller->identity) return nullptr;
  }
  if (!caller->issuer.empty() && !current->rules.issuers.at(caller->issuer).Has(caller->key)) {
    return nullptr;
  }
  auto renewed = std::make_shared<Caller>(*caller);
  renewed->grants = Grants(current->bindings, caller->identity);
  renewed->version = current->version;
  return renewed;
}

}  // namespace sluice::access
