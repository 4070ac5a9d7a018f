// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether to follow a redirect, and with which request. Off by default; few hops, absolute
// http and https locations only.
//
// libcurl's own redirects turn a POST into a GET for most codes. A 200 for that GET would complete
// a task whose handler never received its body.
//
// Pure functions; any thread.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/tasks/model.h"

namespace sluice::dispatch {

struct Redirect {
  std::string url;  // encoded
  core::HttpMethod method = core::HttpMethod::kPost;
  bool is_body_kept = true;
  /// The same scheme, host and port. Otherwise Authorization and Cookie must be removed.
  bool is_same_origin = false;
};

/// The next request after a response with `status` and `location` to a request for `url`. 301, 302,
/// 307 and 308 keep method and body, 303 changes the method to GET (HEAD stays HEAD). Nothing for
/// other statuses and for a location that is not an absolute http or https URL.
[[nodiscard]] std::optional<Redirect> FollowRedirect(core::HttpMethod method, std::string_view url,
                                                     std::int32_t status,
                                                     std::string_view location);

}  // namespace sluice::dispatch
