// SPDX-License-Identifier: Apache-2.0
#pragma once

// A consumer's metrics, in Prometheus' text format (lib/consumer/README.md).
//
// Threading: any thread.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/metrics_text.h"
#include "sluice/time.h"

namespace sluice::consumer {

class Histogram {
 public:
  static constexpr std::array<double, 12> kBounds = {0.0001, 0.001, 0.005, 0.01, 0.05, 0.1,
                                                     0.5,    1,     5,     10,   60,   600};
  void Add(Duration duration);
  void AppendTo(std::string* out, std::string_view name, const MetricLabels& labels) const;

 private:
  std::array<std::atomic<std::uint64_t>, kBounds.size() + 1> counts_{};
  std::atomic<std::int64_t> nanoseconds_ = 0;
};

/// For the handler of one subscription.
struct HandlerStats {
  /// How messages were settled.
  enum Settled : std::uint8_t {
    kAcknowledged,
    kReturned,
    kDelayed,
    kDropped,
    kDeadLettered,
    kSettledKinds
  };
  /// Counted even if the message is eventually acknowledged.
  enum Problem : std::uint8_t {
    kException,
    kError,
    kUndecodable,
    kTimeout,
    kReplyFailed,       // the message was returned
    kDeadLetterFailed,  // the message was returned
    kDelayRefused,      // longer than the lease, or too many: the message was returned at once
    kSettlementFailed,  // the service refused the settlement, or its lease had ended
    kLeaseExpired,      // while the handler was running
    kProblems,
  };
  using Counter = std::atomic<std::uint64_t>;

  std::array<Counter, kSettledKinds> settled{};
  std::array<Counter, kProblems> problems{};
  std::atomic<std::int64_t> running = 0;  // calls of the handler
  std::atomic<std::int64_t> waiting = 0;  // messages that wait for a worker
  Histogram duration;                     // of calls of the handler

  void Count(Settled kind) { settled[kind].fetch_add(1, std::memory_order_relaxed); }
  void Count(Problem problem) { problems[problem].fetch_add(1, std::memory_order_relaxed); }
};

/// A handler's stats and the full name of its subscription.
struct NamedStats {
  std::string subscription;
  const HandlerStats* stats = nullptr;
};
[[nodiscard]] std::string MetricsText(const std::vector<NamedStats>& handlers);

}  // namespace sluice::consumer
