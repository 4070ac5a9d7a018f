// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/message_waits.h"

#include "admin/explain/task.h"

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
    case MessageReason::kKeysTaken:
      return "KEYS_TAKEN";
    case MessageReason::kPushPaused:
      return "PUSH_PAUSED";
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
    case MessageReason::kBehind:
      return "BEHIND";
  }
  return "UNKNOWN";
}

std::string DescribeWait(const core::MessageWait& wait, Time now) {
  switch (wait.reason) {
    case MessageReason::kDetached:
      return "the subscription is detached: it gets nothing any more";
    case MessageReason::kNoBacklog:
      return "it has no message that is not acknowledged";
    case MessageReason::kAllLeased:
      return fmt::format("receivers have the messages; the first lease ends at {}",
                         TimeAndDelay(wait.until, now));
    case MessageReason::kAllRetried:
      return fmt::format("failed messages wait for their next delivery, the first until {}",
                         TimeAndDelay(wait.until, now));
    case MessageReason::kLeaseLimit:
      return "as many messages are leased or wait as limits.leased_per_subscription_max allows; "
             "some must be acknowledged first";
    case MessageReason::kNoReceiver:
      return "nobody receives: there is neither a stream nor a pull";
    case MessageReason::kNoCredit:
      return "every receiver has as many messages or bytes as it takes at once; some must be "
             "acknowledged first";
    case MessageReason::kKeysTaken:
      return "what is left belongs to ordering keys whose earlier messages are not acknowledged "
             "yet";
    case MessageReason::kPushPaused:
      return fmt::format("the push endpoint failed; the next request leaves at {}",
                         TimeAndDelay(wait.until, now));
    case MessageReason::kPushBusy:
      return "the push endpoint has as many requests open as it gets at once";
    case MessageReason::kReading:
      return "it is being read from disk";
    case MessageReason::kDone:
      return "the subscription is done with it: acknowledged, or passed over when the subscription "
             "was made or sought";
    case MessageReason::kFiltered:
      return "the subscription's filter does not want it";
    case MessageReason::kDeadLettered:
      return fmt::format(
          "it failed as often as it may and is message {} of the dead letter topic now",
          wait.other);
    case MessageReason::kNotStored:
      return "it is no longer stored: everybody was done with it, or it was too old";
    case MessageReason::kExpired:
      return "it is older than the retention and is about to be dropped";
    case MessageReason::kLeased:
      return fmt::format("a receiver has it; the lease ends at {}", TimeAndDelay(wait.until, now));
    case MessageReason::kKept:
      return fmt::format(
          "it is acknowledged, but message {} of its ordering key, which comes before, is not",
          wait.other);
    case MessageReason::kRetried:
      return fmt::format("its last delivery failed; the next one is due at {}",
                         TimeAndDelay(wait.until, now));
    case MessageReason::kBehindKey:
      return fmt::format("message {} of its ordering key must be acknowledged first", wait.other);
    case MessageReason::kForwarding:
      return "it failed as often as it may and is on its way to the dead letter topic";
    case MessageReason::kBehind:
      return fmt::format("{} messages that are not acknowledged come before it", wait.other);
  }
  return "";
}

}  // namespace sluice::admin
