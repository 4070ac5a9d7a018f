// SPDX-License-Identifier: Apache-2.0
#include "dispatch/outbound_policy.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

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

}  // namespace

OutboundPolicy::OutboundPolicy(std::vector<HostPattern> allowed, std::vector<HostPattern> denied)
    : allowed_(std::move(allowed)), denied_(std::move(denied)) {}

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
  return std::nullopt;
}

bool OutboundPolicy::Overrides(const HostPattern& default_rule,
                               const Destination& destination) const {
  return std::any_of(allowed_.begin(), allowed_.end(), [&](const HostPattern& rule) {
    return rule.kind() == default_rule.kind() && rule.Matches(destination) &&
           std::is_gteq(rule.CompareSpecificity(default_rule));
  });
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

std::string AdminApiDenial(const Destination& destination) {
  return DefaultDenial("for Sluice's admin API", destination.ToString());
}

}  // namespace sluice::dispatch
