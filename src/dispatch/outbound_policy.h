// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which destinations tasks and pushes may reach (docs/operations/deliveries.md).
//
// The operator configures allow and deny rules. The most specific rule that matches decides, and
// `deny` wins a tie. A destination that matches no rule is allowed.
//
// After that, built-in default rules deny link-local addresses and cloud metadata services. To
// override a default rule, an allow rule must be of the same kind, such as a host name or an
// address range (HostPattern::Kind), and at least as specific. A wide allow rule therefore cannot
// open these destinations by accident, and the owner of an allowed name cannot reach them by
// changing the name's address.
//
// Finally, the setting dispatch.public_only denies all other private addresses, unless an allow
// rule names the destination explicitly. Such a rule must give either the destination's exact name,
// or an address range that lies within the destination's private network.
//
// Threading: a policy is immutable, so any thread may use it.

#include <optional>
#include <string>
#include <vector>

#include "dispatch/host_pattern.h"

namespace sluice::dispatch {

class OutboundPolicy {
 public:
  OutboundPolicy() = default;
  OutboundPolicy(std::vector<HostPattern> allowed, std::vector<HostPattern> denied,
                 bool is_public_only = false);

  /// Returns the reason why `destination` is denied, or nullopt if it is allowed. The reason names
  /// the rule. Address rules do not match a destination whose name has not been resolved.
  [[nodiscard]] std::optional<std::string> Denial(const Destination& destination) const;

  /// Works like Denial, for a name that we cannot resolve but would pass to a proxy. Its address
  /// will never be checked, so dispatch.public_only denies it unless a rule allows the exact name.
  [[nodiscard]] std::optional<std::string> DenialOfUnresolved(const Destination& destination) const;

  /// Returns the reason why `url` is denied, if the denial is certain without resolving its host.
  /// For a URL that cannot be sent at all, returns the reason for that.
  [[nodiscard]] std::optional<std::string> DenialOfUrl(std::string_view url) const;

  /// Returns whether any allow rule is an address or a range. If so, the denial of an unresolved
  /// name is not final, because the name's address may turn out to be allowed.
  [[nodiscard]] bool AllowsByAddress() const;

  /// Returns whether deliveries may call the admin API at `destination`. That requires an allow
  /// rule with exactly this host and port. The receiving server makes this check
  /// (admin/delivery_guard.h).
  [[nodiscard]] bool AllowsAdminApi(const Destination& destination) const;

  /// Returns whether Sluice's API clients may see the responses that `destination` sends to
  /// deliveries. They may if it has a public address, if an allow rule has exactly its name, or if
  /// it matches an allowed range that lies within its private network. An unknown address counts as
  /// private.
  [[nodiscard]] bool ExposesResponses(const Destination& destination) const {
    return IsPublicOrExplicitlyAllowed(destination);
  }

 private:
  [[nodiscard]] bool IsPublicOrExplicitlyAllowed(const Destination& destination) const;
  [[nodiscard]] bool Overrides(const HostPattern& default_rule,
                               const Destination& destination) const;

  std::vector<HostPattern> allowed_;
  std::vector<HostPattern> denied_;
  bool is_public_only_ = false;
};

/// Returns the message which explains that a delivery to the admin API at `destination` is denied.
[[nodiscard]] std::string AdminApiDenial(const Destination& destination);

}  // namespace sluice::dispatch
