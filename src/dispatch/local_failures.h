// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tracks local failures, which are this server's own fault: nothing was sent, and the receiver
// cannot have caused the failure. Each failure has a cause (LocalCause), such as a missing secret.
// For the first hour in which a cause is present, the attempts that fail because of it do not count
// against the retry limits, which gives an operator time to repair it. The hour starts over once a
// request shows that the cause is gone.
//
// Threading: any thread may call the methods.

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
  kSigningSecret,    // a signing secret is missing
  kToken,            // a bearer token cannot be issued
  kRequestLimit,     // too many requests are open
  kFileDescriptors,  // no file descriptor is left
  kCertificates,     // the trusted certificates or our client certificate cannot be loaded
  kHttpProxy,        // the proxy for http:// URLs cannot be reached
  kHttpsProxy,       // the proxy for https:// URLs cannot be reached, or rejects our password
};
/// The names of the causes in metrics and in the log, in the order of LocalCause.
inline constexpr std::array<const char*, 7> kLocalCauseNames = {
    "signing_secret", "token",      "request_limit", "file_descriptors",
    "certificates",   "http_proxy", "https_proxy"};
using LocalFailureCounts = std::array<std::uint64_t, kLocalCauseNames.size()>;

class LocalFailures {
 public:
  /// A callback that receives the name of the cause and the message of each failure. It must not
  /// block.
  using Observer = std::function<void(std::string_view cause, const std::string& message)>;

  LocalFailures() = default;
  /// If `is_strict` is true, local failures count as attempts, as they do in Google's service. The
  /// exception is a missing signing secret, because Google has no such feature.
  LocalFailures(bool is_strict, Observer observer)
      : is_strict_(is_strict), observer_(std::move(observer)) {}

  /// Records that `cause` is present, and returns how long it has been present.
  Duration NoteAndGetAge(LocalCause cause, env::MonotonicTime now);
  /// Records that `cause` is gone. Call it when a request is being sent, if `cause` would have
  /// prevented that request. This is cheap enough to call for every request.
  void Cleared(LocalCause cause) {
    std::atomic<env::MonotonicTime>& since = StateOf(cause).since;
    if (since.load() != kAbsent) since = kAbsent;
  }

  /// Reports a failure whose cause has been present for `age`. Returns the delay after which the
  /// attempt is repeated without being counted, or zero if the attempt counts.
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
