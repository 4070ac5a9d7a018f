// SPDX-License-Identifier: Apache-2.0
#include "net/http_refusals.h"

#include <fmt/format.h>

#include <limits>
#include <string>

#include "base/text.h"

namespace sluice::net {

HttpResponse HeaderTooLarge(const HttpOptions& options) {
  return ErrorResponse(431, fmt::format("the request header is larger than the {} bytes allowed",
                                        options.header_bytes_max));
}

HttpResponse BodyTooLarge(const HttpOptions& options) {
  return ErrorResponse(413, fmt::format("the request body is larger than the {} bytes allowed",
                                        options.body_bytes_max));
}

HttpResponse NoMemoryForRequest() {
  return ErrorResponse(503, "the server has insufficient memory for the request");
}

HttpResponse ServerIsStopping() { return ErrorResponse(503, "the server is shutting down"); }

std::optional<std::size_t> BodyLengthOf(const HttpRequest& request) {
  const std::string* const length = request.FindHeader("Content-Length");
  if (length == nullptr) return std::nullopt;
  return ParseNumber<std::size_t>(*length).value_or(std::numeric_limits<std::size_t>::max());
}

}  // namespace sluice::net
