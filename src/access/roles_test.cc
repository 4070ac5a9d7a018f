// SPDX-License-Identifier: Apache-2.0
#include "access/roles.h"

#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>

#include "access/call_rules.h"

namespace sluice::access {
namespace {

bool Has(std::string_view role, std::string_view permission) {
  return FindRole(role)->permissions.Has(*Permission::Find(permission));
}

std::set<std::string> PermissionsOf(std::string_view role) {
  std::set<std::string> names;
  for (const std::string_view name : kPermissionNames) {
    if (Has(role, name)) names.emplace(name);
  }
  return names;
}

/// The permissions of each role in the section [roles] of the record of a release.
std::map<std::string, std::set<std::string>> ReleasedRoles() {
  std::ifstream in(std::string(SLUICE_SOURCE_DIR) + "/tests/server/released_roles.ini");
  std::map<std::string, std::set<std::string>> roles;
  std::string role;
  for (std::string line; std::getline(in, line) && line != "[calls]";) {
    if (line.starts_with('#') || line.starts_with('[')) continue;
    std::istringstream words(line);
    std::string word;
    if (!line.starts_with(' ')) words >> role >> word;  // the second word is `=`
    while (words >> word) roles[role].insert(word);
  }
  return roles;
}

TEST(Roles, AReleasedRoleNeitherGainsNorLosesAReleasedPermission) {
  const auto released = ReleasedRoles();
  for (const auto& [role, permissions] : released) {
    for (const std::string& name : released.at("admin")) {
      EXPECT_EQ(Has(role, name), permissions.contains(name)) << role << " " << name;
    }
  }
  EXPECT_TRUE(released.contains("roles/owner"));
}

TEST(Roles, SupportAndKeyAdminChangeOnlyWhatTheyAreFor) {
  std::set<std::string> changes = PermissionsOf("support");
  std::erase_if(changes, [](const std::string& name) { return Has("reader", name); });
  EXPECT_EQ(changes, (std::set<std::string>{"sluice.deadLetters.redrive", "sluice.history.replay",
                                            "sluice.keys.pause"}));
  EXPECT_FALSE(Has("support", "sluice.messages.peek"));
  EXPECT_EQ(PermissionsOf("keyAdmin"),
            (std::set<std::string>{"sluice.keys.list", "sluice.keys.pause", "sluice.keys.update"}));
}

// Anyone who can change the URL of a key can receive its tasks.
TEST(Roles, OnlyThoseWhoManageQueuesOrKeysChangeAKey) {
  for (const Role& role : Roles()) {
    const bool manages = Has(role.name, "cloudtasks.queues.update") || role.name == "keyAdmin";
    EXPECT_EQ(Has(role.name, "sluice.keys.update"), manages) << role.name;
    EXPECT_EQ(Has(role.name, "sluice.keys.pause"), manages || role.name == "support") << role.name;
  }
}

TEST(Roles, OnlyExactNamesAreFound) {
  for (const char* name : {"", "*", "Admin", "admin ", "adm", "roles/admin"}) {
    EXPECT_EQ(FindRole(name), nullptr) << name;
  }
  for (const char* name : {"", "*", "pubsub.topics", "pubsub.topics.*"}) {
    EXPECT_FALSE(Permission::Find(name)) << name;
  }
}

TEST(CallRules, EachCallThatCanReturnAWholeTaskChecksItsView) {
  const std::set<std::string_view> with_view{"CreateTask", "GetTask", "ListTasks", "RunTask"};
  for (const CallRule& rule : kTasksRules) {
    EXPECT_EQ(rule.has_view, with_view.contains(rule.method)) << rule.method;
  }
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
