// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reduces the text of an error to the words that stay the same when it occurs again. It omits
// punctuation, numbers, dates, email addresses and whatever looks like a generated id. This is a
// heuristic that knows no format, since responses are JSON, HTML or text, and may be cut anywhere.
//
// Pure function; any thread. The text is untrusted and need not be UTF-8; time is linear.

#include <string>
#include <string_view>
#include <vector>

namespace sluice::admin {

[[nodiscard]] std::vector<std::string> StableWords(std::string_view text);

}  // namespace sluice::admin
