// SPDX-License-Identifier: Apache-2.0
#include "access/policy.h"

#include <algorithm>
#include <cstddef>

namespace sluice::access {

Grants::Grants(const std::vector<Binding>& bindings, const Identity& identity) {
  for (const Binding& binding : bindings) {
    const bool is_included = std::ranges::any_of(
        binding.members,
        [&identity](const std::string& member) { return Includes(member, identity); });
    if (!is_included) continue;
    grants_.push_back({binding.permissions, binding.resources});
    all_ = all_ | binding.permissions;
  }
}

bool Grants::Allow(Permission permission, std::string_view resource) const {
  if (!all_.Has(permission)) return false;
  return std::ranges::any_of(grants_, [permission, resource](const Grant& grant) {
    return grant.permissions.Has(permission) &&
           std::ranges::any_of(grant.resources, [resource](const ResourcePattern& pattern) {
             return pattern.Covers(resource);
           });
  });
}

Grants::Projects Grants::projects() const {
  constexpr std::string_view kPrefix = "projects/";
  Projects found;
  for (const Grant& grant : grants_) {
    if (grant.permissions == kOnlyActAs) continue;
    for (const ResourcePattern& pattern : grant.resources) {
      const std::string& text = pattern.text();
      found.is_all = found.is_all || text == "*";
      if (!text.starts_with(kPrefix)) continue;
      const std::size_t end = std::min(text.find('/', kPrefix.size()), text.size());
      const std::string id = text.substr(kPrefix.size(), end - kPrefix.size());
      // Service accounts are named below `projects/-`.
      if (id != "-" && id.find('*') == std::string::npos) found.ids.insert(id);
    }
  }
  return found;
}

}  // namespace sluice::access
