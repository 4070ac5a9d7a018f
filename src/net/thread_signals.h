// SPDX-License-Identifier: Apache-2.0
#pragma once

// Server threads leave signals to the main thread. In particular, SIGPIPE from a closed TLS
// connection must not end the process.

#include <pthread.h>
#include <signal.h>

namespace sluice::net {

inline void BlockSignalsInThisThread() {
  sigset_t all;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
}

}  // namespace sluice::net
