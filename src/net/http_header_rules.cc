// SPDX-License-Identifier: Apache-2.0
#include "net/http_header_rules.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/http_headers.h"
#include "fmt/format.h"

namespace sluice::net {
namespace {

// Headers that may occur only once.
constexpr std::array<std::string_view, 5> kSingle = {"Host", "Content-Length", "Transfer-Encoding",
                                                     "Content-Type", "Origin"};

std::ptrdiff_t CountOf(const HttpRequest& request, std::string_view name) {
  return std::count_if(request.headers.begin(), request.headers.end(),
                       [name](const HttpHeader& h) { return IsSameHeader(h.name, name); });
}

}  // namespace

std::optional<HeaderFault> FindHeaderFault(const HttpRequest& request, bool is_http_1_0) {
  for (const HttpHeader& header : request.headers) {
    if (!IsValidHeaderName(header.name)) {
      return HeaderFault{400, fmt::format("\"{}\" is not a valid header name", header.name)};
    }
    if (!IsValidHeaderValue(header.value)) {
      return HeaderFault{400, fmt::format("header {} contains a control character", header.name)};
    }
  }
  for (const std::string_view name : kSingle) {
    if (const auto count = CountOf(request, name); count > 1) {
      return HeaderFault{400, fmt::format("header {} was sent {} times", name, count)};
    }
  }
  const std::string* const coding = request.FindHeader("Transfer-Encoding");
  if (coding == nullptr) return std::nullopt;
  if (request.FindHeader("Content-Length") != nullptr) {
    return HeaderFault{400, "Content-Length and Transfer-Encoding are mutually exclusive"};
  }
  if (is_http_1_0) return HeaderFault{400, "HTTP/1.0 has no Transfer-Encoding"};
  // Names of codings are case-insensitive, too.
  if (!IsSameHeader(*coding, "chunked")) {
    return HeaderFault{501,
                       fmt::format("Transfer-Encoding {}: only chunked is supported", *coding)};
  }
  return std::nullopt;
}

}  // namespace sluice::net
