// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/brief.h"

#include <fmt/format.h>

#include <string_view>

namespace sluice::admin {

std::string BriefOf(const core::Wait& wait, const core::KeyStatus& key) {
  using enum core::Wait::Reason;
  const auto of_key = [&key](std::string_view predicate) {
    return fmt::format("the key {} {}", key.key, predicate);
  };
  switch (wait.reason) {
    case kScheduled:
      return "the task is scheduled for later";
    case kBackoff:
      return "the last attempt failed";
    case kQueuePaused:
      return "nothing is sent until the queue is resumed";
    case kQueueDisabled:
      return "nothing is sent while the queue is disabled";
    case kRate:
      return "the queue is sending as fast as its rate limit allows";
    case kThrottled:
      return "the queue has slowed down, because its target is overloaded or failing";
    case kConcurrency:
      return "the queue has as many requests in flight as its concurrency limit allows";
    case kServerCapacity:
      return wait.is_capacity_memory ? "the server's memory allows no more requests in flight"
                                     : "the server has as many requests in flight as it allows";
    case kInFlight:
      return "the request was sent, and its response is not complete yet";
    case kBehind:
      return "earlier tasks are sent first";
    case kLoading:
      return "the task is being read from disk";
    case kKeyRate:
      return of_key("is sending as fast as its rate limit allows");
    case kKeyThrottled:
      return of_key(
          wait.until
              ? "has slowed down, because its receiver is overloaded or failing"
              : "is waiting, because requests to the same host keep failing for several keys");
    case kKeyConcurrency:
      return of_key("has as many requests in flight as its concurrency limit allows");
    case kKeyUnresponsive:
      return of_key("must wait until its receiver responds or other requests end");
    case kKeyOrder:
      if (wait.attempts_of_ended_tasks > 0 && !key.block)
        return of_key("sends its tasks one at a time");
      return of_key(key.block
                        ? "sends its tasks in order, so they wait for the oldest, which is failing"
                        : "sends its tasks in order, so they wait for the oldest to finish");
    case kTurn:
      return "keys take turns, and other keys come first";
    case kKeyPaused:
      return of_key("sends nothing until it is resumed");
    case kHeld:
      return "nothing is sent while the server runs with --hold-deliveries, or the cluster is "
             "changing its owner";
    case kDiskSpace:
      return "the task gets no further attempt, and waits for disk space to become a dead letter";
    case kDiskSlowdown:
      return "the queue has slowed down or stopped, because the disk is full";
    case kGivenUp:
      return "the task gets no further attempt, and will become a dead letter";
    case kResults:
      return "nothing is sent, because " + wait.cause;
  }
  return "";
}

}  // namespace sluice::admin
