// SPDX-License-Identifier: Apache-2.0
#pragma once

// A complete and valid response, as HttpClient returns it.
//
// Threading: a value type.

#include <string>
#include <string_view>
#include <vector>

#include "base/http_headers.h"
#include "net/http.h"

namespace sluice::net {

struct HttpClientResponse {
  int status = 0;
  std::vector<HttpHeader> headers;  ///< Names as sent.
  std::string body;

  /// The value of the first header of that name, case-insensitive; empty without one.
  [[nodiscard]] std::string_view FindHeader(std::string_view name) const {
    for (const HttpHeader& header : headers) {
      if (IsSameHeader(header.name, name)) return header.value;
    }
    return {};
  }
};

}  // namespace sluice::net
