// SPDX-License-Identifier: Apache-2.0
#include "sluice/consumer/settings.h"

namespace sluice::consumer {
namespace {

constexpr std::size_t kWorkersMax = 10'000;
constexpr int kAttemptsMin = 5;
constexpr int kAttemptsMax = 100;
constexpr Duration kLeaseMin = absl::Seconds(10);
constexpr Duration kLeaseMax = absl::Minutes(10);

std::string Text(Duration duration) { return absl::FormatDuration(duration); }

Status CheckDeadLetters(const HandlerSettings& settings) {
  if (settings.dead_letter.empty() && settings.max_attempts == 0) return absl::OkStatus();
  if (settings.dead_letter.empty()) {
    return InvalidArgument(
        "a dead letter policy needs a topic: max_attempts is {}, but dead_letter is not set",
        settings.max_attempts);
  }
  if (settings.max_attempts == 0) {
    return InvalidArgument(
        "a dead letter policy needs a number of attempts: dead_letter is {}, but max_attempts is "
        "not set",
        settings.dead_letter);
  }
  if (settings.max_attempts < kAttemptsMin || settings.max_attempts > kAttemptsMax) {
    return InvalidArgument("max_attempts is {}, outside {} to {}", settings.max_attempts,
                           kAttemptsMin, kAttemptsMax);
  }
  if (settings.dead_letter == settings.topic) {
    return InvalidArgument("dead_letter is {}, the subscription's own topic", settings.topic);
  }
  return absl::OkStatus();
}

Status CheckLimits(const HandlerSettings& settings) {
  if (settings.workers < 1 || settings.workers > kWorkersMax) {
    return InvalidArgument("workers is {}, outside 1 to {}", settings.workers, kWorkersMax);
  }
  if (settings.messages_max < 1) {
    return InvalidArgument("messages_max is {}, below 1", settings.messages_max);
  }
  if (settings.bytes_max < 1)
    return InvalidArgument("bytes_max is {}, below 1", settings.bytes_max);
  if (settings.lease < kLeaseMin || settings.lease > kLeaseMax) {
    return InvalidArgument("lease is {}, outside {} to {}", Text(settings.lease), Text(kLeaseMin),
                           Text(kLeaseMax));
  }
  if (settings.lease_max < settings.lease) {
    return InvalidArgument("lease_max is {}, shorter than lease, {}", Text(settings.lease_max),
                           Text(settings.lease));
  }
  if (settings.timeout <= absl::ZeroDuration()) {
    return InvalidArgument("timeout is {}, not above 0", Text(settings.timeout));
  }
  if (settings.backoff < absl::ZeroDuration()) {
    return InvalidArgument("backoff is {}, below 0", Text(settings.backoff));
  }
  return absl::OkStatus();
}

Status CheckBatch(const HandlerSettings& settings, bool takes_batches) {
  if (takes_batches != (settings.batch > 0)) {
    return takes_batches ? InvalidArgument(
                               "the handler takes batches, so it needs the setting batch, which is "
                               "the most messages that a batch may have")
                         : InvalidArgument("batch is {}, but the handler takes single messages",
                                           settings.batch);
  }
  if (!takes_batches) return absl::OkStatus();
  if (settings.batch > static_cast<std::size_t>(settings.messages_max)) {
    return InvalidArgument("batch is {}, above messages_max, {}", settings.batch,
                           settings.messages_max);
  }
  if (settings.batch_wait < absl::ZeroDuration() || settings.batch_wait > settings.lease_max) {
    return InvalidArgument("batch_wait is {}, outside 0 to lease_max, {}",
                           Text(settings.batch_wait), Text(settings.lease_max));
  }
  return absl::OkStatus();
}

Status CheckOutcome(std::string_view name, const std::optional<Outcome>& outcome,
                    const HandlerSettings& settings) {
  if (!outcome ||
      (outcome->delay >= absl::ZeroDuration() && outcome->delay <= settings.lease_max)) {
    return absl::OkStatus();
  }
  return InvalidArgument("{} has a delay of {}, outside 0 to lease_max, {}", name,
                         Text(outcome->delay), Text(settings.lease_max));
}

}  // namespace

Status Validate(const HandlerSettings& settings, bool takes_batches, bool replies) {
  SLUICE_RETURN_IF_ERROR(CheckDeadLetters(settings));
  SLUICE_RETURN_IF_ERROR(CheckLimits(settings));
  SLUICE_RETURN_IF_ERROR(CheckBatch(settings, takes_batches));
  SLUICE_RETURN_IF_ERROR(CheckOutcome("on_exception", settings.on_exception, settings));
  SLUICE_RETURN_IF_ERROR(CheckOutcome("on_undecodable", settings.on_undecodable, settings));
  SLUICE_RETURN_IF_ERROR(CheckOutcome("on_error", settings.on_error, settings));
  if (replies != !settings.reply.empty()) {
    return replies
               ? InvalidArgument("the handler returns a value, which needs the setting reply")
               : InvalidArgument("reply is {}, but the handler returns no value", settings.reply);
  }
  return absl::OkStatus();
}

}  // namespace sluice::consumer
