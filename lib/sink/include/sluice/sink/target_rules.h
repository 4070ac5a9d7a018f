// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rules of the service for the targets of tasks. Serializers, the exactly-once writer and
// committer, and hosts that build tasks themselves share them.
//
// Threading: pure functions.

#include <google/cloud/tasks/v2/target.pb.h>
#include <google/cloud/tasks/v2/task.pb.h>

#include <cstddef>
#include <string_view>

#include "sluice/status.h"

namespace sluice::sink {

inline constexpr std::size_t kRelativeUriCharactersMax = 2083;

/// Whether `method` is a known method other than HTTP_METHOD_UNSPECIFIED.
[[nodiscard]] bool IsConcreteMethod(google::cloud::tasks::v2::HttpMethod method);
[[nodiscard]] Status CheckMethod(google::cloud::tasks::v2::HttpMethod method);
/// True for POST, PUT and PATCH.
[[nodiscard]] bool TakesHttpBody(google::cloud::tasks::v2::HttpMethod method);
/// True for POST and PUT.
[[nodiscard]] bool TakesAppEngineBody(google::cloud::tasks::v2::HttpMethod method);

/// Checks that URLs and headers are valid UTF-8, as Protocol Buffers require of strings. Errors:
/// INVALID_ARGUMENT with the name of the header, never its value.
[[nodiscard]] Status CheckTaskText(const google::cloud::tasks::v2::Task& task);

/// Whether the absolute URL `url` has a host after its scheme.
[[nodiscard]] bool HasHost(std::string_view url);

/// Checks that `uri` is a valid path with an optional query, without scheme, authority or fragment.
/// Empty is the root. Non-ASCII letters are allowed. Errors: INVALID_ARGUMENT with the violated
/// rule and the URI.
[[nodiscard]] Status CheckRelativeUri(std::string_view uri);
/// Whether App Engine sets this header itself. Ignores case and surrounding whitespace.
[[nodiscard]] bool IsReservedAppEngineHeader(std::string_view name);

}  // namespace sluice::sink
