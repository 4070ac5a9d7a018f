// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements GET /admin/v1/whoami, which returns the caller's identity and the projects that a
// client such as the console can offer to the caller. The list has the projects that the caller's
// role bindings name, and the existing projects whose overview the caller may read.
//
// Threading: `respond` runs on the worker (a shared thread pool), or immediately if no projects
// have to be looked up.
// Ownership: `overview` must stay alive until the response is sent.
// Failure: errors are sent to the client as JSON responses.

#include <cstddef>

#include "access/authenticator.h"
#include "admin/json_response.h"
#include "admin/overview/overview.h"

namespace sluice::admin {

inline constexpr std::size_t kCallerProjectsMax = 1000;

/// `caller` is null if access control is off. If `overview` is null, the response lists only the
/// projects that the caller's role bindings name.
void ShowCaller(const access::CallerPtr& caller, bool has_policies, Overview* overview,
                const Respond& respond);

}  // namespace sluice::admin
