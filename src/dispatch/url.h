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

/// Finds the host as browsers do, converts an international one to Punycode, percent-encodes
/// spaces, control bytes and bytes above 126 in the other parts, and removes the fragment. Percent
/// signs are kept as they are. Errors: INVALID_ARGUMENT for a scheme other than http and https, and
/// for an invalid host or port.
[[nodiscard]] StatusOr<std::string> UrlForRequest(std::string_view url);

/// Resolves `reference` against the http or https URL `base` (RFC 3986, section 5.2), without the
/// fragment. A reference with a scheme is returned unchanged. Validates and encodes nothing.
[[nodiscard]] std::string ResolveReference(std::string_view base, std::string_view reference);

/// `scheme://host[:port]` for messages, without user, path and query, which may have secrets. Empty
/// if `url` is not an http or https URL.
[[nodiscard]] std::string Origin(std::string_view url);

}  // namespace sluice::dispatch
