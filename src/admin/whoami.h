// SPDX-License-Identifier: Apache-2.0
#pragma once

// GET /admin/v1/whoami: the caller's identity, and the projects that a client can offer it. These
// are the projects that its bindings name, and the existing ones whose overview it may read.
//
// Threading: `respond` runs on the worker, or at once. Ownership: `overview` outlives the response.
// Failure: errors are JSON responses.

#include <cstddef>

#include "access/authenticator.h"
#include "admin/json_response.h"
#include "admin/overview.h"

namespace sluice::admin {

inline constexpr std::size_t kCallerProjectsMax = 1000;

/// `caller` is null without access control. Without `overview`, only the projects of its roles are
/// listed.
void ShowCaller(const access::CallerPtr& caller, bool has_policies, Overview* overview,
                const Respond& respond);

}  // namespace sluice::admin
