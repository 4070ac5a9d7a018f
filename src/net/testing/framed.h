// SPDX-License-Identifier: Apache-2.0
#pragma once

// A message with the prefix that it has in a stream of gRPC.

#include <string>
#include <string_view>

#include "net/grpc_framing.h"

namespace sluice::net::testing {

[[nodiscard]] inline std::string Framed(std::string_view message) {
  return std::string(ToGrpcPayload(message).view());
}

}  // namespace sluice::net::testing
