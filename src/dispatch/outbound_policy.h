// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which destinations tasks and pushes may reach (docs/operations/deliveries.md).
//
// The most specific of the operator's rules decides; `deny` wins a tie, and a destination without a
// rule is allowed. Default rules then deny link-local addresses and metadata services. Only an
// allow rule of the same kind that is at least as specific overrides one, so that a wide rule does
// not open them by accident, nor can the owner of an allowed name by changing its address.
//
// Threading: immutable.

#include <optional>
#include <string>
#include <vector>

#include "dispatch/host_pattern.h"

namespace sluice::dispatch {

class OutboundPolicy {
 public:
  OutboundPolicy() = default;
  OutboundPolicy(std::vector<HostPattern> allowed, std::vector<HostPattern> denied);

  /// The reason why `destination` is denied, which names the rule; nothing if it is allowed.
  /// Address rules do not match a destination without an address.
  [[nodiscard]] std::optional<std::string> Denial(const Destination& destination) const;

  /// The denial of a valid URL, if that is certain without resolving its host.
  [[nodiscard]] std::optional<std::string> DenialOfUrl(std::string_view url) const;

  /// Whether an address could still allow a name that is denied without one.
  [[nodiscard]] bool AllowsByAddress() const;

  /// Whether deliveries may call the admin API at `destination`. That takes an allow rule with
  /// exactly its host and port. The receiving server checks this (admin/delivery_guard.h).
  [[nodiscard]] bool AllowsAdminApi(const Destination& destination) const;

  /// Whether any client may read what `destination` responds: it has a public address, or an allow
  /// rule has its name or a range within its private network. An unknown address counts as private.
  [[nodiscard]] bool ExposesResponses(const Destination& destination) const;

 private:
  [[nodiscard]] bool Overrides(const HostPattern& default_rule,
                               const Destination& destination) const;

  std::vector<HostPattern> allowed_;
  std::vector<HostPattern> denied_;
};

/// The reason why a delivery to the admin API at `destination` is denied.
[[nodiscard]] std::string AdminApiDenial(const Destination& destination);

}  // namespace sluice::dispatch
