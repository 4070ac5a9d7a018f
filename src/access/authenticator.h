// SPDX-License-Identifier: Apache-2.0
#pragma once

// Authenticates a client by its bearer token or client certificate, and computes its grants. A
// token is verified once and then cached. The cache is bounded, and is invalidated when tokens,
// keys or bindings change.
//
// Threading: thread-safe. No I/O: others read the files and call the setters.
// Failure: UNAUTHENTICATED with the reason, for the log, or UNAVAILABLE if the key of a token may
// still arrive. The last valid tokens, keys and bindings remain in use until others are set.

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "access/identity.h"
#include "access/key_set.h"
#include "access/policy.h"
#include "access/token_table.h"
#include "access/unknown_keys.h"
#include "access/web_token.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::access {

struct Caller {
  Identity identity;
  Grants grants;
  std::string token_hash;  // of a token of the file
  std::string issuer;      // of a web token, with the key that signed it
  KeySet::Key key;
  Time expires = absl::InfiniteFuture();
  std::uint64_t version = 0;  // of the authenticator that produced this
};
using CallerPtr = std::shared_ptr<const Caller>;

/// Views that are valid during the call.
struct Credentials {
  std::string_view authorization;  // the header, such as `Bearer abc`; empty without one
  std::string_view certificate;    // the name in the client certificate; empty without one

  [[nodiscard]] bool empty() const { return authorization.empty() && certificate.empty(); }
};

/// What the operator has chosen to trust besides the issuers.
struct Trust {
  /// Whether this server verifies client certificates. If not, it ignores the names of
  /// certificates, which can then only come from another node of a cluster.
  bool has_client_ca = false;
  std::vector<std::string> email_issuers = {};  // see TokenRules::trusted_email_issuers
};

class Authenticator {
 public:
  /// Accepts tokens of `issuers` once their keys are set. `audiences`: see TokenRules.
  Authenticator(const std::vector<std::string>& issuers, std::vector<std::string> audiences,
                Trust trust = {});
  Authenticator(const Authenticator&) = delete;
  Authenticator& operator=(const Authenticator&) = delete;

  void SetBindings(std::vector<Binding> bindings);
  void SetTokens(TokenTable tokens);
  /// Requires: `issuer` is one of those above.
  void SetKeys(const std::string& issuer, KeySet keys);
  /// The caller reports each fetch of an issuer's keys from a URL, as described in UnknownKeys.
  void BeginFetch(const std::string& issuer) { unknown_keys_.BeginFetch(issuer); }
  void EndFetch(const std::string& issuer) { unknown_keys_.EndFetch(issuer); }

  /// The header wins over the certificate. A client without either is anonymous, and an error if
  /// anonymous clients may do nothing.
  StatusOr<CallerPtr> Authenticate(const Credentials& credentials, Time now);

  /// A caller that was authenticated before, with the rights that it has now. Null if it has
  /// expired, its token is no longer in the file, or its issuer no longer has the key that signed
  /// it.
  [[nodiscard]] CallerPtr Renewed(const CallerPtr& caller, Time now);

  /// Changes with each setter. A caller of an older version may have other rights now, or none.
  [[nodiscard]] std::uint64_t version() const { return version_.load(std::memory_order_acquire); }
  /// Whether a token signed with an unknown key arrived since the last call; its issuer may have
  /// rotated its keys.
  [[nodiscard]] bool TakeUnknownKey() { return has_unknown_key_.exchange(false); }

  static constexpr std::size_t kCallersMax = 16'384;
  /// The number of callers in the cache.
  [[nodiscard]] std::size_t cached();

 private:
  struct State {
    std::vector<Binding> bindings;
    TokenTable tokens;
    TokenRules rules;
    std::uint64_t version = 0;
  };
  /// A part of the cache with its own lock.
  struct Shard {
    env::Mutex mutex;
    absl::flat_hash_map<std::string, CallerPtr> callers ABSL_GUARDED_BY(mutex);
    std::size_t key_bytes ABSL_GUARDED_BY(mutex) = 0;
  };
  static constexpr std::size_t kShards = 16;
  static constexpr std::size_t kCallersInShardMax = kCallersMax / kShards;
  static constexpr std::size_t kKeyBytesInShardMax = std::size_t{1} << 20;

  template <typename Change>
  void Update(Change change);
  std::shared_ptr<const State> state();
  Shard& ShardOf(std::string_view key);
  CallerPtr FindCached(std::string_view key, Time now);
  void Cache(std::string_view key, const CallerPtr& caller);
  /// Sets everything except the grants.
  Status Verify(const State& state, const Credentials& credentials, Time now, Caller* caller);

  const bool has_client_ca_;
  env::Mutex mutex_;
  std::shared_ptr<const State> state_ ABSL_GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> version_ = 0;
  std::atomic<bool> has_unknown_key_ = false;
  std::array<Shard, kShards> shards_;
  UnknownKeys unknown_keys_;
};

}  // namespace sluice::access
