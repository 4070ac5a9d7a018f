// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether to follow a redirect, and with which request. Only http and https locations are
// followed.
//
// Google turns a POST into a GET after 301 and 302. A 200 for that GET completes a task whose
// handler never received its body, so only strict mode does the same.
//
// Pure functions; any thread.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/compatibility.h"
#include "core/tasks/model.h"

namespace sluice::dispatch {

struct Redirect {
  std::string url;  // encoded
  core::HttpMethod method = core::HttpMethod::kPost;
  bool is_body_kept = true;
  /// The same scheme, host and port. Otherwise Authorization and Cookie must be removed.
  bool is_same_origin = false;
};

/// The next request after a response with `status` and `location` to a request for `url`. 303
/// changes the method to GET (HEAD stays HEAD), and in strict mode so do 301 and 302 for a POST.
/// Otherwise 301, 302, 307 and 308 keep method and body. Nothing for other statuses, and for a
/// location that is empty or does not resolve to an http or https URL.
[[nodiscard]] std::optional<Redirect> FollowRedirect(core::HttpMethod method, std::string_view url,
                                                     std::int32_t status, std::string_view location,
                                                     const Compatibility& compatibility = {});

}  // namespace sluice::dispatch
