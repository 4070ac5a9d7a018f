// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/message_waits.h"

#include "admin/explain/task.h"
#include "base/counted.h"

namespace sluice::admin {

using MessageReason = core::MessageWait::Reason;

std::string_view NameOf(core::MessageWait::Reason reason) {
  switch (reason) {
    case MessageReason::kDetached:
      return "DETACHED";
    case MessageReason::kNoBacklog:
      return "NO_BACKLOG";
    case MessageReason::kAllLeased:
      return "ALL_LEASED";
    case MessageReason::kAllRetried:
      return "ALL_RETRIED";
    case MessageReason::kLeaseLimit:
      return "LEASE_LIMIT";
    case MessageReason::kNoReceiver:
      return "NO_RECEIVER";
    case MessageReason::kNoCredit:
      return "NO_CREDIT";
    case MessageReason::kUnread:
      return "UNREAD";
    case MessageReason::kKeysTaken:
      return "KEYS_TAKEN";
    case MessageReason::kPushPaused:
      return "PUSH_PAUSED";
    case MessageReason::kPushHeld:
      return "HELD";
    case MessageReason::kPushBusy:
      return "PUSH_BUSY";
    case MessageReason::kReading:
      return "READING";
    case MessageReason::kDone:
      return "DONE";
    case MessageReason::kFiltered:
      return "FILTERED";
    case MessageReason::kDeadLettered:
      return "DEAD_LETTERED";
    case MessageReason::kRedriven:
      return "REDRIVEN";
    case MessageReason::kNotStored:
      return "NOT_STORED";
    case MessageReason::kExpired:
      return "EXPIRED";
    case MessageReason::kLeased:
      return "LEASED";
    case MessageReason::kKept:
      return "ACKNOWLEDGED_EARLY";
    case MessageReason::kRetried:
      return "RETRIED";
    case MessageReason::kBehindKey:
      return "BEHIND_KEY";
    case MessageReason::kForwarding:
      return "FORWARDING";
    case MessageReason::kDiskSpace:
      return "DISK_SPACE";
    case MessageReason::kDiskSlowdown:
      return "DISK_SLOWDOWN";
    case MessageReason::kBehind:
      return "BEHIND";
    case MessageReason::kBeforeSubscription:
      return "BEFORE_SUBSCRIPTION";
    case MessageReason::kRedrivenToOther:
      return "REDRIVEN_TO_OTHER";
  }
  return "UNKNOWN";
}

std::string DescribeWait(const core::MessageWait& wait, Time now) {
  switch (wait.reason) {
    case MessageReason::kDetached:
      return "the subscription is detached from its topic, so it no longer receives messages";
    case MessageReason::kNoBacklog:
      return "it has no unacknowledged messages";
    case MessageReason::kAllLeased:
      return fmt::format(
          "all messages are leased to subscribers that have not acknowledged them yet; the first "
          "lease expires at {}",
          TimeAndDelay(wait.until, now));
    case MessageReason::kAllRetried:
      return fmt::format("failed messages are waiting for redelivery; the first is due at {}",
                         TimeAndDelay(wait.until, now));
    case MessageReason::kLeaseLimit:
      return "too many messages are leased or waiting for redelivery; acknowledge some, or raise "
             "limits.leased_per_subscription_max";
    case MessageReason::kNoReceiver:
      return "no receiver is connected; start a subscriber, or read the messages with `sluice "
             "pull`";
    case MessageReason::kNoCredit:
      return "every subscriber holds as many messages as its client's flow control settings allow, "
             "or has no limit and confirms none; it gets more when it acknowledges some";
    case MessageReason::kUnread:
      return fmt::format(
          "{} unread at a subscriber that is full; unread messages lose no attempts, and are "
          "handled when that subscriber has room, or go to another one if it disconnects",
          wait.other == 0
              ? "it waits"
              : Counted(wait.other, "message") + (wait.other == 1 ? " waits" : " wait"));
    case MessageReason::kKeysTaken:
      return "subscribers are working on earlier messages of the same ordering keys; the remaining "
             "messages follow when those are acknowledged";
    case MessageReason::kPushPaused:
      return fmt::format("the push endpoint failed; the next request is due at {}",
                         TimeAndDelay(wait.until, now));
    case MessageReason::kPushHeld:
      return std::string(kDeliveriesAreHeld);
    case MessageReason::kPushBusy:
      return "the push endpoint has the maximum number of requests in flight; the next push waits "
             "for a response";
    case MessageReason::kReading:
      return "it is being read from disk";
    case MessageReason::kDone:
      return "it was acknowledged, deleted, skipped with `sluice subscriptions seek`, redriven to "
             "another subscription, or published before the subscription was created";
    case MessageReason::kFiltered:
      return "the subscription's filter excludes it";
    case MessageReason::kDeadLettered:
      return fmt::format("it became a dead letter, and is now message {} of the dead letter topic",
                         wait.other);
    case MessageReason::kRedriven:
      return fmt::format(
          "it was redriven, and is now message {} of the subscription in which it had failed",
          wait.other);
    case MessageReason::kNotStored:
      return "it was acknowledged, deleted, filtered out, redriven to another subscription or "
             "published before the subscription was created, or it expired; it is no longer stored";
    case MessageReason::kExpired:
      return "it is older than the subscription's retention period and is about to be deleted";
    case MessageReason::kLeased:
      return fmt::format("it is leased to a receiver; the lease expires at {}",
                         TimeAndDelay(wait.until, now));
    case MessageReason::kKept:
      return fmt::format(
          "it is acknowledged, but the earlier message {} of its ordering key is not; if that one "
          "is redelivered, this one is too",
          wait.other);
    case MessageReason::kRetried:
      return fmt::format("its last delivery failed; the next one is due at {}",
                         TimeAndDelay(wait.until, now));
    case MessageReason::kBehindKey:
      return fmt::format("message {} of its ordering key must be acknowledged first", wait.other);
    case MessageReason::kForwarding:
      return "its delivery attempts are exhausted; it is being forwarded to the dead letter topic";
    case MessageReason::kDiskSpace:
      return "the server's disk is full, so messages that have used up their delivery attempts "
             "wait to be moved to the dead letter topic, and are not delivered; free some disk "
             "space";
    case MessageReason::kDiskSlowdown:
      return std::string(kStoppedForDisk);
    case MessageReason::kBehind:
      return "it is behind " + Counted(wait.other, "unacknowledged message");
    case MessageReason::kRedrivenToOther:
      return "it is a dead letter of another subscription, and was redriven only to that one";
    case MessageReason::kBeforeSubscription:
      return fmt::format(
          "it was published before the subscription was created{}; a subscription receives only "
          "later messages",
          wait.other == 0 ? "" : ", when the topic had no subscription");
  }
  return "";
}

}  // namespace sluice::admin
