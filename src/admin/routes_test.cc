// SPDX-License-Identifier: Apache-2.0
#include "admin/routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <variant>

#include "access/roles.h"
#include "admin/cluster/cluster_api.h"

namespace sluice::admin {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

std::string ReferencePage(const std::string& name) {
  std::ostringstream text;
  text << std::ifstream(SLUICE_SOURCE_DIR "/docs/reference/" + name).rdbuf();
  return text.str();
}

/// Sluice's own roles that have the permission, except admin, which has all.
std::string RolesWith(access::Permission permission) {
  std::string names;
  for (const access::Role& role : access::Roles()) {
    const bool is_own = !role.name.starts_with("roles/") && role.name != "admin";
    if (!is_own || !role.permissions.Has(permission)) continue;
    names += (names.empty() ? "" : ", ") + std::string(role.name);
  }
  return names.empty() ? "admin" : names;
}

TEST(Routes, ARequestWithoutARouteHasNoRule) {
  EXPECT_EQ(FindRouteRule("GET", "/admin/v1/new"), nullptr);
  EXPECT_EQ(FindRouteRule("POST", "/admin/v1/dead-letters:new"), nullptr);
  EXPECT_EQ(FindRouteRule("POST", "/metrics"), nullptr);
  EXPECT_EQ(FindRouteRule("", "/metrics"), nullptr);
  EXPECT_EQ(FindRouteRule("OST", "/admin/v1/backup"), nullptr);
}

TEST(Routes, RulesMatchHeadAndWildcards) {
  EXPECT_EQ(FindRouteRule("HEAD", "/metrics")->permission->name(), "sluice.metrics.get");
  EXPECT_EQ(FindRouteRule("DELETE", "/admin/v1/faults/3")->permission->name(),
            "sluice.faults.update");
  EXPECT_EQ(FindRouteRule("GET", "/healthz")->permission, std::nullopt);
}

TEST(Routes, NoAdminRouteIsOpenToAllOrHiddenByAnEarlierOne) {
  for (const Route& route : Routes()) {
    const access::RouteRule* const rule = FindRouteRule(route.rule.verb, route.rule.path);
    EXPECT_EQ(rule, route.has(Route::kAlwaysDenied) ? nullptr : &route.rule) << route.rule.path;
    if (rule == nullptr || !rule->path.starts_with("/admin/")) continue;
    EXPECT_FALSE(rule->is_open_to_all()) << rule->path;
    // These two return only what the caller may read.
    if (rule->path == "/admin/v1/whoami" || rule->path == "/admin/v1/tasks:find") continue;
    // These read no data.
    if (rule->path == "/admin/v1/jobs:preview" || rule->path == "/admin/v1/openapi.json") continue;
    if (rule->path == "/admin/v1/presets") continue;
    ASSERT_TRUE(rule->permission.has_value()) << rule->path;
    EXPECT_TRUE(access::FindRole("admin")->permissions.Has(*rule->permission)) << rule->path;
    EXPECT_FALSE(access::FindRole("sender")->permissions.Has(*rule->permission)) << rule->path;
  }
}

TEST(Routes, ThePathsThatClientsUseForTheClusterHaveRoutes) {
  EXPECT_EQ(FindRouteRule("GET", kClusterPath)->path, kClusterPath);
  EXPECT_EQ(FindRouteRule("POST", kHandOverPath)->path, kHandOverPath);
  EXPECT_EQ(FindRouteRule("POST", kRaiseFormatPath)->path, kRaiseFormatPath);
}

TEST(Routes, TheReferenceHasThePermissionOfEachRoute) {
  std::set<const access::RouteRule*> listed;
  // access.md has the requests that are not calls of the admin API.
  std::istringstream lines(ReferencePage("admin-api.md") + ReferencePage("access.md"));
  for (std::string line; std::getline(lines, line);) {
    // | `POST /admin/v1/backup` | Writes a backup. | `sluice.backups.create` | admin |
    const std::size_t space = line.find(" /");
    if (!line.starts_with("| `") || space != line.find(' ', 3) || space == std::string::npos) {
      continue;
    }
    const std::string path = line.substr(space + 1, line.find('`', space) - space - 1);
    const access::RouteRule* const rule = FindRouteRule(line.substr(3, space - 3), path);
    ASSERT_NE(rule, nullptr) << line;
    listed.insert(rule);
    std::string cells = rule->is_open_to_all() ? "open to all | " : "any authenticated caller | ";
    if (rule->permission) {
      cells = fmt::format("`{}` | {}", rule->permission->name(), RolesWith(*rule->permission));
    }
    EXPECT_THAT(line, EndsWith(fmt::format("| {} |", cells)));
  }
  for (const Route& route : Routes()) {
    EXPECT_EQ(listed.contains(&route.rule), !route.has(Route::kAlwaysDenied))
        << route.rule.verb << " " << route.rule.path;
  }
}

TEST(Routes, TheApiReferenceHasEachCall) {
  const std::string page = ReferencePage("admin-api.md");
  for (const Route& route : Routes()) {
    if (std::holds_alternative<std::monostate>(route.handler)) continue;
    const std::string_view path = route.rule.path.substr(0, route.rule.path.find('*'));
    EXPECT_THAT(page, HasSubstr(fmt::format("| `{} {}", route.rule.verb, path)));
  }
}

}  // namespace
}  // namespace sluice::admin
