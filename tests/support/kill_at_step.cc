// SPDX-License-Identifier: Apache-2.0
//
// A library for LD_PRELOAD that kills its process just before step number KILL_AT_STEP. A step is a
// call of fsync or rename, or the sending of another 20 kB. It prints the name of each step.
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>

namespace {

void BeginStep(const char* name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
  static std::atomic<long> steps_left = std::strtol(std::getenv("KILL_AT_STEP"), nullptr, 10);
  dprintf(STDOUT_FILENO, "%s\n", name);
  if (--steps_left == 0) kill(getpid(), SIGKILL);
}

}  // namespace

// NOLINTBEGIN: the C library fixes these declarations.
extern "C" int fsync(int file) {
  BeginStep("fsync");
  return static_cast<int>(syscall(SYS_fsync, file));
}

extern "C" int rename(const char* from, const char* to) noexcept {
  BeginStep("rename");
  return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

extern "C" ssize_t sendmsg(int socket, const msghdr* message, int flags) {
  static std::atomic<ssize_t> total = 0;
  const ssize_t sent = syscall(SYS_sendmsg, socket, message, flags);
  if (sent > 0 && (total += sent) >= 20'000) {
    total = 0;
    BeginStep("send");
  }
  return sent;
}
// NOLINTEND
