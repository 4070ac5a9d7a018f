// SPDX-License-Identifier: Apache-2.0
#include "dispatch/outbound_policy.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "core/tasks/flows/task_key.h"
#include "dispatch/url.h"

namespace sluice::dispatch {
namespace {

struct DefaultRule {
  HostPattern pattern;
  std::string_view what;
};

const std::vector<DefaultRule>& DefaultRules() {
  const auto rule = [](std::string_view pattern, std::string_view what) {
    return DefaultRule{*HostPattern::Parse(pattern), what};
  };
  static const std::vector<DefaultRule> kRules = {
      rule("169.254.0.0/16", "link-local addresses"),
      rule("fe80::/10", "link-local addresses"),
      rule("fd00:ec2::/32", "AWS instance services"),
      rule("fd20:ce::254", "Google Cloud metadata"),
      rule("168.63.129.16", "Azure platform services"),
      rule("100.100.100.200", "Alibaba Cloud metadata"),
      rule("192.0.0.192", "Oracle Cloud metadata"),
      rule("fd00:c1::a9fe:a9fe", "Oracle Cloud metadata"),
      rule("fd00:a9fe:a9fe::1", "Akamai Cloud metadata"),
      rule("fd00:42::42", "Scaleway metadata"),
      // A proxy may resolve these names although this machine cannot.
      rule("metadata.google.internal", "Google Cloud metadata"),
      rule("metadata.goog", "Google Cloud metadata"),
  };
  return kRules;
}

/// Addresses that are not reachable from the internet, including those of the default rules.
const std::vector<HostPattern>& PrivateRanges() {
  static const std::vector<HostPattern> kRanges = [] {
    std::vector<HostPattern> ranges;
    for (const std::string_view range :
         {// Loopback, private networks and carrier-grade NAT.
          "0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "172.16.0.0/12",
          "192.168.0.0/16", "::1", "64:ff9b:1::/48", "fc00::/7", "fec0::/10",
          // Ranges for protocols, documentation, benchmarks, multicast and future use. Some
          // networks use them as further private ranges.
          "192.0.0.0/24", "192.0.2.0/24", "192.88.99.0/24", "198.18.0.0/15", "198.51.100.0/24",
          "203.0.113.0/24", "224.0.0.0/4", "240.0.0.0/4", "2001:db8::/32", "3fff::/20",
          // Teredo and 6to4 addresses contain an IPv4 address, which may be private.
          "2001::/23", "2002::/16",
          // Public IPv6 addresses are assigned only from 2000::/3.
          "::/3", "4000::/2", "8000::/1"}) {
      ranges.push_back(*HostPattern::Parse(range));
    }
    for (const DefaultRule& rule : DefaultRules()) {
      if (rule.pattern.kind() == HostPattern::Kind::kRange) ranges.push_back(rule.pattern);
    }
    return ranges;
  }();
  return kRanges;
}

/// Null if no rule matches.
const HostPattern* MostSpecific(const std::vector<HostPattern>& rules,
                                const Destination& destination) {
  const HostPattern* best = nullptr;
  for (const HostPattern& rule : rules) {
    if (!rule.Matches(destination)) continue;
    if (best == nullptr || std::is_gt(rule.CompareSpecificity(*best))) best = &rule;
  }
  return best;
}

std::string DefaultDenial(std::string_view rule, std::string_view remedy) {
  return fmt::format("denied by the default rule {}; to allow it, add {} to dispatch.allow", rule,
                     remedy);
}

/// The message omits the address of a name, because the customer who chose the URL may read it.
std::string PublicOnlyDenial(const Destination& destination, std::string_view cause) {
  return fmt::format(
      "denied by dispatch.public_only, because {}; to allow it, add {} to dispatch.allow", cause,
      destination.ToString());
}

}  // namespace

OutboundPolicy::OutboundPolicy(std::vector<HostPattern> allowed, std::vector<HostPattern> denied,
                               bool is_public_only)
    : allowed_(std::move(allowed)), denied_(std::move(denied)), is_public_only_(is_public_only) {}

std::optional<std::string> OutboundPolicy::Denial(const Destination& destination) const {
  if (const HostPattern* const denied = MostSpecific(denied_, destination)) {
    const HostPattern* const allowed = MostSpecific(allowed_, destination);
    if (allowed == nullptr || std::is_lteq(allowed->CompareSpecificity(*denied))) {
      return fmt::format("denied by the rule {} in dispatch.deny", denied->text());
    }
  }
  for (const auto& [pattern, what] : DefaultRules()) {
    if (!pattern.Matches(destination) || Overrides(pattern, destination)) continue;
    const bool is_range = pattern.kind() == HostPattern::Kind::kRange;
    return DefaultDenial(
        fmt::format("{} ({})", pattern.text(), what),
        is_range && destination.address ? destination.address->ToString() : destination.name);
  }
  if (is_public_only_ && destination.address && !IsPublicOrExplicitlyAllowed(destination)) {
    return PublicOnlyDenial(destination, "the host's address is not public");
  }
  return std::nullopt;
}

std::optional<std::string> OutboundPolicy::DenialOfUnresolved(
    const Destination& destination) const {
  std::optional<std::string> denial = Denial(destination);
  if (denial || !is_public_only_ || IsPublicOrExplicitlyAllowed(destination)) return denial;
  return PublicOnlyDenial(destination,
                          "this server could not resolve the host to check its address");
}

bool OutboundPolicy::Overrides(const HostPattern& default_rule,
                               const Destination& destination) const {
  return std::any_of(allowed_.begin(), allowed_.end(), [&](const HostPattern& rule) {
    return rule.kind() == default_rule.kind() && rule.Matches(destination) &&
           std::is_gteq(rule.CompareSpecificity(default_rule));
  });
}

std::optional<std::string> OutboundPolicy::DenialOfUrl(std::string_view url) const {
  const StatusOr<std::string> sent = UrlForRequest(url);
  if (!sent.ok()) return std::string(Message(sent.status()));
  const std::string endpoint = core::DestinationOfUrl(*sent, {});
  const std::size_t colon = endpoint.rfind(':');
  const auto destination =
      Destination::Of(endpoint.substr(0, colon),
                      ParseNumber<std::uint16_t>(endpoint.substr(colon + 1)).value_or(0));
  return !destination.address && AllowsByAddress() ? std::nullopt : Denial(destination);
}

bool OutboundPolicy::AllowsByAddress() const {
  return std::any_of(allowed_.begin(), allowed_.end(), [](const HostPattern& rule) {
    return rule.kind() == HostPattern::Kind::kRange;
  });
}

bool OutboundPolicy::AllowsAdminApi(const Destination& destination) const {
  return std::any_of(allowed_.begin(), allowed_.end(), [&](const HostPattern& rule) {
    return rule.IsOneEndpoint() && rule.Matches(destination);
  });
}

bool OutboundPolicy::IsPublicOrExplicitlyAllowed(const Destination& destination) const {
  const HostPattern* const allowed = MostSpecific(allowed_, destination);
  if (allowed != nullptr && allowed->kind() == HostPattern::Kind::kName) return true;
  if (!destination.address.has_value()) return false;
  const HostPattern* const range = MostSpecific(PrivateRanges(), destination);
  return range == nullptr || Overrides(*range, destination);
}

std::string AdminApiDenial(const Destination& destination) {
  return DefaultDenial("for Sluice's admin API", destination.ToString());
}

}  // namespace sluice::dispatch
