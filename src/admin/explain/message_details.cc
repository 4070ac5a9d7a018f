// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/message_details.h"

#include <fmt/format.h>

#include <utility>

#include "absl/strings/escaping.h"
#include "admin/explain/message_waits.h"
#include "admin/explain/task.h"
#include "base/printable.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

responses::Message EnvelopeOf(const core::BatchedMessage& message) {
  responses::Message result;
  result.message_id = fmt::to_string(message.id);
  result.publish_time = TimeText(message.batch.publish_time);
  const std::string_view key = message.view().ordering_key();
  if (!key.empty()) result.ordering_key = std::string(key);
  return result;
}

}  // namespace

responses::Message MessageContent(const core::BatchedMessage& message) {
  responses::Message result = EnvelopeOf(message);
  const core::MessageView view = message.view();
  result.data = absl::Base64Escape(absl::string_view(view.data().data(), view.data().size()));
  view.ForEachAttribute([&result](std::string_view key, std::string_view value) {
    if (!result.attributes) result.attributes.emplace();
    (*result.attributes)[std::string(key)] = std::string(value);
  });
  return result;
}

responses::Message MessageResponse(const core::MessageExplanation& message, Time now,
                                   MessageAccess access) {
  responses::Message result;
  result.message_id = fmt::to_string(message.id);
  if (message.batch) {
    const core::BatchedMessage stored{message.sequence, *message.batch, message.id};
    result = access.may_peek ? MessageContent(stored) : EnvelopeOf(stored);
  }
  result.failures = message.failures;
  result.summary = SummaryOfWaits(message.waits, now);
  result.waits = ReasonsOfWaits(message.waits, now);
  for (const core::MessageWait& wait : message.waits) {
    using enum core::MessageWait::Reason;
    if (wait.reason == kDeadLettered || wait.reason == kRedriven)
      result.new_id = fmt::to_string(wait.other);
  }
  if (message.redriven_to) result.redriven_to = message.redriven_to->ToString();
  switch (message.copy) {
    case core::LetterCopy::kOnly:
      break;
    case core::LetterCopy::kMaybeRedriven:
      result.copy = "MAYBE_REDRIVEN";
      break;
    case core::LetterCopy::kHeldElsewhere:
      result.copy = "HELD_ELSEWHERE";
      break;
    case core::LetterCopy::kRedriven:
      result.copy = "REDRIVEN";
      break;
  }
  if (message.holder) result.receiver = ReceiverResponse(*message.holder);
  if (!message.push_failures.empty()) {
    result.push_failures = FailedPushesOf(message.push_failures, access.responses);
  }
  return result;
}

std::vector<responses::Reason> ReasonsOfWaits(const std::vector<core::MessageWait>& waits,
                                              Time now) {
  std::vector<responses::Reason> list;
  list.reserve(waits.size());
  for (const core::MessageWait& wait : waits) {
    list.push_back(MakeReason(NameOf(wait.reason), DescribeWait(wait, now), wait.until));
  }
  return list;
}

std::string SummaryOfWaits(const std::vector<core::MessageWait>& waits, Time now) {
  return waits.empty() ? "nothing blocks it; it is about to be delivered"
                       : DescribeWait(waits.front(), now);
}

responses::Receiver ReceiverResponse(const core::ReceiverStats& receiver) {
  responses::Receiver result;
  result.kind = receiver.is_stream ? "stream" : "pull";
  if (!receiver.is_stream) return result;
  result.peer = receiver.peer;
  if (!receiver.client_id.empty()) result.client_id = receiver.client_id;
  result.outstanding_messages = receiver.outstanding;
  result.outstanding_bytes = receiver.outstanding_bytes;
  if (receiver.outstanding_max > 0) result.outstanding_messages_max = receiver.outstanding_max;
  if (receiver.outstanding_bytes_max > 0) {
    result.outstanding_bytes_max = receiver.outstanding_bytes_max;
  }
  if (receiver.is_behind) result.does_not_read = true;
  return result;
}

std::string_view NameOf(core::PushOutcome::Kind kind) {
  switch (kind) {
    case core::PushOutcome::Kind::kAcknowledged:
      return "acknowledged";
    case core::PushOutcome::Kind::kRefused:
      return "refused";
    case core::PushOutcome::Kind::kTimedOut:
      return "timed_out";
    case core::PushOutcome::Kind::kConnectionFailed:
      break;
  }
  return "connection_failed";
}

std::string DescribePush(const core::PushOutcome& outcome, ResponseAccess access) {
  if (outcome.kind == core::PushOutcome::Kind::kRefused) {
    return DescribeResponse(outcome.http_status, outcome.response, access);
  }
  if (!outcome.message.empty()) return Printable(outcome.message);
  return outcome.kind == core::PushOutcome::Kind::kTimedOut
             ? "no response within the acknowledgement deadline"
             : "the connection failed";
}

responses::FailedPush FailedPushOf(const core::PushFailure& failure, ResponseAccess access) {
  const core::PushOutcome& outcome = failure.outcome;
  responses::FailedPush result;
  result.message_id = fmt::to_string(failure.message);
  result.time = TimeText(failure.time);
  result.outcome = NameOf(outcome.kind);
  result.latency_seconds = absl::ToDoubleSeconds(outcome.latency);
  result.text = DescribePush(outcome, access);
  if (outcome.kind == core::PushOutcome::Kind::kRefused) result.http_status = outcome.http_status;
  if (!outcome.message.empty()) result.message = outcome.message;
  result.response = TargetResponseOf(outcome.response, access);
  return result;
}

std::vector<responses::FailedPush> FailedPushesOf(const std::vector<core::PushFailure>& failures,
                                                  ResponseAccess access) {
  std::vector<responses::FailedPush> list;
  list.reserve(failures.size());
  for (const core::PushFailure& each : failures) list.push_back(FailedPushOf(each, access));
  return list;
}

}  // namespace sluice::admin
