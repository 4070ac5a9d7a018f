// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether to follow a redirect, and with which request. Only http and https locations are
// followed.
//
// Sluice keeps the method after 301 and 302, whereas Google turns a POST into a GET. With Google's
// rule, a 200 response to the GET would complete the task although its handler never received the
// body. Sluice follows that rule only in strict mode (`--strict`).
//
// Threading: FollowRedirect keeps no state, so any thread may call it.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/compatibility.h"
#include "core/tasks/model.h"

namespace sluice::dispatch {

struct Redirect {
  /// The URL of the next request, in the encoded form that UrlForRequest returns.
  std::string url;
  core::HttpMethod method = core::HttpMethod::kPost;
  bool is_body_kept = true;
  /// Whether the new URL has the same scheme, host and port as the old URL. If it does not, the
  /// caller must remove the credentials (StaysAtOrigin).
  bool is_same_origin = false;
};

/// Returns the request to send after a request for `url` got a response with `status` and
/// `location`. The statuses 301, 302, 307 and 308 keep the method and the body. The status 303
/// drops the body and changes any method except HEAD to GET. In strict mode, 301 and 302 also turn
/// a POST into a GET without a body.
///
/// Returns nullopt for any other status, and for a location that is empty or does not resolve to an
/// http or https URL.
[[nodiscard]] std::optional<Redirect> FollowRedirect(core::HttpMethod method, std::string_view url,
                                                     std::int32_t status, std::string_view location,
                                                     const Compatibility& compatibility = {});

}  // namespace sluice::dispatch
