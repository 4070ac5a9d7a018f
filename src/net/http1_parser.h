// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses the requests of an HTTP/1.x connection in sequence. llhttp does the framing; limits are
// enforced here and by the caller, which sees each header before its body is read.
//
// Stricter than llhttp: accepts only HTTP/1.x, and rejects folded header values, since proxies
// disagree about them. Trailers are read and discarded.
//
// Threading: one thread.
// Failure: kInvalid and kHeaderTooLarge are final.

#include <llhttp.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "net/http.h"
#include "net/http_header_rules.h"

namespace sluice::net {

class Http1Parser {
 public:
  enum class Result : std::uint8_t {
    kNeedMore,  ///< The input is consumed.
    kHeader,    ///< The request is complete except for its body.
    kRequest,   ///< The request is complete. The next call starts another.
    kInvalid,   ///< See error().
    kHeaderTooLarge,
  };

  /// `header_bytes_max` covers the target, names and values, plus 4 bytes per field.
  explicit Http1Parser(std::size_t header_bytes_max);
  Http1Parser(const Http1Parser&) = delete;
  Http1Parser& operator=(const Http1Parser&) = delete;

  /// Reads up to the next result, and removes what was read from the front of `*bytes`.
  Result Next(std::string_view* bytes);
  /// Discards the body of the current request, including the part still to come.
  void DiscardBody();

  /// The current request; the caller may move it away after kRequest.
  [[nodiscard]] HttpRequest& request() { return request_; }
  /// Whether a byte of the current request was read.
  [[nodiscard]] bool has_begun() const { return has_begun_; }
  /// Includes discarded bytes.
  [[nodiscard]] std::size_t body_bytes() const { return body_bytes_; }
  [[nodiscard]] bool is_http_1_0() const { return is_http_1_0_; }
  /// Whether the client allows another request on the connection. Valid from kHeader on.
  [[nodiscard]] bool is_kept_alive() const { return is_kept_alive_; }
  /// Why the request is refused. Valid after kInvalid.
  [[nodiscard]] HeaderFault error() const;
  /// Memory of the unfinished request.
  [[nodiscard]] std::size_t held_bytes() const;

 private:
  struct Callbacks;  // for llhttp

  void Begin();
  // These return llhttp error codes.
  int CountHeader(std::size_t bytes);
  int AddToValue(std::string_view part);
  int EndHeader();
  int Refuse(const char* reason);

  llhttp_t parser_;
  const std::size_t header_bytes_max_;
  HttpRequest request_;
  std::string target_;
  std::size_t header_bytes_ = 0;
  std::size_t body_bytes_ = 0;
  const char* value_end_ = nullptr;  // where the next part of a value must begin; null: anywhere
  const char* bytes_end_ = nullptr;  // of the previous input
  bool has_begun_ = false;
  bool has_header_ = false;
  bool is_in_name_ = false;
  bool is_too_large_ = false;
  bool is_body_discarded_ = false;
  bool is_http_1_0_ = false;
  bool is_kept_alive_ = false;
};

}  // namespace sluice::net
