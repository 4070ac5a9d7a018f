// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks the target of a task (its method, URL and headers) against the rules of the service. The
// serializers and the exactly-once writer and committer use these checks. You can use them too if
// you build tasks yourself.
//
// Threading: these are pure functions, which any thread may call.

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
/// Returns whether an HTTP task with `method` may have a body. POST, PUT and PATCH may.
[[nodiscard]] bool TakesHttpBody(google::cloud::tasks::v2::HttpMethod method);
/// Returns whether an App Engine task with `method` may have a body. POST and PUT may.
[[nodiscard]] bool TakesAppEngineBody(google::cloud::tasks::v2::HttpMethod method);

/// Checks that the URL and the headers are valid UTF-8, as Protocol Buffers require of strings.
/// Errors: INVALID_ARGUMENT. The message may name a header, but never contains its value.
[[nodiscard]] Status CheckTaskText(const google::cloud::tasks::v2::Task& task);

/// Whether the absolute URL `url` has a host after its scheme.
[[nodiscard]] bool HasHost(std::string_view url);

/// Checks that `uri` is a valid path with an optional query, and has no scheme, authority or
/// fragment. An empty URI is valid and means the root. Non-ASCII letters are allowed.
/// Errors: INVALID_ARGUMENT. The message states the violated rule, and quotes the URI unless it is
/// too long.
[[nodiscard]] Status CheckRelativeUri(std::string_view uri);
/// Whether App Engine sets this header itself. Ignores case and surrounding whitespace.
[[nodiscard]] bool IsReservedAppEngineHeader(std::string_view name);

}  // namespace sluice::sink
