// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/message_json.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "admin/explain/message_waits.h"
#include "base/printable.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;

Json EnvelopeToJson(const core::BatchedMessage& message) {
  Json json = {{"message_id", fmt::to_string(message.id)},
               {"publish_time", TimeText(message.batch.publish_time)}};
  const std::string_view key = message.view().ordering_key();
  if (!key.empty()) json["ordering_key"] = std::string(key);
  return json;
}

}  // namespace

Json ContentToJson(const core::BatchedMessage& message) {
  Json json = EnvelopeToJson(message);
  const core::MessageView view = message.view();
  json["data"] = absl::Base64Escape(absl::string_view(view.data().data(), view.data().size()));
  view.ForEachAttribute([&json](std::string_view key, std::string_view value) {
    json["attributes"][std::string(key)] = std::string(value);
  });
  return json;
}

Json MessageToJson(const core::MessageExplanation& message, Time now, MessageAccess access) {
  Json json = {{"message_id", fmt::to_string(message.id)}};
  if (message.batch) {
    const core::BatchedMessage stored{message.sequence, *message.batch, message.id};
    json = access.may_peek ? ContentToJson(stored) : EnvelopeToJson(stored);
  }
  json["failures"] = message.failures;
  json["summary"] = SummaryOfWaits(message.waits, now);
  json["waits"] = MessageWaitsToJson(message.waits, now);
  if (message.holder) json["receiver"] = ReceiverToJson(*message.holder);
  if (!message.push_failures.empty()) {
    json["push_failures"] = PushFailuresToJson(message.push_failures, access.responses);
  }
  return json;
}

Json MessageWaitsToJson(const std::vector<core::MessageWait>& waits, Time now) {
  Json list = Json::array();
  for (const core::MessageWait& wait : waits) {
    Json entry = {{"reason", NameOf(wait.reason)}, {"text", DescribeWait(wait, now)}};
    if (wait.until) entry["until"] = TimeText(*wait.until);
    list.push_back(std::move(entry));
  }
  return list;
}

std::string SummaryOfWaits(const std::vector<core::MessageWait>& waits, Time now) {
  return waits.empty() ? "nothing blocks it; it is about to be delivered"
                       : DescribeWait(waits.front(), now);
}

Json ReceiverToJson(const core::ReceiverStats& receiver) {
  Json json = {{"kind", receiver.is_stream ? "stream" : "pull"}};
  if (!receiver.is_stream) return json;
  json["peer"] = receiver.peer;
  if (!receiver.client_id.empty()) json["client_id"] = receiver.client_id;
  json["outstanding_messages"] = receiver.outstanding;
  json["outstanding_bytes"] = receiver.outstanding_bytes;
  if (receiver.outstanding_max > 0) json["outstanding_messages_max"] = receiver.outstanding_max;
  if (receiver.outstanding_bytes_max > 0) {
    json["outstanding_bytes_max"] = receiver.outstanding_bytes_max;
  }
  if (receiver.is_behind) json["does_not_read"] = true;
  return json;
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

Json PushFailureToJson(const core::PushFailure& failure, ResponseAccess access) {
  const core::PushOutcome& outcome = failure.outcome;
  Json json = {{"message_id", fmt::to_string(failure.message)},
               {"time", TimeText(failure.time)},
               {"outcome", NameOf(outcome.kind)},
               {"latency_seconds", absl::ToDoubleSeconds(outcome.latency)},
               {"text", DescribePush(outcome, access)}};
  if (outcome.kind == core::PushOutcome::Kind::kRefused) json["http_status"] = outcome.http_status;
  if (!outcome.message.empty()) json["message"] = outcome.message;
  AddResponse(outcome.response, access, &json);
  return json;
}

Json PushFailuresToJson(const std::vector<core::PushFailure>& failures, ResponseAccess access) {
  Json list = Json::array();
  for (const core::PushFailure& each : failures) list.push_back(PushFailureToJson(each, access));
  return list;
}

}  // namespace sluice::admin
