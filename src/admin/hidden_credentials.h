// SPDX-License-Identifier: Apache-2.0
#pragma once

// Only callers who may update a resource can read the credentials in its settings. The URLs of
// jobs, push endpoints and keys, and a queue's uri_override, can have such credentials. Many
// responses show these URLs, often as the address to which an attempt went, so this filter treats
// all responses of the admin API alike.
//
// Threading: any thread.

#include "access/route_rule.h"
#include "net/http.h"

namespace sluice::admin {

/// Returns a responder that hides what the caller of `request` may not read, and then passes the
/// response on to `responder`.
[[nodiscard]] net::HttpResponder HidingCredentials(const net::HttpRequest& request,
                                                   const access::RouteRule& rule,
                                                   net::HttpResponder responder);

}  // namespace sluice::admin
