// SPDX-License-Identifier: Apache-2.0
#pragma once

// Role bindings, and the grants that they give one caller.
//
// Threading: immutable values. Failure: anything that no binding allows is denied.

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/identity.h"
#include "access/permission.h"
#include "access/resource_pattern.h"

namespace sluice::access {

/// The permissions of a role that does nothing but let its members use service accounts.
inline constexpr PermissionSet kOnlyActAs{"iam.serviceAccounts.actAs"};

struct Binding {
  PermissionSet permissions;
  std::vector<std::string> members;
  std::vector<ResourcePattern> resources;
};

/// What one identity may do.
class Grants {
 public:
  Grants() = default;
  /// Of the bindings that include `identity`.
  Grants(const std::vector<Binding>& bindings, const Identity& identity);

  [[nodiscard]] bool Allow(Permission permission, std::string_view resource) const;
  /// Whether there is a resource on which it is allowed.
  [[nodiscard]] bool AllowSomewhere(Permission permission) const { return all_.Has(permission); }
  [[nodiscard]] bool empty() const { return grants_.empty(); }

  struct Projects {
    bool is_all = false;        // it has a role on `*`
    std::set<std::string> ids;  // that bindings name without a wildcard
  };
  /// Where it has a role, apart from the use of service accounts.
  [[nodiscard]] Projects projects() const;

  struct Grant {
    PermissionSet permissions;
    std::vector<ResourcePattern> resources;
  };
  [[nodiscard]] const std::vector<Grant>& list() const { return grants_; }

 private:
  std::vector<Grant> grants_;
  PermissionSet all_;
};

}  // namespace sluice::access
