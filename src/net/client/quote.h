// SPDX-License-Identifier: Apache-2.0
#pragma once

// Escapes and truncates text from a peer to one printable line, for error messages.
//
// Threading: pure function, any thread.

#include <cstddef>
#include <string>
#include <string_view>

#include "net/grpc_wire.h"

namespace sluice::net {

[[nodiscard]] inline std::string Quote(std::string_view text) {
  constexpr std::size_t kBytesMax = 200;
  return EncodeGrpcMessage(text.substr(0, kBytesMax));
}

}  // namespace sluice::net
