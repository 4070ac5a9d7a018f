// SPDX-License-Identifier: Apache-2.0
#pragma once

// Middleware that many consumers need. Add it to HandlerSettings or ConsumerOptions.
//
// For `timers`, pass Broker::timers(), which must outlive the middleware.
//
// Threading: one object may serve several handlers, from several threads.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "sluice/consumer/middleware.h"
#include "sluice/consumer/timers.h"
#include "sluice/time.h"

namespace sluice::consumer {

struct LogOptions {
  /// Whether to log acknowledged messages too.
  bool has_all = false;
  /// Receives one line for each message. Unset: it goes to standard error.
  std::function<void(std::string_view)> write = {};
};
[[nodiscard]] std::shared_ptr<Middleware> LogOutcomes(LogOptions options = {});

/// Limits the rate of handler calls. After an idle period, up to `burst` calls start without delay.
/// Requires: both are greater than zero.
[[nodiscard]] std::shared_ptr<Middleware> Throttle(double calls_per_second, std::size_t burst,
                                                   Timers& timers);

struct DeduplicateOptions {
  /// Messages with the same value of this header are duplicates. Empty: those with the same id.
  std::string header = {};
  /// Limits on the remembered messages. The oldest are evicted first.
  std::size_t count_max = 100'000;
  Duration time_max = absl::Minutes(10);
  /// The redelivery delay for a duplicate of a message that is being handled.
  Duration busy_delay = absl::Seconds(30);
};
/// Acknowledges a message without calling its handler if this process has already acknowledged a
/// duplicate of it. Other outcomes are not remembered.
[[nodiscard]] std::shared_ptr<Middleware> Deduplicate(DeduplicateOptions options, Timers& timers);

/// The handling of one message. Identifiers are hexadecimal, as in W3C Trace Context.
struct Span {
  std::string trace_id;
  std::string span_id;
  std::string parent_id;  // empty: the message had no trace
  bool is_sampled = false;
  std::string subscription;
  std::string message_id;
  Time begin;
  Duration duration;
  Outcome::Kind outcome = Outcome::Kind::kAck;
  std::string reason;  // of the outcome
};
inline constexpr std::string_view kTraceHeader = "traceparent";
inline constexpr std::string_view kTraceStateHeader = "tracestate";
/// Makes a span for each message, as a child of the one in its header `traceparent`. The new span
/// replaces it there: a handler that publishes with the same header continues the trace.
/// `export_span` receives each span at its end, and must not block.
[[nodiscard]] std::shared_ptr<Middleware> Trace(std::function<void(const Span&)> export_span);

}  // namespace sluice::consumer
