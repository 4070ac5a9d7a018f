// SPDX-License-Identifier: Apache-2.0

// The pages that say who may make each call. tests/server/access_methods_test.py and
// tests/console/lists_suite.mjs read their tables, and compare them with a running server.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/call_rules.h"
#include "access/roles.h"
#include "admin/routes.h"
#include "markdown.h"
#include "pages.h"

namespace sluice::reference {
namespace {

constexpr char kOpenToAll[] = "open to all";

/// Sluice's own roles that have the permission. `admin` has all, so it is named only if it is
/// alone.
std::string RolesWith(access::Permission permission) {
  std::vector<std::string_view> names;
  for (const access::Role& role : access::Roles()) {
    const bool is_own = !role.name.starts_with("roles/") && role.name != "admin";
    if (is_own && role.permissions.Has(permission)) names.push_back(role.name);
  }
  return names.empty() ? "admin" : fmt::format("{}", fmt::join(names, ", "));
}

Row RowOfMethod(const access::CallRule& rule) {
  using enum access::CallRule::Need;
  const std::string method = Code(rule.method);
  if (rule.need == kNothing) return {"", {method, kOpenToAll, ""}};
  if (!rule.permission) return {"", {method, "none, for any caller with a role", ""}};
  std::string needs = Code(rule.permission->name());
  if (rule.need == kPolicyOfKind) needs += ", or the same for the resource's kind";
  for (const std::optional<access::NamedResource>& named : rule.named) {
    if (named) needs += fmt::format("; `{}` on `{}`", named->permission.name(), named->field);
  }
  return {"", {method, needs, RolesWith(*rule.permission)}};
}

Row RowOfRoute(const admin::Route& route) {
  const access::RouteRule& rule = route.rule;
  std::string needs = rule.is_open_to_all() ? kOpenToAll : "any authenticated caller";
  if (rule.permission) needs = Code(rule.permission->name());
  std::string_view key = rule.path;
  if (constexpr std::string_view kApi = "/admin/v1/"; key.starts_with(kApi)) {
    key.remove_prefix(kApi.size());
  }
  return {std::string(key),
          {fmt::format("`{} {}`", rule.verb, rule.path), Sentence(route.purpose), needs,
           rule.permission ? RolesWith(*rule.permission) : ""}};
}

constexpr Section kRouteSections[] = {
    {"## Finding out what is happening", "explain overview history",
     "See [Why a task has not run yet](admin-api.md#why-a-task-has-not-run-yet) and [Listing "
     "queues and subscriptions](admin-api.md#listing-queues-and-subscriptions)."},
    {"## Tasks and queues", "tasks: dead-letters: queues: presets",
     "See [Dead letters](admin-api.md#dead-letters), [the history](history.md) and "
     "[erasure](../guides/erase-a-person.md)."},
    {"## Keys", "keys:",
     "One call changes about 25,000 tasks of a [key](keys.md) at most, so an action is finished "
     "only when a response has no `next_page_token`. Each response counts only the tasks that this "
     "one call changed."},
    {"## Messages and jobs", "messages: jobs:",
     "See [Reading messages](admin-api.md#reading-messages) and the sections that follow it."},
    {"## Operating the server", "/ whoami openapi backup cluster shards nodes",
     "See [Health checks](admin-api.md#health-checks) and the sections that follow it."},
    {"## Tests", "wait time faults /reset /shutdown",
     "See [Waiting until idle](admin-api.md#waiting-until-idle) and the sections that follow it."},
};

}  // namespace

std::string PermissionsPage() {
  std::string page = R"(# Roles and permissions

This page lists the roles of [access control](access.md), and the permission that each method of
Google's APIs needs. The admin API and the other HTTP requests have [a list of their
own](admin-calls.md).
)" + Notice("the tables in `src/access`");

  page +=
      "\n## Roles\n\nThe roles that begin with `roles/` match Google's roles of the same name. The "
      "others are Sluice's own.\n";
  std::vector<Row> roles;
  for (const access::Role& role : access::Roles()) {
    roles.push_back({"", {Code(role.name), std::string(role.meaning)}});
  }
  page += Table("Role | Meaning", roles);

  page += R"(
## What each call needs

The tables name those of Sluice's own roles that have the permission. `admin` may make every call,
so it is listed only where no other role may. Some calls also need a permission on another resource,
which follows a semicolon, along with the field of the request that names that resource.

Reading a task with its body (the view `FULL`) also needs `cloudtasks.tasks.fullView`.

A sink has to know whether its queue is ordered, so `cloudtasks.tasks.create` also allows a
`GetQueue` whose `read_mask` is exactly `http_target.header_overrides`. Without
`cloudtasks.queues.get`, the response has only the override `Sluice-Flow-Control: ordered`, or
nothing if the queue is not ordered.
)";
  // The versions of a service follow each other, and share their rules.
  const auto& services = access::kServiceRules;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < services.size(); ++i) {
    names.push_back(Code(services[i].service));
    if (i + 1 < services.size() && services[i + 1].calls.data() == services[i].calls.data())
      continue;
    std::vector<Row> methods;
    for (const access::CallRule& rule : services[i].calls) methods.push_back(RowOfMethod(rule));
    page += fmt::format("\n### {}\n", fmt::join(names, " and "));
    page += Table("Method | Permission | Roles", methods);
    names.clear();
  }
  return page;
}

std::string AdminCallsPage() {
  std::vector<Row> rows;
  for (const admin::Route& route : admin::Routes()) {
    if (!route.has(admin::Route::kCatchAll)) rows.push_back(RowOfRoute(route));
  }
  return R"(# Calls of the admin API

This page lists the calls of the [admin API](admin-api.md), and the server's other HTTP requests
outside Google's APIs. A `*` stands for the rest of the path. With [access control](access.md), a
call needs the permission in its row, which `admin` and the listed [roles](permissions.md#roles)
have, and a request that is not listed is refused.
)" + Notice("the table in `src/admin/routes.cc`") +
         Tables("Call | Purpose | Permission | Roles", rows, kRouteSections);
}

}  // namespace sluice::reference
