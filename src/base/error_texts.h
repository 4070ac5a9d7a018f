// SPDX-License-Identifier: Apache-2.0
#pragma once

// The error messages from which programs take facts. Each parser stands beside its writer.
//
// These texts are stored, or sent to clients of other versions, so their wording must not change.
// A fact that stays within one process belongs in a field or in a payload of the Status instead.
//
// Threading: any thread may call these functions. Parsers return views of their argument.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice {

/// The message of a failed attempt, such as `UNAVAILABLE(14): HTTP status code 503`.
struct AttemptMessage {
  /// `cause` is the result of HttpStatusCause, or says why there was no response. `error` adds the
  /// words of the HTTP client, and may be empty.
  [[nodiscard]] static std::string Format(std::string_view code_name, std::int32_t code,
                                          std::string_view cause, std::string_view error);
  [[nodiscard]] static std::string HttpStatusCause(std::int32_t http_status);
  /// Also accepts a message without a code, as the admin API shows it.
  [[nodiscard]] static AttemptMessage Parse(std::string_view message);

  std::string_view detail;                       // the message without its code
  std::optional<std::int32_t> http_status = {};  // unset if there was no response
  bool is_status_only = false;                   // whether `detail` says no more than that
};

/// The error for a signing secret that the server lacks, or that `resource` may not use. The
/// message does not reveal whether other queues have a secret of this name.
[[nodiscard]] Status UnknownSecret(std::string_view name, std::string_view resource);
/// Returns the secret's name if `message` contains that error. The sink for Apache Flink has the
/// same check in Statuses.java.
[[nodiscard]] std::optional<std::string_view> UnknownSecretIn(std::string_view message);

/// The errors of the admin API for a route or a field that it does not have.
[[nodiscard]] Status UnknownRoute(std::string_view method, std::string_view path);
[[nodiscard]] Status UnknownMember(std::string_view member, std::string_view hint);
/// Whether `message` is one of these two errors, for a request to `path`.
[[nodiscard]] bool IsUnknownRouteOrMember(std::string_view message, std::string_view path);

}  // namespace sluice
