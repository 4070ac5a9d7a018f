// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/failure_events.h"

#include <array>
#include <atomic>
#include <chrono>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/json_codec.h"
#include "base/text.h"
#include "base/value_text.h"
#include "env/backoff.h"
#include "env/thread_pool.h"
#include "sluice/env/system.h"
#include "system_defaults.h"

namespace sluice::workqueue {
namespace {

using nlohmann::json;
using std::chrono::steady_clock;

constexpr int kEventRetriesMax = 3;
constexpr env::BackoffPolicy kEventBackoff{.initial = absl::Milliseconds(100), .multiplier = 2};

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
    pool_.Post([this, body = BodyOf(failure)] { Send(body, 0); });
  }
  [[nodiscard]] std::size_t lost() const { return lost_; }

 private:
  std::string BodyOf(const FailureEvent& failure) {
    const std::string time = PortableTimeText(clock_.Now(), "+00:00");
    const json event = {{"specversion", "1.0"},
                        {"type", "dev.chainguard.workqueue.error.v1"},
                        {"id", NewUuid(random_)},
                        {"source", source_},
                        {"subject", failure.key},
                        {"time", time},
                        {"action", NameOf(failure.action)},
                        {"datacontenttype", "application/json"},
                        {"data", DataOf(failure, time)}};
    return SerializeJsonLossy(event);
  }
  void Send(const std::string& body, int retries) {
    const env::MonotonicTime begin = steady_clock::now();
    if (begin > end_.load()) return Finish(false);
    if (post_(body).ok()) return Finish(true);
    if (retries == kEventRetriesMax) return Finish(false);
    pool_.PostAt(env::After(begin, kEventBackoff.Delay(retries + 1)),
                 [this, body, retries] { Send(body, retries + 1); });
  }

  void Finish(bool is_delivered) {
    --pending_;
    if (!is_delivered) ++lost_;
  }

  const Post post_;
  std::string source_;
  const env::SystemClock clock_;
  LockedRandom random_;
  std::atomic<std::size_t> pending_ = 0;
  std::atomic<std::size_t> lost_ = 0;
  std::atomic<env::MonotonicTime> end_ = env::MonotonicTime::max();
  // Its jobs use the other members, so it must be destroyed first.
  env::ThreadPool pool_{
      {.name = "work-events", .threads_max = 4, .leftovers = env::ThreadPool::Leftovers::kRun}};
};

FailureEvents::FailureEvents(const std::string& source, Post post)
    : sender_(std::make_unique<Sender>(source, std::move(post))) {}
FailureEvents::~FailureEvents() = default;

void FailureEvents::Report(const FailureEvent& failure) { sender_->Report(failure); }
std::size_t FailureEvents::lost() const { return sender_->lost(); }

}  // namespace sluice::workqueue
