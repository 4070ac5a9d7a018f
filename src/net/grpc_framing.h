// SPDX-License-Identifier: Apache-2.0
#pragma once

// Splits the body of a gRPC stream into messages: a compression flag, a four-byte length, and the
// payload. A message that arrives in one piece, as most do, is not copied.
//
// Threading: one thread.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "net/payload.h"

namespace sluice::net {

inline constexpr std::size_t kGrpcPrefixBytes = 5;

/// Writes the prefix of an uncompressed message.
void WriteGrpcPrefix(std::size_t message_bytes, char* out);
/// Concatenates the parts of a serialised message behind its prefix.
[[nodiscard]] Payload ToGrpcPayload(std::span<const std::string_view> parts);
[[nodiscard]] inline Payload ToGrpcPayload(std::string_view message) {
  return ToGrpcPayload({&message, 1});
}

class GrpcMessageReader {
 public:
  enum class Result {
    kMessage,   ///< message() is valid until the next call.
    kNeedMore,  ///< The input is consumed.
    kTooLarge,  ///< The next message, of message_bytes() bytes, is larger than allowed.
    kInvalid,   ///< The next message's first byte is neither 0 nor 1.
  };

  explicit GrpcMessageReader(std::size_t message_bytes_max)
      : message_bytes_max_(message_bytes_max) {}

  /// Consumes bytes from the front of `input`. Must not be called after an error.
  Result Next(std::string_view* input);

  /// Frees the buffer. Next must not be called afterwards.
  void Release() { std::string().swap(held_); }

  [[nodiscard]] std::string_view message() const { return message_; }
  [[nodiscard]] bool is_compressed() const { return is_compressed_; }
  /// The length in the last prefix.
  [[nodiscard]] std::size_t message_bytes() const { return message_bytes_; }
  /// The buffered bytes of an incomplete message.
  [[nodiscard]] std::size_t held_bytes() const { return is_delivered_ ? 0 : held_.size(); }

 private:
  Result ReadPrefix(const char* prefix);

  const std::size_t message_bytes_max_;
  std::string held_;  // an incomplete message with its prefix, or the last delivered one
  bool is_delivered_ = false;
  bool is_compressed_ = false;
  std::size_t message_bytes_ = 0;
  std::string_view message_;
};

}  // namespace sluice::net
