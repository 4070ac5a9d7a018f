// SPDX-License-Identifier: Apache-2.0
#pragma once

// Where a call comes from. Plain values; any thread.

#include <string>

#include "net/http.h"

namespace sluice::front {

inline constexpr std::string_view kForwardedForHeader = "x-forwarded-for";

struct ClientAddress {
  /// For a call that a standby or a shard has forwarded, this is the peer of that node.
  std::string peer;
  /// What the request claims. It can only be trusted if `peer` is a proxy that sets the header.
  std::string forwarded_for;

  static ClientAddress Of(const net::HttpRequest& request) {
    const std::string* const header = request.FindHeader(kForwardedForHeader);
    return {request.peer, header == nullptr ? "" : *header};
  }
};

}  // namespace sluice::front
