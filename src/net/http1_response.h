// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes HTTP/1.1 responses. The head is copied into the output; a large body is sent in place.
//
// Threading: one thread.

#include <cstdint>
#include <string_view>

#include "net/http.h"
#include "net/output.h"

namespace sluice::net {

struct Http1ResponseOptions {
  std::string_view date;
  bool is_head = false;  ///< The response to a HEAD request, whose body is omitted.
  /// The Connection header. HTTP/1.0 closes by default.
  enum class ConnectionOption : std::uint8_t { kNone, kClose, kKeepAlive };
  ConnectionOption connection = ConnectionOption::kNone;
};

/// Requires: the names and values of the headers are valid.
void WriteHttp1Response(HttpResponse response, const Http1ResponseOptions& options, Output* output);

}  // namespace sluice::net
