// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <map>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "sluice/consumer/middlewares.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"

namespace sluice::consumer {
namespace {

using SeenAt = env::MonotonicTime;

// `After` recognises by its reason that an outcome is its own, and not a handler's.
constexpr std::string_view kDone = "a duplicate of an acknowledged message";
constexpr std::string_view kBusy = "a duplicate of a message that is being handled";

class Deduplicator final : public Middleware, public std::enable_shared_from_this<Deduplicator> {
 public:
  Deduplicator(DeduplicateOptions options, Timers& timers)
      : options_(std::move(options)), timers_(timers) {}

  Decision Before(Message& message) override {
    const std::optional<std::string> key = KeyOf(message);
    if (!key) return {};
    const env::MutexLock lock(mutex_);
    Forget(timers_.Now());
    const auto [found, is_new] = states_.try_emplace(*key);
    if (is_new) return {};
    Outcome outcome = found->second.is_done ? Ack() : RetryAfter(options_.busy_delay);
    outcome.reason = found->second.is_done ? kDone : kBusy;
    return {.outcome = std::move(outcome)};
  }

  void After(const Message& message, Duration /*elapsed*/, Outcome& outcome) override {
    if (outcome.reason == kDone || outcome.reason == kBusy) return;
    const std::optional<std::string> key = KeyOf(message);
    if (!key) return;
    const env::MutexLock lock(mutex_);
    states_.erase(*key);
    if (outcome.kind != Outcome::Kind::kAck) return;
    // The message is done when the service has the acknowledgement, which may follow a reply that
    // fails. Without the acknowledgement, the message is redelivered.
    Set(*key, false, options_.busy_delay);
    outcome.then = [weak = weak_from_this(), key = *key, then = std::move(outcome.then)] {
      if (const std::shared_ptr<Deduplicator> self = weak.lock()) {
        const env::MutexLock done_lock(self->mutex_);
        self->Set(key, true, self->options_.time_max);
      }
      if (then) then();
    };
  }

 private:
  struct State {
    bool is_done = false;
    SeenAt until = SeenAt::max();
  };

  /// Unset for a message without the header.
  [[nodiscard]] std::optional<std::string> KeyOf(const Message& message) const {
    const auto value =
        options_.header.empty() ? std::string_view(message.id()) : message.Header(options_.header);
    if (!value) return std::nullopt;
    // Each subscription of a topic has the same messages.
    return fmt::format("{}\n{}", message.subscription(), *value);
  }

  void Set(const std::string& key, bool is_done, Duration span)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const SeenAt until = env::After(timers_.Now(), span);
    states_[key] = {.is_done = is_done, .until = until};
    ends_.emplace(until, key);
    Forget(timers_.Now());
  }

  void Forget(SeenAt now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    while (!ends_.empty() && (ends_.begin()->first <= now || ends_.size() > options_.count_max)) {
      const auto state = states_.find(ends_.begin()->second);
      if (state != states_.end() && state->second.until == ends_.begin()->first) {
        states_.erase(state);
      }
      ends_.erase(ends_.begin());
    }
  }

  const DeduplicateOptions options_;
  Timers& timers_;
  env::Mutex mutex_;
  absl::flat_hash_map<std::string, State> states_ ABSL_GUARDED_BY(mutex_);
  std::multimap<SeenAt, std::string> ends_ ABSL_GUARDED_BY(mutex_);  // when states expire
};

}  // namespace

std::shared_ptr<Middleware> Deduplicate(DeduplicateOptions options, Timers& timers) {
  return std::make_shared<Deduplicator>(std::move(options), timers);
}

}  // namespace sluice::consumer
