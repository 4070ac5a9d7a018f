// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads one HTTP/1 response: its status, its headers and its body. Interim responses (1xx) are
// skipped. Deliveries, proxy tunnels and HttpClient all read their responses with this class.
//
// The reader notes a malformed line and goes on, because real receivers send such lines before a
// Retry-After or a body. llhttp would stop there (docs/adr/0009). This leniency cannot let one
// response hide in another, because only a response without any problem keeps its connection.
//
// Threading: a reader is used by one thread.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/http.h"

namespace sluice::net {

class HttpResponseReader {
 public:
  struct Limits {
    /// The limit on all heads and trailers together, including those of interim responses.
    std::size_t header_bytes_max = std::size_t{16} * 1024;
    std::size_t body_bytes_max = std::size_t{1} * 1024 * 1024;
    /// How much of the body is kept if the status is below 300, and if it is 300 or more.
    std::size_t kept_success_bytes_max = std::string::npos;
    std::size_t kept_failure_bytes_max = std::string::npos;
  };
  /// What the reader must know about the request.
  struct Request {
    /// Whether the response ends with its head, as it does for HEAD and CONNECT.
    bool expects_no_body = false;
    /// Whether a proxy forwards the request, so that the header Proxy-Connection applies.
    bool is_forwarded = false;
    /// Whether the whole body of a success is kept, whatever Limits::kept_success_bytes_max says.
    bool keeps_success = false;
  };
  /// Every problem except kMalformed ends the reading.
  enum class Problem : std::uint8_t {
    kNone,
    kNotHttp,    // there is no status line
    kMalformed,  // the response breaks RFC 9112, or its headers leave its end in doubt
    kHeadTooLong,
    kBodyTooLong,
    kCutOff,  // the connection has ended before the response
  };

  explicit HttpResponseReader(const Limits& limits) : limits_(limits) {}

  /// Prepares the reader for another response.
  void Reset(Request request);
  /// Reads `bytes` up to the end of the response, and returns how many that were. Any further bytes
  /// rule out the reuse of the connection.
  std::size_t Read(std::string_view bytes);
  /// Tells the reader that the peer has closed the connection without an error.
  void ReadEnd();

  /// Returns whether the reader wants no more input.
  [[nodiscard]] bool is_done() const { return state_.part == Part::kNothing; }
  /// Returns whether the response has been read to its end, even if it was malformed.
  [[nodiscard]] bool is_complete() const { return state_.is_complete; }
  [[nodiscard]] Problem problem() const { return state_.problem; }
  /// Returns whether the connection can carry another request.
  [[nodiscard]] bool keeps_connection() const {
    return state_.is_complete && state_.is_persistent && state_.problem == Problem::kNone;
  }

  /// Returns whether any status has arrived, if only that of an interim response.
  [[nodiscard]] bool has_begun() const { return state_.status != 0; }
  /// Returns the final status as soon as its digits have arrived, and zero until then.
  [[nodiscard]] int status() const { return state_.status >= kFinalStatusMin ? state_.status : 0; }
  /// Returns the last complete status line without the protocol, such as `404 Not Found`.
  [[nodiscard]] const std::string& status_text() const { return status_text_; }
  /// Returns the value of the first complete header with this name. It is valid until more is read.
  [[nodiscard]] std::optional<std::string_view> Header(std::string_view name) const;
  [[nodiscard]] std::vector<HttpHeader> Headers() const;
  /// Returns the start of the body, as far as the limits keep it.
  [[nodiscard]] const std::string& body() const { return body_; }
  [[nodiscard]] bool is_body_whole() const {
    return state_.is_complete && state_.body_bytes == body_.size();
  }
  [[nodiscard]] std::string TakeBody() { return std::exchange(body_, {}); }
  [[nodiscard]] std::size_t held_bytes() const {
    return line_.capacity() + fields_.capacity() + body_.capacity();
  }

 private:
  static constexpr int kFinalStatusMin = 200;

  /// What the reader expects next.
  enum class Part : std::uint8_t {
    kStatus,  // the status line, up to the end of its digits
    kReason,  // the rest of that line
    kHeader,
    kBody,  // `bytes_left` more bytes
    kBodyUntilEnd,
    kChunkSize,
    kChunk,  // `bytes_left` more bytes
    kChunkEnd,
    kTrailer,
    kNothing,
  };
  struct State {
    Part part = Part::kStatus;
    Problem problem = Problem::kNone;
    int status = 0;
    bool is_http_1_1 = false;
    bool is_persistent = false;
    bool is_complete = false;
    std::size_t head_bytes = 0;
    std::size_t body_bytes = 0;
    std::uint64_t bytes_left = 0;
  };

  // Each of these two consumes the start of `bytes`, and returns how much that was.
  std::size_t ReadLine(std::string_view bytes);
  std::size_t ReadBody(std::string_view bytes);
  /// Looks for the status in the start of a status line.
  void FindStatus(std::string_view start);
  void OnLine(std::string_view line);
  void OnStatusLine(std::string_view line);
  void OnHeader(std::string_view line);
  void OnHeadEnd();
  void OnChunkSize(std::string_view line);
  void NoteMalformed() { state_.problem = Problem::kMalformed; }
  void Complete();
  void Abandon(Problem problem);

  const Limits limits_;
  Request request_;
  State state_;
  std::string line_;  // as much of the current line as has arrived
  std::string status_text_;
  std::string fields_;  // the complete header lines, each followed by a line feed
  std::string body_;
};

}  // namespace sluice::net
