// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns a task's URL, which is stored as the client sent it, into one that is valid in a request
// line, and resolves the location of a redirect.
//
// Pure functions; any thread.

#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::dispatch {

/// Percent-encodes spaces, control bytes and bytes above 126 in path and query, keeps existing
/// escapes and the host, and removes the fragment. Errors: INVALID_ARGUMENT for a scheme other than
/// http and https, an empty host, a space or control byte in the host, and a `%` without two hex
/// digits (as in Google's service, such a task is accepted and its attempts fail).
[[nodiscard]] StatusOr<std::string> UrlForRequest(std::string_view url);

/// Resolves `reference` against the http or https URL `base` (RFC 3986, section 5.2), without the
/// fragment. A reference with a scheme is returned unchanged. Validates and encodes nothing.
[[nodiscard]] std::string ResolveReference(std::string_view base, std::string_view reference);

/// `scheme://host[:port]` for messages, without user, path and query, which may have secrets. Empty
/// if `url` is not an http or https URL.
[[nodiscard]] std::string Origin(std::string_view url);

}  // namespace sluice::dispatch
