// SPDX-License-Identifier: Apache-2.0
#pragma once

// The encoding of a gRPC status and deadline in header fields, for clients and servers.
//
// Threading: pure functions, any thread.

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "sluice/time.h"

namespace sluice::net {

/// The result of a call. The codes have the same numbers as in gRPC.
struct GrpcStatus {
  absl::StatusCode code = absl::StatusCode::kOk;
  std::string message = {};
  std::string details = {};  ///< A serialised google.rpc.Status, or empty.
  /// On a client, with UNAVAILABLE: the server has provably not begun the call.
  bool is_unsent = false;
};

/// The value of grpc-message: percent-encodes '%' and everything but printable ASCII.
[[nodiscard]] std::string EncodeGrpcMessage(std::string_view text);

/// The value of a "-bin" field: base64 without padding, which all clients accept.
[[nodiscard]] std::string EncodeBinaryField(std::string_view bytes);

/// Parses grpc-timeout: at most eight digits and a unit. Returns nullopt if it is invalid.
[[nodiscard]] std::optional<Duration> ParseGrpcTimeout(std::string_view text);

}  // namespace sluice::net
