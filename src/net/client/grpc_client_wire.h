// SPDX-License-Identifier: Apache-2.0
#pragma once

// The client's counterpart of grpc_wire.h: decodes the status of a call and encodes its deadline.
//
// Threading: pure functions, any thread.

#include <cstdint>
#include <string>
#include <string_view>

#include "net/grpc_wire.h"
#include "net/header_block.h"
#include "sluice/time.h"

namespace sluice::net {

/// The reverse of EncodeGrpcMessage. Invalid escapes stay as they are, as gRPC demands.
[[nodiscard]] std::string DecodeGrpcMessage(std::string_view text);

/// The value of grpc-timeout; empty if it is too long to encode. Rounded up by less than one
/// percent, so that equal timeouts have equal values, which HPACK compresses to one byte.
[[nodiscard]] std::string FormatGrpcTimeout(Duration timeout);

/// Decodes grpc-status and its related fields. Requires: there is a grpc-status.
[[nodiscard]] GrpcStatus StatusOfFields(const HeaderBlock& fields);
/// Maps the HTTP status of a response without grpc-status.
[[nodiscard]] GrpcStatus StatusOfHttp(std::string_view http_status);
/// Maps the HTTP/2 error code of a stream reset.
[[nodiscard]] GrpcStatus StatusOfReset(std::uint32_t code);

}  // namespace sluice::net
