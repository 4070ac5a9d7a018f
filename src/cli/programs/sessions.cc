// SPDX-License-Identifier: Apache-2.0
#include "cli/programs/sessions.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <iterator>
#include <set>
#include <string_view>
#include <system_error>
#include <thread>

#include "net/unique_fd.h"
#include "sluice/env/mutex.h"

namespace sluice::cli {
namespace {

struct LastSearch {
  env::Mutex mutex;                       // held during a search, and to read `found`
  std::atomic<std::uint64_t> number = 0;  // grows before a search begins
  std::vector<SessionMember> found;
};

/// Linux reserves an id while a process, a group or a session has it, and F_SETOWN accepts exactly
/// the reserved ids. Owning a descriptor without O_ASYNC has no effect.
bool IsRefusedAsOwner(int descriptor, pid_t id) {
  return ::fcntl(descriptor, F_SETOWN, -id) != 0 && errno == ESRCH;
}

/// Returns a descriptor for IsRefusedAsOwner, or none if its answers would be wrong. An emulation
/// of Linux may accept only the ids of groups. The id of a new thread reveals that.
net::UniqueFd OpenIdProbe() {
  net::UniqueFd probe(::eventfd(0, EFD_CLOEXEC));
  try {
    std::jthread([&probe] {
      if (IsRefusedAsOwner(probe.get(), static_cast<pid_t>(::syscall(SYS_gettid))))
        probe = net::UniqueFd();
    }).join();
  } catch (const std::system_error&) {
    return {};  // out of threads
  }
  return probe;
}

}  // namespace

void ForEachSessionMember(absl::FunctionRef<bool(pid_t session)> selects,
                          absl::FunctionRef<void(SessionMember)> visit) {
  // opendir would allocate memory.
  const net::UniqueFd folder(::open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  std::array<char, 8192> entries{};
  for (ssize_t size = 0;
       (size = ::syscall(SYS_getdents64, folder.get(), entries.data(), entries.size())) > 0;) {
    decltype(dirent64::d_reclen) length = 0;
    for (const char* entry = entries.data(); entry < entries.data() + size; entry += length) {
      std::memcpy(&length, entry + offsetof(dirent64, d_reclen), sizeof length);
      const std::string_view name = entry + offsetof(dirent64, d_name);
      pid_t process = 0;
      if (std::from_chars(name.begin(), name.end(), process).ec != std::errc()) continue;
      const pid_t session = ::getsid(process);
      if (session <= 0 || !selects(session)) continue;
      const pid_t group = ::getpgid(process);
      // The group is foreign if the process has just left the session, or its id was reused.
      if (group > 0 && ::getsid(process) == session) visit({process, group, session});
    }
  }
}

std::vector<SessionMember> MembersOfSession(pid_t session) {
  static LastSearch& last = *new LastSearch;  // workers may still run during the exit
  const std::uint64_t too_old = last.number;
  const env::MutexLock lock(last.mutex);
  if (last.number == too_old) {
    ++last.number;
    last.found.clear();
    ForEachSessionMember([](pid_t /*session*/) { return true; },
                         [](SessionMember member) { last.found.push_back(member); });
  }
  std::vector<SessionMember> members;
  std::ranges::copy_if(last.found, std::back_inserter(members),
                       [session](const SessionMember& each) { return each.session == session; });
  return members;
}

void SignalOtherGroups(pid_t session, int signal) {
  std::set<pid_t> signalled = {session};
  for (const SessionMember& member : MembersOfSession(session)) {
    if (signalled.insert(member.group).second) ::kill(-member.group, signal);
  }
}

bool IsProcessIdFree(pid_t id) {
  static const net::UniqueFd probe = OpenIdProbe();
  return IsRefusedAsOwner(probe.get(), id);
}

}  // namespace sluice::cli
