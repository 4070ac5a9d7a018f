// SPDX-License-Identifier: Apache-2.0
#pragma once

// How a trusted proxy receives long error details, such as the ids of a thousand failed
// acknowledgements. nghttp2 closes the connection at a header field above 64 KiB, so they precede
// the status as a message with a marker. No Protocol Buffers message begins with a zero byte.
//
// Constant data; any thread.

#include <cstddef>
#include <string_view>

namespace sluice::net {

inline constexpr std::size_t kProxiedDetailsBytesMax = std::size_t{32} * 1024;
inline constexpr std::string_view kLongDetailsMarker("\0", 1);

}  // namespace sluice::net
