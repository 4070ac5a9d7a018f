// SPDX-License-Identifier: Apache-2.0
#pragma once

// The responses to requests that do not reach the handler, in all versions of HTTP.
//
// Threading: pure functions, any thread.

#include <cstddef>
#include <optional>

#include "net/http.h"
#include "net/http_options.h"

namespace sluice::net {

/// Bodies up to this size are read even under memory pressure.
inline constexpr std::size_t kSmallBodyBytes = std::size_t{16} * 1024;

[[nodiscard]] HttpResponse HeaderTooLarge(const HttpOptions& options);
[[nodiscard]] HttpResponse BodyTooLarge(const HttpOptions& options);
[[nodiscard]] HttpResponse NoMemoryForRequest();
[[nodiscard]] HttpResponse ServerIsStopping();

/// The value of Content-Length; the maximum if it is invalid; nullopt without the header.
[[nodiscard]] std::optional<std::size_t> BodyLengthOf(const HttpRequest& request);

}  // namespace sluice::net
