// SPDX-License-Identifier: Apache-2.0
#include "server/descriptor_limit.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>

#include "listener/listener.h"

namespace sluice::server {
namespace {

/// Files of the log and the store, event and listening descriptors, standard streams.
constexpr std::uint64_t kOwnFiles = 1024;
constexpr int kConnectionsMax = listener::ListenerOptions{}.connections_max;

/// Descriptors for attempts and pushes.
std::uint64_t OutboundDescriptors(const config::ServerOptions& options) {
  const std::uint64_t requests = static_cast<std::uint64_t>(options.limits.in_flight_max) +
                                 core::kForcedAttemptsMax + options.message_limits.pushes_max;
  // Plus half as many idle connections, for reuse. They are closed when descriptors run short.
  return requests + requests / 2;
}

}  // namespace

std::uint64_t RaiseDescriptorLimit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  const rlim_t before = limit.rlim_cur;
  // The usual soft limit of 1024 is for programs that call select().
  limit.rlim_cur = limit.rlim_max;
  if (limit.rlim_cur != before && ::setrlimit(RLIMIT_NOFILE, &limit) != 0) return before;
  return limit.rlim_cur;
}

void GrowDescriptorTable(std::uint64_t limit) {
  constexpr std::uint64_t kEntriesMax = 16'384;  // 128 KiB of kernel memory
  const int highest = static_cast<int>(std::min(limit, kEntriesMax)) - 1;
  if (const int fd = ::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, highest); fd >= 0) ::close(fd);
}

std::uint64_t DescriptorsNeeded(const config::ServerOptions& options) {
  return kConnectionsMax + OutboundDescriptors(options) + kOwnFiles;
}

int ConnectionsMax(std::uint64_t limit, const config::ServerOptions& options) {
  if (limit == 0) return kConnectionsMax;
  const std::uint64_t left = limit - std::min(kOwnFiles, limit / 2);
  const std::uint64_t outbound = std::min(OutboundDescriptors(options), left / 2);
  return static_cast<int>(std::clamp<std::uint64_t>(left - outbound, 1, kConnectionsMax));
}

}  // namespace sluice::server
