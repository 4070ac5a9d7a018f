// SPDX-License-Identifier: Apache-2.0
//
// A library for LD_PRELOAD that lets a benchmark skip time, also for the flushes of the store,
// which virtual time does not reach.
//
// The folder $SLUICE_FAST_FORWARD has two named pipes. A byte that is written to `skip` is a number
// of seconds. It moves the time of day, and the monotonic clock of the thread that flushes. When
// that thread has done what became due, it writes a byte to `done`.

#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>

namespace {

std::atomic<time_t> skipped_seconds = 0;
thread_local time_t skipped_on_this_thread = 0;

int OpenPipe(const char* name) {
  const char* const folder = ::secure_getenv("SLUICE_FAST_FORWARD");
  if (folder == nullptr) std::abort();
  return ::open((std::string(folder) + "/" + name).c_str(), O_RDWR | O_CLOEXEC);
}

bool IsFlushThread() {
  std::array<char, 16> name{};
  return ::prctl(PR_GET_NAME, name.data()) == 0 && std::string_view(name.data()) == "store-flush";
}

void WaitForSkip(const timespec& deadline) {
  static const int kSkip = OpenPipe("skip");
  static const int kDone = OpenPipe("done");
  static unsigned char seconds = 0;
  if (std::exchange(seconds, 0) != 0 && ::write(kDone, "", 1) != 1) std::abort();
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  const auto ms =
      (deadline.tv_sec - now.tv_sec) * 1000 + (deadline.tv_nsec - now.tv_nsec) / 1'000'000;
  pollfd skip{.fd = kSkip, .events = POLLIN, .revents = 0};
  if (::poll(&skip, 1, std::max(static_cast<int>(ms) + 1, 0)) != 1) return;
  if (::read(kSkip, &seconds, 1) != 1) std::abort();
  skipped_on_this_thread = skipped_seconds += seconds;
}

}  // namespace

extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock, now));
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) now->tv_sec += skipped_seconds;
  if (clock == CLOCK_MONOTONIC) now->tv_sec += skipped_on_this_thread;
  return result;
}

extern "C" int pthread_cond_timedwait(pthread_cond_t* variable, pthread_mutex_t* mutex,
                                      const timespec* deadline) {
  static const auto kReal = reinterpret_cast<decltype(&pthread_cond_timedwait)>(
      ::dlsym(RTLD_NEXT, "pthread_cond_timedwait"));
  if (!IsFlushThread()) return kReal(variable, mutex, deadline);
  ::pthread_mutex_unlock(mutex);
  WaitForSkip(*deadline);
  ::pthread_mutex_lock(mutex);
  return ETIMEDOUT;
}
