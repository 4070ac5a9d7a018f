// SPDX-License-Identifier: Apache-2.0
#include "sink_bridge/open_request.h"

#include "base/codec.h"
#include "sink_bridge/frame.h"

namespace sluice::sink_bridge {

StatusOr<OpenRequest> ParseOpenRequest(std::string_view payload) {
  ByteReader in(payload);
  const std::uint64_t version = in.Varint();
  if (in.ok() && version != kVersion) {
    return InvalidArgument("the host speaks version {} of the protocol, this program version {}",
                           version, kVersion);
  }
  const std::uint64_t role = in.Varint();
  if (in.ok() && (role < 1 || role > 3)) return InvalidArgument("unknown role {}", role);
  OpenRequest request{.role = static_cast<Role>(role), .options = {}};
  for (std::uint64_t count = in.Varint(); in.ok() && count > 0; --count) {
    const std::string_view key = in.Bytes();
    const std::string_view value = in.Bytes();
    request.options.emplace_back(key, value);
  }
  if (!in.done()) return InvalidArgument("the first frame is not a valid open request");
  return request;
}

}  // namespace sluice::sink_bridge
