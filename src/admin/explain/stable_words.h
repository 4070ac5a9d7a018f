// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reduces the text of an error to the words that stay the same when the error occurs again, so that
// failures can be grouped by their cause (see failure.h). It omits punctuation, numbers, dates,
// email addresses and whatever looks like a generated id. It uses a heuristic instead of a parser,
// because a response can be JSON, HTML or plain text, and may be truncated anywhere.
//
// The text is untrusted and need not be UTF-8. The running time is linear in its length.
//
// Threading: the function is pure, so any thread may call it.

#include <string>
#include <string_view>
#include <vector>

namespace sluice::admin {

[[nodiscard]] std::vector<std::string> StableWords(std::string_view text);

}  // namespace sluice::admin
