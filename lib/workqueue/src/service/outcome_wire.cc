// SPDX-License-Identifier: Apache-2.0
#include "service/outcome_wire.h"

#include <fmt/format.h>
#include <google/rpc/error_details.pb.h>
#include <google/rpc/status.pb.h>

#include <algorithm>
#include <climits>

#include "base/printable.h"
#include "sluice/status.h"

namespace sluice::workqueue {
namespace {

using absl::StatusCode;

constexpr const char* kDeadLetterReason = "DEAD_LETTER";
constexpr const char* kDeadLetterDomain = "workqueue.driftlessaf.chainguard.dev";
// Times must stay in years of four digits.
constexpr std::int64_t kDelaySecondsMax = 100LL * 365 * 24 * 3600;
// Proxies limit the headers of a response, which have the text twice.
constexpr std::size_t kErrorBytesMax = 1000;

/// Valid UTF-8, as Protocol Buffers require.
std::string ErrorText(std::string_view text) { return Printable(text.substr(0, kErrorBytesMax)); }

std::int64_t WholeSeconds(Duration span) {
  const std::int64_t seconds = absl::ToInt64Seconds(absl::Ceil(span, absl::Seconds(1)));
  return std::clamp<std::int64_t>(seconds, 0, kDelaySecondsMax);
}

net::GrpcStatus FailureStatus(const Outcome& outcome) {
  google::rpc::Status status;
  status.set_message(ErrorText(outcome.reason));
  const StatusCode code =
      outcome.is_infrastructure ? StatusCode::kUnavailable : StatusCode::kInternal;
  status.set_code(static_cast<int>(code));
  const bool is_dead_letter = outcome.kind == Outcome::Kind::kDeadLetter;
  if (is_dead_letter || outcome.kind == Outcome::Kind::kDropped) {
    wire::NoRetryDetails details;
    details.set_message(status.message());
    SLUICE_CHECK(status.add_details()->PackFrom(details), "the message is smaller than 2 GiB");
  }
  if (is_dead_letter) {
    google::rpc::ErrorInfo info;
    info.set_reason(kDeadLetterReason);
    info.set_domain(kDeadLetterDomain);
    SLUICE_CHECK(status.add_details()->PackFrom(info), "the message is smaller than 2 GiB");
  }
  return {code, status.message(), status.details().empty() ? "" : status.SerializeAsString()};
}

Outcome OutcomeOfFailure(const net::GrpcStatus& status) {
  Outcome outcome = Outcome::Failed(
      fmt::format("{}: {}", absl::StatusCodeToString(status.code), ErrorText(status.message)));
  outcome.is_infrastructure = status.code == StatusCode::kUnavailable;
  google::rpc::Status details;
  if (status.details.size() > INT_MAX || !details.ParseFromString(status.details)) return outcome;
  for (const auto& detail : details.details()) {
    wire::NoRetryDetails no_retry;
    google::rpc::ErrorInfo info;
    if (detail.UnpackTo(&no_retry)) {
      if (!no_retry.message().empty()) outcome.reason = ErrorText(no_retry.message());
      if (outcome.kind == Outcome::Kind::kFailed) outcome.kind = Outcome::Kind::kDropped;
    } else if (detail.UnpackTo(&info) && info.reason() == kDeadLetterReason &&
               info.domain() == kDeadLetterDomain) {
      outcome.kind = Outcome::Kind::kDeadLetter;
    }
  }
  return outcome;
}

}  // namespace

WorkerReply ToReply(const Outcome& outcome, Time now) {
  WorkerReply reply;
  if (outcome.kind == Outcome::Kind::kLater) {
    // Without a positive number the key would be complete.
    reply.response.set_requeue_after_seconds(
        std::max<std::int64_t>(1, WholeSeconds(outcome.delay)));
    reply.response.set_requeue_floor(outcome.is_floor);
    return reply;
  }
  if (outcome.kind != Outcome::Kind::kDone) {
    reply.status = FailureStatus(outcome);
    return reply;
  }
  for (const NewKey& next : outcome.next_keys) {
    if (next.options.is_floor) {
      reply.status = {StatusCode::kInternal,
                      "the protocol does not support is_floor for next keys"};
      return reply;
    }
    wire::QueueKeyRequest* const key = reply.response.add_queue_keys();
    key->set_key(next.key);
    key->set_priority(next.options.priority);
    if (next.options.not_before)
      key->set_delay_seconds(WholeSeconds(*next.options.not_before - now));
  }
  return reply;
}

Outcome ToOutcome(const net::GrpcStatus& status, std::string_view response, Time now) {
  if (status.code != StatusCode::kOk) return OutcomeOfFailure(status);
  wire::ProcessResponse parsed;
  if (response.size() > INT_MAX ||
      !parsed.ParseFromArray(response.data(), static_cast<int>(response.size()))) {
    return Outcome::Failed("the worker's response is not a valid ProcessResponse");
  }
  if (parsed.requeue_after_seconds() > 0) {
    Outcome later =
        Outcome::Later(absl::Seconds(std::min(parsed.requeue_after_seconds(), kDelaySecondsMax)));
    later.is_floor = parsed.requeue_floor();
    return later;
  }
  Outcome done = Outcome::Done();
  for (const wire::QueueKeyRequest& next : parsed.queue_keys()) {
    done.next_keys.push_back(
        {next.key(), ToEnqueueOptions(next.priority(), next.delay_seconds(), now)});
  }
  return done;
}

EnqueueOptions ToEnqueueOptions(std::int64_t priority, std::int64_t delay_seconds, Time now) {
  EnqueueOptions options{.priority = priority};
  if (delay_seconds > 0) {
    options.not_before = now + absl::Seconds(std::min(delay_seconds, kDelaySecondsMax));
  }
  return options;
}

}  // namespace sluice::workqueue
