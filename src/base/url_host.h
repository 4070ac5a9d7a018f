// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds and checks the host of an HTTP URL as browsers do (https://url.spec.whatwg.org/).
//
// Pure functions; any thread.

#include <string_view>

#include "base/url.h"

namespace sluice {

/// As SplitUrl, but skips backslashes before the host and spaces at the end of a URL without a
/// path, and ends the host at a backslash. `rest` then begins with that backslash.
[[nodiscard]] UrlParts SplitUrlLeniently(std::string_view url);

/// Why no request can be sent to the URL, or empty. It does not check the rules for international
/// names, which need Unicode's tables.
[[nodiscard]] std::string_view WhyUrlIsUnusable(const UrlParts& url);

/// A warning if the URL ends in a space, as a pasted one often does, and otherwise empty. No output
/// shows such a space, but the request goes to another path.
[[nodiscard]] std::string_view TrailingSpaceWarning(std::string_view url);

}  // namespace sluice
