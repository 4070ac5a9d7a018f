// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads one HTTP/1.1 response, with llhttp. Interim responses (100 to 103) are skipped, bodies may
// be chunked or end with the connection.
//
// Threading: one thread.
// Failure: a malformed or oversized response is an error; further input is ignored.

#include <llhttp.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "net/http.h"
#include "sluice/status.h"

namespace sluice::net {

struct HttpClientResponse {
  int status = 0;
  std::vector<HttpHeader> headers;  ///< Names as sent.
  std::string body;

  /// The value of the first header of that name, case-insensitive; empty without one.
  [[nodiscard]] std::string_view FindHeader(std::string_view name) const;
};

class HttpResponseParser {
 public:
  struct Limits {
    std::size_t header_bytes_max = std::size_t{16} * 1024;  ///< Of all headers and trailers.
    std::size_t body_bytes_max = std::size_t{1} * 1024 * 1024;
  };

  explicit HttpResponseParser(const Limits& limits);
  HttpResponseParser(const HttpResponseParser&) = delete;
  HttpResponseParser& operator=(const HttpResponseParser&) = delete;

  void Parse(std::string_view bytes);
  /// The connection has ended.
  void ParseEnd();

  /// The response is complete, or an error was found.
  [[nodiscard]] bool IsDone() const { return is_complete_ || !error_.ok(); }
  /// Requires: IsDone. To be called once.
  [[nodiscard]] StatusOr<HttpClientResponse> Take();
  /// Whether the connection can be reused: the response is complete, allows keep-alive, and has no
  /// trailing bytes.
  [[nodiscard]] bool IsReusable() const { return is_reusable_; }
  [[nodiscard]] std::size_t held_bytes() const { return header_bytes_ + response_.body.capacity(); }

 private:
  static const llhttp_settings_t& Settings();
  static HttpResponseParser* Of(llhttp_t* parser);

  int OnHeaderName(std::string_view text);
  int OnHeaderText(std::string_view text, std::string HttpHeader::* part);
  int OnBody(std::string_view text);
  int OnMessageComplete();
  /// Returns the code that stops llhttp.
  int Fail(Status error);

  const Limits limits_;
  llhttp_t parser_{};
  HttpClientResponse response_;
  std::size_t header_bytes_ = 0;
  bool is_name_complete_ = true;  // of the last header; the next text begins another
  bool is_complete_ = false;
  bool is_reusable_ = false;
  Status error_;
};

}  // namespace sluice::net
