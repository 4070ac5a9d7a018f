// SPDX-License-Identifier: Apache-2.0
#pragma once

// Resolves and caches the names of targets and proxies. All requests for a name share one lookup,
// and a name that is in use is refreshed in the background, so only its first requests wait.
//
// libcurl would start a lookup for each connection, and its newer versions run all lookups on 20
// threads, which one slow name can occupy. net::NameLookup would bypass the system's name service
// modules. Each lookup therefore calls getaddrinfo on a thread of its own. The thread is detached,
// because the call cannot be cancelled and must not delay a shutdown.
//
// Threading: one thread. Failure: a failed lookup has no addresses, and is not cached.

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dispatch/lru_cache.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::dispatch {

/// getaddrinfo does not report the TTL of a record, so all addresses are used for this long.
inline constexpr auto kAddressLifetime = std::chrono::seconds(60);

struct HostLookup {
  /// The other members may be read only when this is true.
  std::atomic<bool> is_done = false;
  std::vector<std::string> addresses;  // numeric, in order of preference
  std::string error;                   // why there are no addresses
  env::MonotonicTime done_at;
};

class NameResolver {
 public:
  /// `on_done` is called on another thread when a lookup ends, but not after the destructor.
  NameResolver(std::size_t names_max, std::function<void()> on_done);
  ~NameResolver();
  NameResolver(const NameResolver&) = delete;
  NameResolver& operator=(const NameResolver&) = delete;

  /// Returns the cached addresses of `name`, or else a lookup that may still be running.
  [[nodiscard]] std::shared_ptr<const HostLookup> Resolve(const std::string& name,
                                                          env::MonotonicTime now);

  /// The address of `name` at which the next connection should begin, because those before it have
  /// failed. Empty if none has. It outlasts new lookups of the name.
  [[nodiscard]] std::string_view FirstAddress(const std::string& name);
  void SetFirstAddress(const std::string& name, std::string address);

 private:
  struct Listener;
  struct Entry {
    std::shared_ptr<const HostLookup> resolved;
    std::shared_ptr<const HostLookup> running;
    env::MonotonicTime refresh_at;
    std::string first_address;
  };

  [[nodiscard]] std::shared_ptr<const HostLookup> StartLookup(const std::string& name) const;

  const std::shared_ptr<Listener> listener_;  // shared with threads that may outlive this object
  LruCache<Entry> entries_;
};

}  // namespace sluice::dispatch
