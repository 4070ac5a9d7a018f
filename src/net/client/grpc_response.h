// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decodes the response of a gRPC call: messages, then a status. Messages can be buffered here; the
// status is delivered after the last one.
//
// Threading: one thread.
// Failure: anything that is not a gRPC response becomes an error status.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "net/grpc_framing.h"
#include "net/grpc_wire.h"
#include "net/header_block.h"

namespace sluice::net {

class GrpcResponse {
 public:
  explicit GrpcResponse(std::size_t message_bytes_max)
      : message_bytes_max_(message_bytes_max), reader_(message_bytes_max) {}

  // --- Input from the stream ---
  /// `is_end_stream`: neither messages nor trailers follow.
  void HandleHeader(const HeaderBlock& header, bool is_end_stream);
  void HandleTrailers(const HeaderBlock& trailers);
  /// The stream has ended normally.
  void HandleEnd();
  /// Finishes the call after the buffered messages. Only the first status counts.
  void End(GrpcStatus status);

  // --- Output to the call ---
  /// Reads the next message from the buffer and the front of `bytes`. It is valid until the next
  /// call. Returns false if there is none, and has then consumed all of `bytes`.
  bool Next(std::string_view* bytes, std::string_view* message);
  /// Buffers bytes for a later Next.
  void Buffer(std::string_view bytes) { buffered_.append(bytes); }

  /// Whether the headers have arrived, which means that the server has started the call.
  [[nodiscard]] bool has_begun() const { return has_begun_; }
  /// Whether the status is known. It takes effect once Next has returned false.
  [[nodiscard]] bool has_status() const { return status_.has_value(); }
  /// Requires: has_status().
  [[nodiscard]] GrpcStatus TakeStatus();
  [[nodiscard]] std::size_t held_bytes() const { return buffered_.size() + reader_.held_bytes(); }

 private:
  bool Decompress(std::string_view* message);

  const std::size_t message_bytes_max_;
  GrpcMessageReader reader_;
  std::string buffered_;
  std::size_t buffered_offset_ = 0;  // the bytes before it are consumed
  std::string decompressed_;
  std::optional<GrpcStatus> status_;
  bool is_broken_ = false;  // no more messages can be read
  bool is_gzip_ = false;    // the encoding of compressed messages
  bool has_begun_ = false;
};

}  // namespace sluice::net
