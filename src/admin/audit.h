// SPDX-License-Identifier: Apache-2.0
#pragma once

// Records in the audit log the changes that clients make through the admin API.
//
// Threading: any thread may call these functions.
// Ownership: the audit log must outlive the responders.

#include <cstdint>

#include "access/route_rule.h"
#include "net/http.h"

namespace sluice::telemetry {
class AuditLog;
}

namespace sluice::admin {

enum class WorkChange : std::uint8_t { kRemoved, kQueued };

/// Adds a header that says how many tasks, messages or dead letters the request has removed or
/// queued. The audit log takes its counts from this header, so an error response also needs the
/// header if the request failed halfway.
[[nodiscard]] net::HttpResponse WithWorkCount(WorkChange change, std::uint64_t count,
                                              net::HttpResponse response);

/// Returns a responder that records the request in `log` and then passes the response on to
/// `responder`. The request is recorded only if it succeeded or if it removed or queued any work.
[[nodiscard]] net::HttpResponder Audited(const net::HttpRequest& request,
                                         const access::RouteRule& rule, telemetry::AuditLog& log,
                                         net::HttpResponder responder);

}  // namespace sluice::admin
