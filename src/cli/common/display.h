// SPDX-License-Identifier: Apache-2.0
#pragma once

// The text that commands print for data, rates and attributes, so that all show them alike.
// Results are not escaped yet: print them through terminal.h.
//
// Pure functions; any thread.

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "sluice/time.h"

namespace sluice::cli {

using Attributes = std::map<std::string, std::string>;

/// Returns an empty string if the text is not base64.
[[nodiscard]] std::string FromBase64(const std::string& base64);
[[nodiscard]] std::string BinarySizeText(std::size_t bytes);

/// Whether `bytes` are not text. Text may have escape sequences, and some letters of an encoding
/// other than UTF-8.
[[nodiscard]] bool IsBinaryData(std::string_view bytes);

/// A body or message as text. Binary data is called so, and stays in base64.
[[nodiscard]] std::string DataText(const std::string& base64);
/// The beginning of the text, or the size of binary data.
[[nodiscard]] std::string DataPreview(const std::string& base64);

/// `  NAME=VALUE` for each of the `attributes` of a message.
[[nodiscard]] std::string AttributesText(const std::optional<Attributes>& attributes);

/// `500`, `3.0` for 2.98, and `0.02` for what one decimal would show as zero.
[[nodiscard]] std::string RateText(double per_second);
/// `3.0 of 10` while a queue is throttled.
[[nodiscard]] std::string RateText(double effective, double configured);

/// An age as one word, for tables: `5m3s`, and from two days on `6d23h`.
[[nodiscard]] std::string AgeCell(Duration age);

/// The server's explanation of a wait, with spans of two days or more rounded to days. The server
/// itself writes hours, because programs may read them from its JSON.
[[nodiscard]] std::string WaitText(std::string explanation);

}  // namespace sluice::cli
