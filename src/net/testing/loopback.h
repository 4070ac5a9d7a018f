// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sockets on loopback addresses and ports that the system chooses, for tests.
//
// Threading: any thread.
// Failure: ends the process; where these fail nothing can be tested.

#include "net/unique_fd.h"

namespace sluice::net::testing {

struct Listening {
  UniqueFd socket;  // does not block
  int port = 0;
};
[[nodiscard]] Listening ListenOnLoopback();
/// A port that refuses connections, and that nobody else gets while the socket is there.
[[nodiscard]] Listening BindToLoopback();

/// A connected socket that blocks.
[[nodiscard]] UniqueFd ConnectToLoopback(int port);

}  // namespace sluice::net::testing
