// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds and signals the processes of a POSIX session. Linux has no call for either, so this
// searches /proc, and signals each process group that it finds. A group never spans sessions.
//
// Threading: any thread. Failure: a search misses the processes that /proc does not show.

#include <sys/types.h>

#include <vector>

#include "absl/functional/function_ref.h"

namespace sluice::cli {

/// A search misses a process that is born or changes its group meanwhile, so a caller that needs
/// all processes searches this often.
inline constexpr int kSessionSearches = 3;

struct SessionMember {
  pid_t process = 0;
  pid_t group = 0;
  pid_t session = 0;
};

/// Visits the processes, including zombies, of the sessions that `selects`. Async-signal-safe.
void ForEachSessionMember(absl::FunctionRef<bool(pid_t session)> selects,
                          absl::FunctionRef<void(SessionMember)> visit);

/// The result of a search that began during this call. Concurrent calls share their searches, so
/// that stopping thousands of sessions takes only a few.
[[nodiscard]] std::vector<SessionMember> MembersOfSession(pid_t session);

/// Signals each group of the session once, except the group of its leader.
void SignalOtherGroups(pid_t session, int signal);

/// Returns true only if no process, group or session has this id. It needs no search.
[[nodiscard]] bool IsProcessIdFree(pid_t id);

}  // namespace sluice::cli
