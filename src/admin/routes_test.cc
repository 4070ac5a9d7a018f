// SPDX-License-Identifier: Apache-2.0
#include "admin/routes.h"

#include <gtest/gtest.h>

#include <optional>

#include "access/roles.h"
#include "admin/cluster/cluster_api.h"

namespace sluice::admin {
namespace {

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

}  // namespace
}  // namespace sluice::admin
