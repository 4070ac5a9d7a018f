// SPDX-License-Identifier: Apache-2.0
#include "server/descriptor_limit.h"

#include <sys/resource.h>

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
  // Plus half as many idle connections, for reuse (ADR 0009).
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
