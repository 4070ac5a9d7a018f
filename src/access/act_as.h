// SPDX-License-Identifier: Apache-2.0
#pragma once

// On which resource a caller needs iam.serviceAccounts.actAs to use a service account.
//
// Every account is `projects/-/serviceAccounts/EMAIL`, as in Google's API. An account whose address
// names its project, NAME@PROJECT.iam.gserviceaccount.com, also lies below `projects/PROJECT`. The
// project of the queue or subscription does not matter: a role on one project must not yield tokens
// that the handlers of another one accept.
//
// Pure functions; any thread. Addresses are untrusted.

#include <string>
#include <string_view>

#include "access/permission.h"
#include "access/policy.h"

namespace sluice::access {

inline constexpr Permission kActAs("iam.serviceAccounts.actAs");
inline constexpr std::string_view kAnyProject = "-";
/// In place of an address: all accounts of a project.
inline constexpr std::string_view kAllAccounts = "*";

/// `projects/PROJECT/serviceAccounts/ACCOUNT`
[[nodiscard]] std::string AccountResource(std::string_view project, std::string_view account);

[[nodiscard]] bool MayActAs(const Grants& grants, std::string_view account);
/// Whether it may use every account of `project`; with kAnyProject, every account.
[[nodiscard]] bool MayActAsAllOf(const Grants& grants, std::string_view project);
/// Whether it may choose where the tasks of a queue in `project` go. `account` is that of the
/// queue's token. If it is empty, each task may have a token of its own.
[[nodiscard]] bool MayRedirectTokens(const Grants& grants, std::string_view project,
                                     std::string_view account);

}  // namespace sluice::access
