// SPDX-License-Identifier: Apache-2.0
#pragma once

// The roles that members can have: Sluice's own, and Google's predefined roles for its APIs and for
// whole projects. Google's roles have the same permissions as at Google. In addition, those that
// may list tasks or change a queue may do the same with the queue's keys. The list in
// docs/reference/permissions.md is generated from the table.
//
// Constant data; any thread.

#include <span>
#include <string_view>

#include "access/permission.h"

namespace sluice::access {

struct Role {
  std::string_view name;     // "sender", "roles/pubsub.publisher"
  std::string_view meaning;  // for the documentation
  PermissionSet permissions;
};

[[nodiscard]] std::span<const Role> Roles();
/// Null when there is none.
[[nodiscard]] const Role* FindRole(std::string_view name);

}  // namespace sluice::access
