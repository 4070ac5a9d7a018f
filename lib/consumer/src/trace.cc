// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/trace_parent.h"
#include "sluice/consumer/middlewares.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"

namespace sluice::consumer {
namespace {

class Tracer final : public Middleware {
 public:
  explicit Tracer(std::function<void(const Span&)> export_span) : export_(std::move(export_span)) {}

  Decision Before(Message& message) override {
    auto& attributes = *message.raw().mutable_attributes();
    std::optional<TraceParent> parent;
    for (const std::string_view header : {kTraceHeader, kTraceParentAttribute}) {
      if (!parent) parent = ParseTraceParent(message.Header(header).value_or(""));
    }
    // The state belongs to the trace that it came with.
    if (!parent) attributes.erase(std::string(kTraceStateHeader));
    Span span{.trace_id = parent ? std::string(parent->trace_id) : NewId() + NewId(),
              .span_id = NewId(),
              .parent_id = std::string(parent ? parent->span_id : ""),
              .is_sampled = !parent || parent->is_sampled,
              .begin = env::SystemClock().Now()};
    attributes[std::string(kTraceHeader)] =
        fmt::format("00-{}-{}-{}", span.trace_id, span.span_id, span.is_sampled ? "01" : "00");
    const env::MutexLock lock(mutex_);
    const std::string id = span.span_id;
    open_.emplace(id, std::move(span));
    return {};
  }

  void After(const Message& message, Duration elapsed, Outcome& outcome) override {
    const auto own = ParseTraceParent(message.Header(kTraceHeader).value_or(""));
    if (!own) return;  // other middleware has replaced it
    Span span;
    {
      const env::MutexLock lock(mutex_);
      const auto found = open_.find(std::string(own->span_id));
      if (found == open_.end()) return;
      span = std::move(found->second);
      open_.erase(found);
    }
    span.subscription = message.subscription();
    span.message_id = message.id();
    span.duration = elapsed;
    span.outcome = outcome.kind;
    span.reason = outcome.reason;
    export_(span);
  }

 private:
  std::string NewId() {
    const env::MutexLock lock(mutex_);
    return fmt::format("{:016x}", std::max<std::uint64_t>(random_.Bits(), 1));
  }

  const std::function<void(const Span&)> export_;
  env::Mutex mutex_;
  env::SystemRandom random_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_map<std::string, Span> open_ ABSL_GUARDED_BY(mutex_);  // by span_id
};

}  // namespace

std::shared_ptr<Middleware> Trace(std::function<void(const Span&)> export_span) {
  return std::make_shared<Tracer>(std::move(export_span));
}

}  // namespace sluice::consumer
