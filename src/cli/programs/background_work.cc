// SPDX-License-Identifier: Apache-2.0
#include "cli/programs/background_work.h"

#include <fmt/format.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "cli/programs/sessions.h"
#include "env/sleep.h"
#include "sluice/env/system.h"

namespace sluice::cli {
namespace {

constexpr Duration kSessionPollPauseMax = absl::Milliseconds(20);
// We may lack the permission to kill a process, or it may be waiting for a device.
constexpr Duration kKillWaitMax = absl::Seconds(1);

/// A process whose main thread has ended has the state Z too, although its other threads run.
bool IsZombie(pid_t pid) {
  std::string stat;  // "PID (NAME) STATE ..."
  std::getline(std::ifstream(fmt::format("/proc/{}/stat", pid)), stat);
  const std::vector<std::string> fields =
      absl::StrSplit(stat.substr(stat.rfind(')') + 1), ' ', absl::SkipEmpty());
  constexpr std::size_t kThreads = 17;
  return fields.size() > kThreads && fields[0] == "Z" && fields[kThreads] == "1";
}

}  // namespace

bool BackgroundWork::Await(Duration limit, const std::function<bool()>& gives_up) {
  const env::SteadyClock clock;
  const env::MonotonicTime end = env::After(clock.Now(), limit);
  for (Duration pause = absl::Milliseconds(1); IsRunning();
       pause = std::min(2 * pause, kSessionPollPauseMax)) {
    if (gives_up() || clock.Now() >= end) return false;
    env::SleepFor(pause);
  }
  return true;
}

void BackgroundWork::Signal(int signal) {
  if (HasEnded()) return;
  ::kill(-session_, signal);
  SignalOtherGroups(session_, signal);
}

void BackgroundWork::Kill() {
  // Before each pause, because a process may have moved to a new group during the last search.
  static_cast<void>(Await(kKillWaitMax, [this] {
    Signal(SIGKILL);
    return false;
  }));
}

bool BackgroundWork::HasEnded() {
  if (has_ended_) return true;
  // The leader is gone, so a process with its id shows that the id was free in between.
  has_ended_ = ::getsid(session_) >= 0;
  if (has_ended_) return true;
  // As the first process of a container, we inherit the orphans.
  while (::waitpid(-session_, nullptr, WNOHANG) > 0) {
  }
  has_ended_ = IsProcessIdFree(session_);
  return has_ended_;
}

bool BackgroundWork::IsRunning() {
  for (int search = 0; search < kSessionSearches && !HasEnded(); ++search) {
    if (last_seen_running_ != 0 && ::getsid(last_seen_running_) == session_ &&
        !IsZombie(last_seen_running_)) {
      return true;
    }
    if (HasRunningMember()) return true;
  }
  has_ended_ = true;
  return false;
}

bool BackgroundWork::HasRunningMember() {
  bool shows_own_group = false;
  std::vector<pid_t> zombies;
  for (const SessionMember& member : MembersOfSession(session_)) {
    if (!IsZombie(member.process)) {
      last_seen_running_ = member.process;
      return true;
    }
    zombies.push_back(member.process);
    shows_own_group |= member.group == session_;
    ::waitpid(member.process, nullptr, WNOHANG);  // in case we have inherited it
  }
  // A process that has just exited may have left a child that was born after the search.
  std::ranges::sort(zombies);
  const bool has_new_zombie = !std::ranges::includes(zombies_, zombies);
  zombies_ = std::move(zombies);
  return has_new_zombie || (!shows_own_group && ::kill(-session_, 0) == 0);
}

}  // namespace sluice::cli
