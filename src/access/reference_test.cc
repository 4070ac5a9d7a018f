// SPDX-License-Identifier: Apache-2.0

// Compares docs/reference/access.md with the tables that the server uses.

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>

#include "access/call_rules.h"
#include "access/roles.h"
#include "sluice/status.h"

namespace sluice::access {
namespace {

std::string Page() {
  std::ifstream in(std::string(SLUICE_SOURCE_DIR) + "/docs/reference/access.md");
  std::ostringstream text;
  text << in.rdbuf();
  return text.str();
}

/// Sluice's own roles that have the permission, except admin, which has all.
std::string RolesWith(Permission permission) {
  std::string names;
  for (const Role& role : Roles()) {
    const bool is_own = !role.name.starts_with("roles/") && role.name != "admin";
    if (!is_own || !role.permissions.Has(permission)) continue;
    names += (names.empty() ? "" : ", ") + std::string(role.name);
  }
  return names.empty() ? "admin" : names;
}

std::string PermissionCell(const CallRule& rule) {
  switch (rule.need) {
    case CallRule::Need::kNothing:
      return "| open to all |  |";
    case CallRule::Need::kIdentity:
      return "| none, for any caller with a role |  |";
    case CallRule::Need::kPolicyOfKind:
    case CallRule::Need::kPermission:
      break;
  }
  std::string cell = fmt::format("| `{}`", rule.permission->name());
  for (const std::optional<NamedResource>& named : rule.named) {
    if (named) cell += fmt::format("; `{}` on `{}`", named->permission.name(), named->field);
  }
  return fmt::format("{} | {} |", cell, RolesWith(*rule.permission));
}

void ExpectTable(const std::string& page, const std::string& table) {
  EXPECT_NE(page.find(table), std::string::npos) << "docs/reference/access.md must have:\n"
                                                 << table;
}

TEST(AccessReference, HasEveryMethod) {
  const std::string page = Page();
  std::string previous;
  for (const ServiceRules& service : kServiceRules) {
    std::string table = "| Method | Permission | Roles |\n|---|---|---|\n";
    for (const CallRule& rule : service.calls) {
      table += fmt::format("| `{}` {}\n", rule.method, PermissionCell(rule));
    }
    EXPECT_NE(page.find(fmt::format("`{}`", service.service)), std::string::npos)
        << service.service;
    if (table != previous) ExpectTable(page, table);
    previous = table;
  }
}

TEST(AccessReference, HasEveryRole) {
  std::string table = "| Role | Meaning |\n|---|---|\n";
  for (const Role& role : Roles()) table += fmt::format("| `{}` | {} |\n", role.name, role.meaning);
  ExpectTable(Page(), table);
}

}  // namespace
}  // namespace sluice::access
