// SPDX-License-Identifier: Apache-2.0
#include "sim/isolation/progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace sluice::sim::isolation {
namespace {

constexpr Duration kStandstillMax = absl::Milliseconds(1001);
/// Looking at all keys of a quiet queue takes time, so it is done at most this often.
constexpr Duration kCheckInterval = absl::Milliseconds(200);
// The longest pauses of a throttled key and of a push subscription that backs off.
constexpr Duration kKeyThrottleMax = absl::Seconds(10);
constexpr Duration kPushBackoffMax = absl::Minutes(1);

}  // namespace

ProgressCheck::ProgressCheck(const World& world, Service& service)
    : world_(world), service_(service) {
  for (const Queue& queue : world.queues) queues_.push_back({.settings = queue});
}

void ProgressCheck::Created(std::size_t receiver, int key) {
  const auto [entry, is_new] = key_indexes_.try_emplace({receiver, key}, keys_.size());
  if (is_new) keys_.push_back({.receiver = receiver});
  key_of_item_.push_back(entry->second);
}

void ProgressCheck::Count(Key& key, int change) {
  const Receiver& receiver = world_.receivers[key.receiver];
  key.open += change;
  queues_[receiver.queue].open += change;
  open_ += change;
  // A push has its message in base64.
  const std::size_t body_bytes = world_.is_push ? receiver.body_bytes * 4 / 3 : receiver.body_bytes;
  bytes_ += static_cast<std::size_t>(change) * (body_bytes + kRequestOverheadBytes);  // may wrap
}

void ProgressCheck::Started(std::size_t item, Duration now) {
  Key& key = keys_[key_of_item_[item]];
  Count(key, 1);
  queues_[world_.receivers[key.receiver].queue].busy_until = now;
  if (key.has_failed) key.free_at = std::max(key.free_at, now + kKeyThrottleMax);
}

void ProgressCheck::Ended(std::size_t item, const Response& response, Duration now) {
  Key& key = keys_[key_of_item_[item]];
  Count(key, -1);
  key.has_failed = key.has_failed || response.status != 200;
  const Duration throttle = world_.is_push ? kPushBackoffMax : kKeyThrottleMax;
  const Duration pause = key.has_failed ? std::max(throttle, response.retry_after) : Duration();
  key.free_at = std::max(key.free_at, now + pause);
}

void ProgressCheck::Applied(const Operation& operation, Duration now) {
  using Kind = Operation::Kind;
  if (operation.kind == Kind::kRestart) {
    for (Key& key : keys_) {
      // A restart ends the throttle of a key, but messages keep their leases and retry delays.
      const Duration lease_end = key.open > 0 ? now + world_.deadline : now;
      key = {.receiver = key.receiver,
             .free_at = world_.is_push ? std::max(key.free_at, lease_end) : now};
    }
    for (QueueState& queue : queues_) queue.open = 0;
    open_ = 0;
    bytes_ = 0;
    return;
  }
  QueueState& queue = queues_[operation.queue];
  if (operation.kind == Kind::kPause || operation.kind == Kind::kResume)
    queue.is_paused = operation.kind == Kind::kPause;
  if (operation.kind != Kind::kUpdate) return;
  queue.settings = operation.settings;
  queue.busy_until = now;  // the earlier limits may have held a key back
}

bool ProgressCheck::IsReserveReached(const QueueState& queue) const {
  const auto is_reached = [](auto used, auto limit) { return used >= limit - limit / 5; };
  return is_reached(queue.open, queue.settings.slots) || is_reached(open_, world_.slots) ||
         is_reached(bytes_, world_.bytes);
}

bool ProgressCheck::IsAtLimit(const QueueState& queue, const Key& key, bool is_ordered) const {
  constexpr std::string_view kConcurrency = "concurrency=";
  const std::string& options = queue.settings.flow_control;
  if (options.starts_with(kConcurrency))
    return key.open >= std::stoi(options.substr(kConcurrency.size()));
  // The window of a push subscription may be as small as one request.
  return key.open > 0 && (is_ordered || world_.is_push);
}

void ProgressCheck::Check(Duration now) {
  for (std::size_t index = 0; index < queues_.size() && failure_.empty(); ++index) {
    QueueState& queue = queues_[index];
    if (queue.is_paused || IsReserveReached(queue)) queue.busy_until = now;
    if (now <= queue.busy_until + kStandstillMax || now < queue.checked_at + kCheckInterval)
      continue;
    queue.checked_at = now;
    for (const NextItem& next : service_.NextItems(index)) {
      const Key& key = keys_[key_of_item_[next.item]];
      const Duration since = std::max({queue.busy_until, key.free_at, next.due});
      if (now <= since + kStandstillMax || IsAtLimit(queue, key, next.is_ordered)) continue;
      failure_ = fmt::format(
          "queue {} stood still from {} to {} with {} requests open, although {} receiver {} had "
          "work",
          index, absl::FormatDuration(since), absl::FormatDuration(now), queue.open,
          world_.is_push ? "push" : "task", key.receiver);
      break;
    }
  }
}

}  // namespace sluice::sim::isolation
