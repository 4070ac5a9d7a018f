// SPDX-License-Identifier: Apache-2.0
#include "access/roles.h"

#include <gtest/gtest.h>

#include <set>

#include "access/call_rules.h"

namespace sluice::access {
namespace {

bool Has(std::string_view role, std::string_view permission) {
  return FindRole(role)->permissions.Has(*Permission::Find(permission));
}

TEST(Roles, NamesAreUniqueAndNoRoleIsEmpty) {
  std::set<std::string_view> names;
  for (const Role& role : Roles()) {
    EXPECT_TRUE(names.insert(role.name).second) << role.name;
    EXPECT_FALSE(role.permissions.empty()) << role.name;
    EXPECT_EQ(FindRole(role.name), &role);
  }
  EXPECT_EQ(FindRole("roles/pubsub.writer"), nullptr);
}

TEST(Roles, EachCallIsAllowedToARoleAndForbiddenToAnother) {
  const auto check = [](Permission permission) {
    EXPECT_TRUE(Has("admin", permission.name())) << permission.name();
    EXPECT_FALSE(Has("sender", permission.name()) && Has("receiver", permission.name()))
        << permission.name();
  };
  for (const ServiceRules& service : kServiceRules) {
    for (const CallRule& rule : service.calls) {
      if (rule.permission) check(*rule.permission);
    }
  }
}

TEST(Roles, ReadersChangeNothing) {
  for (const std::string_view name : kPermissionNames) {
    const std::string_view verb = name.substr(name.rfind('.') + 1);
    const bool is_read =
        verb.starts_with("get") || verb.starts_with("list") ||
        std::set<std::string_view>{"fullView", "validate", "peek", "explain", "overview"}.contains(
            verb);
    EXPECT_TRUE(is_read || !Has("reader", name)) << name;
  }
}

TEST(Roles, DeletesAndFaultsNeedOperatorOrAdmin) {
  for (const std::string_view name : kPermissionNames) {
    if (!name.ends_with(".delete") && !name.starts_with("sluice.faults.update")) continue;
    for (const std::string_view role : {"reader", "sender", "receiver", "support", "keyAdmin"}) {
      EXPECT_FALSE(Has(role, name)) << role << " " << name;
    }
    EXPECT_TRUE(Has("operator", name)) << name;
  }
}

TEST(Roles, OnlyReaderSupportOperatorAndAdminReadResponses) {
  std::set<std::string_view> names;
  for (const Role& role : Roles()) {
    if (Has(role.name, "sluice.responses.get")) names.insert(role.name);
  }
  EXPECT_EQ(names, (std::set<std::string_view>{"admin", "operator", "reader", "support"}));
}

TEST(Roles, GoogleRolesHaveNothingOfTheServer) {
  for (const Role& role : Roles()) {
    if (!role.name.starts_with("roles/")) continue;
    EXPECT_FALSE(Has(role.name, "sluice.metrics.get")) << role.name;
  }
  EXPECT_TRUE(Has("roles/cloudtasks.enqueuer", "cloudtasks.tasks.create"));
  EXPECT_FALSE(Has("roles/cloudtasks.enqueuer", "cloudtasks.tasks.delete"));
  EXPECT_FALSE(Has("roles/pubsub.editor", "pubsub.topics.setIamPolicy"));
  EXPECT_FALSE(Has("roles/editor", "cloudtasks.queues.setIamPolicy"));
}

}  // namespace
}  // namespace sluice::access
