// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements GET /admin/v1/whoami, which returns the caller's identity and a list of projects, from
// which the caller can choose in the console. A project is listed if it appears in the caller's
// role bindings, or if it exists and the caller may read its overview.
//
// Threading, ownership and failure: the rules in steps.h apply.

#include <cstddef>

#include "access/authenticator.h"
#include "admin/json_response.h"
#include "admin/overview/overview.h"

namespace sluice::admin {

inline constexpr std::size_t kCallerProjectsMax = 1000;

/// `caller` is null if access control is off. If `overview` is null, the response lists only the
/// projects in the caller's role bindings.
AsyncResponse ShowCaller(Steps& steps, const access::CallerPtr& caller, bool has_policies,
                         Overview* overview);

}  // namespace sluice::admin
