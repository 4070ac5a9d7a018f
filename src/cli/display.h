// SPDX-License-Identifier: Apache-2.0
#pragma once

// The text that commands print for data, rates, attempts and messages, so that all show them alike.
// Results are not escaped yet: print them through terminal.h.
//
// Pure functions; any thread.

#include <cstddef>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace sluice::cli {

/// Whether `bytes` are not text. Text may have escape sequences, and some letters of an encoding
/// other than UTF-8.
[[nodiscard]] bool IsBinaryData(std::string_view bytes);

/// A body or message as text. Binary data is called so, and stays in base64.
[[nodiscard]] std::string DataText(const std::string& base64);
/// The beginning of the text, or the size of binary data.
[[nodiscard]] std::string DataPreview(const std::string& base64);

/// `  NAME=VALUE` for each of the `attributes` of a message.
[[nodiscard]] std::string AttributesText(const nlohmann::json& message);

/// `500`, `3.0` for 2.98, and `0.02` for what one decimal would show as zero.
[[nodiscard]] std::string RateText(double per_second);
/// `3.0 of 10` while a queue is throttled.
[[nodiscard]] std::string RateText(double effective, double configured);

/// `1 attempt` or `3 attempts`: the `dispatch_count` of a task.
[[nodiscard]] std::string AttemptsText(const nlohmann::json& task);

/// The HTTP status of the last of the `attempts` of a task, `no response`, or `-`.
[[nodiscard]] std::string LastStatusText(const nlohmann::json& task);

/// How an attempt or push failed: `HTTP 422: {"error":"unsupported currency"}`.
[[nodiscard]] std::string FailureText(const nlohmann::json& attempt);

/// The message of an attempt's status without its code; empty if it has only the HTTP status.
[[nodiscard]] std::string ErrorDetail(std::string_view message);

/// A line with time, latency and failure for each of the last `count_max` attempts or pushes, which
/// are given oldest first. A response is not repeated in the next line.
[[nodiscard]] std::vector<std::string> FailureLines(const nlohmann::json& attempts,
                                                    std::size_t count_max);

}  // namespace sluice::cli
