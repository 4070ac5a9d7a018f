// SPDX-License-Identifier: Apache-2.0
#pragma once

// Issues the tokens of attempts and pushes: JSON Web Tokens for any account that a task, queue or
// subscription names. Handlers find the keys to verify them through the discovery document. Tokens
// are cached and reused.
//
// Threading: any thread; issuing a token takes about a millisecond, the first one longer.
// Failure: INTERNAL if no key can be generated or written.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "dispatch/lru_cache.h"
#include "dispatch/token_source.h"
#include "dispatch/tokens/key_ring.h"
#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::dispatch {

inline constexpr Duration kTokenLifetime = absl::Hours(1);
/// A cached token that expires sooner than this is not used.
inline constexpr Duration kTokenReserve = absl::Minutes(15);

inline constexpr std::string_view kDiscoveryPath = "/.well-known/openid-configuration";
inline constexpr std::string_view kKeysPath = "/jwks";
inline constexpr std::string_view kCertificatesPath = "/certs";

class TokenIssuer final : public TokenSource {
 public:
  struct Dependencies {
    std::unique_ptr<KeyRing> keys;
    env::Clock* clock = nullptr;  // real time, also when the server's clock is virtual
  };
  explicit TokenIssuer(Dependencies dependencies);

  /// Sets the `iss` of new tokens: a URL at which handlers reach this server.
  void SetIssuer(std::string issuer);

  StatusOr<std::string> Bearer(const core::Token& token, std::string_view url) override;
  std::optional<std::string> CachedBearer(const core::Token& token, std::string_view url) override;

  /// JSON as in OpenID Connect Discovery; KeySet: as in RFC 7517.
  [[nodiscard]] std::string DiscoveryDocument();
  StatusOr<std::string> KeySet();
  /// Whether the keys end with the process.
  [[nodiscard]] bool has_keys_in_memory() const { return keys_->is_in_memory(); }
  /// The keys of KeySet as Google's libraries read them: a JSON object of PEM certificates by id.
  StatusOr<std::string> Certificates();

 private:
  struct Request;
  struct Cached {
    std::string token;
    Time expires;
  };

  std::string Issuer();
  StatusOr<std::string> Make(const Request& request, Time now);

  const std::unique_ptr<KeyRing> keys_;
  env::Clock* const clock_;
  env::Mutex mutex_;
  std::string issuer_ ABSL_GUARDED_BY(mutex_);
  LruCache<Cached> cache_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::dispatch
