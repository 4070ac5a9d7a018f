// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reports the changes that the admin API makes to the audit log.
//
// Threading: any thread. Ownership: the log outlives the responders.

#include <cstdint>

#include "access/route_rule.h"
#include "net/http.h"

namespace sluice::telemetry {
class AuditLog;
}

namespace sluice::admin {

enum class WorkChange : std::uint8_t { kRemoved, kQueued };

/// Adds the amount of work that the request has changed, as a header. An error response needs it
/// too if the request has failed halfway.
[[nodiscard]] net::HttpResponse WithWorkCount(WorkChange change, std::uint64_t count,
                                              net::HttpResponse response);

/// Wraps `responder`. It logs the request if that succeeds or has changed any work.
[[nodiscard]] net::HttpResponder Audited(const net::HttpRequest& request,
                                         const access::RouteRule& rule, telemetry::AuditLog& log,
                                         net::HttpResponder responder);

}  // namespace sluice::admin
