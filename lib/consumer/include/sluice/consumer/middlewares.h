// SPDX-License-Identifier: Apache-2.0
#pragma once

// Ready-made middleware for logging, rate limiting, deduplication and tracing. Add it to
// HandlerSettings::middleware or ConsumerOptions::middleware.
//
// If a function takes `timers`, pass Broker::timers(). The timers must outlive the middleware.
//
// Threading: one middleware object may serve several handlers and several threads at once.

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
  /// Whether to log acknowledged messages too. By default, only the other outcomes are logged.
  bool has_all = false;
  /// Receives one line for each logged message. If it is unset, the lines go to standard error.
  std::function<void(std::string_view)> write = {};
};
[[nodiscard]] std::shared_ptr<Middleware> LogOutcomes(LogOptions options = {});

/// Returns middleware that limits the rate of handler calls. After an idle period, up to `burst`
/// calls start without delay. Each message of a batch counts as one call.
/// Requires: `calls_per_second` and `burst` are greater than zero.
[[nodiscard]] std::shared_ptr<Middleware> Throttle(double calls_per_second, std::size_t burst,
                                                   Timers& timers);

struct DeduplicateOptions {
  /// The header that identifies duplicates: messages with the same value are duplicates of each
  /// other. If it is empty, the message id is used instead.
  std::string header = {};
  /// The limits on how many messages are remembered, and for how long. The oldest messages are
  /// forgotten first.
  std::size_t count_max = 100'000;
  Duration time_max = absl::Minutes(10);
  /// The redelivery delay for a duplicate that arrives while the original is still being handled.
  Duration busy_delay = absl::Seconds(30);
};
/// Returns middleware that acknowledges a message without calling the handler if this process has
/// already acknowledged a duplicate from the same subscription. Only acknowledged messages are
/// remembered.
[[nodiscard]] std::shared_ptr<Middleware> Deduplicate(DeduplicateOptions options, Timers& timers);

/// A tracing span that covers the handling of one message. The trace and span ids are hexadecimal,
/// as in W3C Trace Context.
struct Span {
  std::string trace_id;
  std::string span_id;
  std::string parent_id;  // empty if the message was not part of a trace
  bool is_sampled = false;
  std::string subscription;
  std::string message_id;
  Time begin;
  Duration duration;
  Outcome::Kind outcome = Outcome::Kind::kAck;
  std::string reason;  // the outcome's reason
};
inline constexpr std::string_view kTraceHeader = "traceparent";
inline constexpr std::string_view kTraceStateHeader = "tracestate";
/// Returns middleware that creates a span for each message, as a child of the span in the message's
/// `traceparent` header. It then puts the new span into that header, so a handler continues the
/// trace by copying the header to the messages that it publishes. A reply (HandlerSettings::reply)
/// gets the header automatically. `export_span` receives each span when it ends, and must not
/// block.
[[nodiscard]] std::shared_ptr<Middleware> Trace(std::function<void(const Span&)> export_span);

}  // namespace sluice::consumer
