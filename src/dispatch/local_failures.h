// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tracks the failures that are this server's own: nothing was sent, and the receiver cannot have
// caused it. Such attempts do not count during the first hour of their cause, which gives an
// operator time to repair it. The hour begins again once a request has got past the cause.
//
// Threading: any thread.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "sluice/env/monotonic_clock.h"
#include "sluice/time.h"

namespace sluice::dispatch {

enum class LocalCause : std::uint8_t {
  kSigningSecret,    // it is missing
  kToken,            // it cannot be issued
  kRequestLimit,     // too many requests are open
  kFileDescriptors,  // none is left
  kCertificates,     // those that we trust or present cannot be loaded
  kHttpProxy,        // the proxy for http:// URLs cannot be reached
  kHttpsProxy,       // the proxy for https:// URLs cannot be reached, or rejects our password
};
/// For metrics and the log, in the order of LocalCause.
inline constexpr std::array<const char*, 7> kLocalCauseNames = {
    "signing_secret", "token",      "request_limit", "file_descriptors",
    "certificates",   "http_proxy", "https_proxy"};
using LocalFailureCounts = std::array<std::uint64_t, kLocalCauseNames.size()>;

class LocalFailures {
 public:
  /// Gets the name of the cause and the message of each failure. It must not block.
  using Observer = std::function<void(std::string_view cause, const std::string& message)>;

  LocalFailures() = default;
  /// If `is_strict`, attempts count as they do in Google's service, which has no signing secrets.
  LocalFailures(bool is_strict, Observer observer)
      : is_strict_(is_strict), observer_(std::move(observer)) {}

  /// Notes that `cause` is present, and returns for how long it has been.
  Duration Persists(LocalCause cause, env::MonotonicTime now);
  /// A request has got past `cause`. This is cheap enough for every request.
  void Cleared(LocalCause cause) {
    std::atomic<env::MonotonicTime>& since = StateOf(cause).since;
    if (since.load() != kAbsent) since = kAbsent;
  }

  /// Reports a failure whose cause has been present for `age`. Returns the delay after which the
  /// attempt is repeated without being counted, or zero if it counts.
  Duration Report(LocalCause cause, Duration age, const std::string& message);

  [[nodiscard]] LocalFailureCounts counts() const;

 private:
  static constexpr env::MonotonicTime kAbsent = env::MonotonicTime::max();

  struct State {
    std::atomic<env::MonotonicTime> since = kAbsent;
    std::atomic<std::uint64_t> count = 0;
  };
  State& StateOf(LocalCause cause) { return states_[static_cast<std::size_t>(cause)]; }

  const bool is_strict_ = false;
  const Observer observer_ = nullptr;
  std::array<State, kLocalCauseNames.size()> states_;
};

}  // namespace sluice::dispatch
