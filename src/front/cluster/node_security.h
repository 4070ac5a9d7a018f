// SPDX-License-Identifier: Apache-2.0
#pragma once

// How a node protects its connections to other nodes. Plain values.

#include "net/client/grpc_channel_options.h"

namespace sluice::front::cluster {

struct NodeSecurity {
  net::MakeSecureStream tls = {};  // none: plain text
  /// Whether a node without TLS is reached in plain text. On loopback it always is.
  bool allows_plain_text = false;

  [[nodiscard]] net::GrpcChannelOptions AppliedTo(net::GrpcChannelOptions options) const {
    const std::string& target = options.target;
    const bool is_loopback = target.starts_with("127.0.0.1:") || target.starts_with("[::1]:") ||
                             target.starts_with("localhost:");
    options.secure = tls;
    options.may_fall_back_to_plain_text = allows_plain_text || is_loopback;
    return options;
  }
};

}  // namespace sluice::front::cluster
