// SPDX-License-Identifier: Apache-2.0
#pragma once

// Names threads for `top -H`, debuggers and profilers (src/server/README.md lists the names).
//
// Threading: names the calling thread.

#include <pthread.h>
#include <sys/resource.h>

namespace sluice::env {

/// Requires: at most 15 characters, the limit of the system.
inline void NameThisThread(const char* name) { ::pthread_setname_np(::pthread_self(), name); }

/// Gives the calling thread about a tenth of the share of the others while the CPUs are busy. On
/// Linux, a thread has a priority of its own.
inline void LowerThreadPriority() {
  constexpr int kSteps = 10;
  ::setpriority(PRIO_PROCESS, 0, ::getpriority(PRIO_PROCESS, 0) + kSteps);
}

}  // namespace sluice::env
