// SPDX-License-Identifier: Apache-2.0
#pragma once

// Serialises Protocol Buffers for gRPC. Threading: pure function, any thread.

#include <google/protobuf/message_lite.h>

#include <cstddef>
#include <cstdint>
#include <tuple>

#include "net/grpc_framing.h"
#include "net/payload.h"

namespace sluice::net {

/// Serialises the message directly behind its prefix.
[[nodiscard]] inline Payload ToGrpcPayload(const google::protobuf::MessageLite& message) {
  const std::size_t size = message.ByteSizeLong();
  Payload payload = Payload::OfSize(kGrpcPrefixBytes + size);
  WriteGrpcPrefix(size, payload.bytes.get());
  char* const body = payload.bytes.get() + kGrpcPrefixBytes;
  std::ignore = message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(body));
  return payload;
}

}  // namespace sluice::net
