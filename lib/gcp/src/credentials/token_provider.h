// SPDX-License-Identifier: Apache-2.0
#pragma once

// Where access tokens for Google's services come from: one class for each kind of credentials.
// Providers keep no tokens; TokenCache does.
//
// All tokens have the scope cloud-platform, so one token is valid for every service and for its
// regional endpoints.
//
// Threading: the thread of the HTTP client's loop.
// Ownership: shared. A request that is in flight keeps what it needs of its provider.

#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::gcp {

inline constexpr const char* kCloudPlatformScope = "https://www.googleapis.com/auth/cloud-platform";

struct AccessToken {
  std::string value;
  Duration lifetime;  // from the call of Fetch
};

class TokenProvider {
 public:
  using Done = absl::AnyInvocable<void(StatusOr<AccessToken>)>;

  virtual ~TokenProvider() = default;
  /// Signs or requests a new token. `done` is called once, perhaps before this returns. Errors name
  /// the cause, but no secrets.
  virtual void Fetch(Done done) = 0;
  /// Whether another program has replaced this token since it was fetched.
  [[nodiscard]] virtual bool IsReplaced(std::string_view /*token*/) const { return false; }

  /// ID tokens of the same identity for the service `audience`. Null if these credentials have
  /// none.
  [[nodiscard]] virtual std::shared_ptr<TokenProvider> IdTokens(
      const std::string& /*audience*/) const {
    return nullptr;
  }
};

}  // namespace sluice::gcp
