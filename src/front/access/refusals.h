// SPDX-License-Identifier: Apache-2.0
#pragma once

// The errors for callers who may not do something, with their number and a report of each for the
// log. A message begins with the sentence of Google's services, and goes on with what to do.
//
// Clients learn which permission they lack on the resource that they have named, whether it exists
// or not, and never why a token was refused.
//
// Threading: thread-safe. Ownership: the reporter outlives this; it must not block.

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "access/authenticator.h"
#include "sluice/status.h"

namespace sluice::front {

/// For the log.
struct Refusal {
  std::string who;     // the member, or the address of a client without a valid identity
  std::string call;    // a method or a path
  std::string reason;  // for the operator: may say more than the client was told
};

struct RefusalStats {
  std::uint64_t unauthenticated = 0;
  std::uint64_t permission_denied = 0;
};

inline constexpr std::string_view kAuthenticateHeader = "www-authenticate";
inline constexpr std::string_view kAuthenticateBearer = "Bearer realm=\"sluice\"";

class Refusals {
 public:
  using Report = std::function<void(Refusal)>;

  /// `report` may be empty.
  explicit Refusals(Report report) : report_(std::move(report)) {}
  Refusals(const Refusals&) = delete;
  Refusals& operator=(const Refusals&) = delete;

  /// UNAUTHENTICATED. `has_credentials`: the client has sent some, and they are not valid.
  Status Unauthenticated(bool has_credentials, Refusal refusal);
  /// The same error, without counting or reporting it.
  [[nodiscard]] static Status UnauthenticatedStatus(bool has_credentials, const std::string& call);
  /// PERMISSION_DENIED, or UNAUTHENTICATED for an anonymous caller, who may have forgotten its
  /// credentials. `permission` may be empty. `call`: the name of a method with its service, or a
  /// path. `explanation`: a sentence on why the call needs the permission.
  Status Denied(const access::Identity& identity, std::string_view permission,
                std::string_view resource, std::string call, std::string_view explanation = {});
  /// Counts and reports a PERMISSION_DENIED that is not about roles, and so has an error of its
  /// own.
  void CountDenied(Refusal refusal);

  [[nodiscard]] RefusalStats stats() const {
    return {unauthenticated_.load(std::memory_order_relaxed),
            permission_denied_.load(std::memory_order_relaxed)};
  }

 private:
  const Report report_;
  std::atomic<std::uint64_t> unauthenticated_ = 0;
  std::atomic<std::uint64_t> permission_denied_ = 0;
};

}  // namespace sluice::front
