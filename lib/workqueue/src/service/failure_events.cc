// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/failure_events.h"

#include <array>
#include <atomic>
#include <chrono>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "service/timed_threads.h"
#include "sluice/env/system.h"

namespace sluice::workqueue {
namespace {

using nlohmann::json;
using std::chrono::steady_clock;

constexpr std::size_t kThreads = 4;
constexpr int kRepetitionsMax = 3;
constexpr Duration kFirstPause = absl::Milliseconds(100);

std::string_view NameOf(FailureEvent::Action action) {
  constexpr std::array<std::string_view, 5> kNames = {"requeued", "dead-lettered", "dropped",
                                                      "unknown", "unknown"};
  return kNames.at(static_cast<std::size_t>(action));
}

/// A random UUID (RFC 9562, version 4).
std::string NewUuid(env::Random& random) {
  const std::uint64_t high = (random.Bits() & ~0xf000ULL) | 0x4000ULL;
  const std::uint64_t low = (random.Bits() & ~(3ULL << 62)) | (2ULL << 62);
  return fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", high >> 32, (high >> 16) & 0xffff,
                     high & 0xffff, low >> 48, low & 0xffff'ffff'ffff);
}

json DataOf(const FailureEvent& failure, const std::string& time) {
  json data = {{"key", failure.key},
               {"error", failure.error},
               {"attempts", failure.attempts},
               {"action", NameOf(failure.action)},
               {"occurAt", time}};
  if (failure.is_no_retry) data["nonRetriableReason"] = failure.error;
  if (failure.is_infrastructure) data["infrastructure"] = true;
  return data;
}

}  // namespace

class FailureEvents::Sender {
 public:
  Sender(const std::string& source, Post post) : post_(std::move(post)) {
    // The attribute is a URI reference.
    AppendPercentEncoded(source.empty() ? "workqueue" : source, kUnreservedMarks, &source_);
  }
  ~Sender() { end_ = env::After(steady_clock::now(), kDrainLimit); }

  void Report(const FailureEvent& failure) {
    if (pending_.fetch_add(1) >= kPendingMax) return Finish(false);
    Send(BodyOf(failure), 0, env::MonotonicTime::min());
  }
  [[nodiscard]] std::size_t lost() const { return lost_; }

 private:
  std::string BodyOf(const FailureEvent& failure) {
    const std::string time =
        absl::FormatTime(absl::RFC3339_full, clock_.Now(), absl::UTCTimeZone());
    const json event = {{"specversion", "1.0"},
                        {"type", "dev.chainguard.workqueue.error.v1"},
                        {"id", NewId()},
                        {"source", source_},
                        {"subject", failure.key},
                        {"time", time},
                        {"action", NameOf(failure.action)},
                        {"datacontenttype", "application/json"},
                        {"data", DataOf(failure, time)}};
    return event.dump(-1, ' ', false, json::error_handler_t::replace);
  }
  std::string NewId() {
    const std::lock_guard lock(mutex_);
    return NewUuid(random_);
  }

  void Send(std::string body, int repetitions, env::MonotonicTime at) {
    threads_.Run(
        [this, body = std::move(body), repetitions] {
          const env::MonotonicTime begin = steady_clock::now();
          if (begin > end_.load()) return Finish(false);
          if (post_(body).ok()) return Finish(true);
          if (repetitions == kRepetitionsMax) return Finish(false);
          Send(body, repetitions + 1, env::After(begin, kFirstPause * (1 << repetitions)));
        },
        at);
  }
  void Finish(bool is_delivered) {
    --pending_;
    if (!is_delivered) ++lost_;
  }

  const Post post_;
  std::string source_;
  const env::SystemClock clock_;
  std::mutex mutex_;  // guards the random numbers
  env::SystemRandom random_;
  std::atomic<std::size_t> pending_ = 0;
  std::atomic<std::size_t> lost_ = 0;
  std::atomic<env::MonotonicTime> end_ = env::MonotonicTime::max();
  TimedThreads threads_{kThreads};  // uses the others, so it must be destroyed first
};

FailureEvents::FailureEvents(const std::string& source, Post post)
    : sender_(std::make_unique<Sender>(source, std::move(post))) {}
FailureEvents::~FailureEvents() = default;

void FailureEvents::Report(const FailureEvent& failure) { sender_->Report(failure); }
std::size_t FailureEvents::lost() const { return sender_->lost(); }

}  // namespace sluice::workqueue
