// SPDX-License-Identifier: Apache-2.0
#include "admin/faults/rule.h"

#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/json_response.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;

template <class Value>
using Choices = std::vector<std::pair<std::string_view, Value>>;

const Choices<FaultRule::When>& WhenNames() {
  static const Choices<FaultRule::When> names = {{"before_commit", FaultRule::When::kBeforeCommit},
                                                 {"after_commit", FaultRule::When::kAfterCommit}};
  return names;
}

const Choices<FaultRule::Action>& ActionNames() {
  static const Choices<FaultRule::Action> names = {{"fail", FaultRule::Action::kFail},
                                                   {"delay", FaultRule::Action::kDelay},
                                                   {"drop_reply", FaultRule::Action::kDropReply}};
  return names;
}

const Choices<absl::StatusCode>& CodeNames() {
  static const Choices<absl::StatusCode> names = {
      {"CANCELLED", absl::StatusCode::kCancelled},
      {"UNKNOWN", absl::StatusCode::kUnknown},
      {"INVALID_ARGUMENT", absl::StatusCode::kInvalidArgument},
      {"DEADLINE_EXCEEDED", absl::StatusCode::kDeadlineExceeded},
      {"NOT_FOUND", absl::StatusCode::kNotFound},
      {"ALREADY_EXISTS", absl::StatusCode::kAlreadyExists},
      {"PERMISSION_DENIED", absl::StatusCode::kPermissionDenied},
      {"RESOURCE_EXHAUSTED", absl::StatusCode::kResourceExhausted},
      {"FAILED_PRECONDITION", absl::StatusCode::kFailedPrecondition},
      {"ABORTED", absl::StatusCode::kAborted},
      {"OUT_OF_RANGE", absl::StatusCode::kOutOfRange},
      {"UNIMPLEMENTED", absl::StatusCode::kUnimplemented},
      {"INTERNAL", absl::StatusCode::kInternal},
      {"UNAVAILABLE", absl::StatusCode::kUnavailable},
      {"DATA_LOSS", absl::StatusCode::kDataLoss},
      {"UNAUTHENTICATED", absl::StatusCode::kUnauthenticated},
  };
  return names;
}

template <class Value>
std::string_view NameIn(const Choices<Value>& names, Value value) {
  for (const auto& [name, each] : names) {
    if (each == value) return name;
  }
  return "";
}

template <class Value>
StatusOr<Value> ChoiceNamed(std::string_view member, const std::string& text,
                            const Choices<Value>& names) {
  std::string allowed;
  for (const auto& [name, value] : names) {
    if (name == text) return value;
    allowed += fmt::format("{}{}", allowed.empty() ? "" : ", ", name);
  }
  return InvalidArgument("{}: \"{}\" is not one of {}", member, text, allowed);
}

/// Rejects members that have no effect with this action.
Status CheckFits(const requests::AddFault& fields, const FaultRule& rule) {
  const auto refuse = [&](std::string_view member) {
    return InvalidArgument("{}: not allowed with action {}", member,
                           NameIn(ActionNames(), rule.action));
  };
  if (rule.action != FaultRule::Action::kFail) {
    if (fields.code) return refuse("code");
    if (fields.message) return refuse("message");
  } else if (fields.duration) {
    return refuse("duration");
  }
  if (rule.action == FaultRule::Action::kDelay && !fields.duration) {
    return InvalidArgument("duration: required with action delay");
  }
  return {};
}

/// Parses the text of `member` as a duration.
StatusOr<Duration> Span(std::string_view member, const std::string& text, Duration min,
                        Duration max) {
  const StatusOr<Duration> span = ParseDuration(text, min, max);
  if (!span.ok()) return InvalidArgument("{}: {}", member, Message(span.status()));
  return *span;
}

/// Reads what happens to a call.
Status ReadAction(const requests::AddFault& fields, FaultRule* rule) {
  if (fields.code) {
    SLUICE_ASSIGN_OR_RETURN(rule->code, ChoiceNamed("code", *fields.code, CodeNames()));
  }
  if (fields.message) {
    rule->message = *fields.message;
    if (rule->message.size() > kFaultMessageBytesMax) {
      return InvalidArgument("message: {} bytes; at most {}", rule->message.size(),
                             kFaultMessageBytesMax);
    }
  }
  if (fields.duration) {
    SLUICE_ASSIGN_OR_RETURN(rule->duration, Span("duration", *fields.duration, absl::ZeroDuration(),
                                                 kFaultDurationMax));
  }
  return {};
}

/// Reads which calls the rule applies to.
Status ReadScope(const requests::AddFault& fields, FaultRule* rule) {
  if (fields.resource) {
    rule->resource = *fields.resource;
    if (!rule->resource.starts_with("projects/") || rule->resource.ends_with('/')) {
      return InvalidArgument(
          "resource: \"{}\" is not a resource name such as projects/P/locations/L/queues/Q",
          rule->resource);
    }
  }
  if (fields.probability.is_set()) {
    const Json& value = fields.probability.json;
    // This form of the condition also rejects NaN.
    if (!value.is_number() || !(value.get<double>() >= 0 && value.get<double>() <= 1)) {
      return InvalidArgument("probability: must be a number from 0 to 1");
    }
    rule->probability = value.get<double>();
  }
  if (fields.count.is_set()) {
    const Json& value = fields.count.json;
    if (!value.is_number_unsigned() || value.get<std::uint64_t>() == 0) {
      return InvalidArgument("count: must be a whole number above 0");
    }
    rule->count = value.get<std::uint64_t>();
  }
  if (fields.lasts) {
    SLUICE_ASSIGN_OR_RETURN(rule->lasts,
                            Span("lasts", *fields.lasts, absl::Microseconds(1), kFaultLastsMax));
  }
  return {};
}

}  // namespace

StatusOr<FaultRule> FaultRuleFromJson(const Json& json) {
  if (!json.is_object()) return InvalidArgument("a fault rule must be a JSON object");
  requests::AddFault fields;
  SLUICE_RETURN_IF_ERROR(ReadRequest(json, &fields));
  if (!fields.method) return InvalidArgument("method: required");
  if (!fields.when) return InvalidArgument("when: required");
  if (!fields.action) return InvalidArgument("action: required");
  FaultRule rule;
  rule.method = *fields.method;
  SLUICE_ASSIGN_OR_RETURN(rule.when, ChoiceNamed("when", *fields.when, WhenNames()));
  SLUICE_ASSIGN_OR_RETURN(rule.action, ChoiceNamed("action", *fields.action, ActionNames()));
  SLUICE_RETURN_IF_ERROR(CheckFits(fields, rule));
  if (rule.action == FaultRule::Action::kDropReply) rule.duration = kDropHoldDefault;
  rule.message = "a fault was injected";
  SLUICE_RETURN_IF_ERROR(ReadAction(fields, &rule));
  SLUICE_RETURN_IF_ERROR(ReadScope(fields, &rule));
  return rule;
}

responses::Fault FaultResponse(const FaultRule& rule) {
  responses::Fault result;
  result.id = rule.id;
  result.method = rule.method;
  result.when = NameIn(WhenNames(), rule.when);
  result.action = NameIn(ActionNames(), rule.action);
  result.probability = rule.probability;
  result.hits = rule.hits;
  if (!rule.resource.empty()) result.resource = rule.resource;
  if (rule.count.has_value()) result.count = *rule.count;
  if (rule.lasts.has_value()) result.lasts = DurationText(*rule.lasts);
  if (rule.ends_at.has_value()) result.ends_at = TimeText(*rule.ends_at);
  if (rule.action == FaultRule::Action::kFail) {
    result.code = NameIn(CodeNames(), rule.code);
    result.message = rule.message;
  } else {
    result.duration = DurationText(rule.duration);
  }
  return result;
}

}  // namespace sluice::admin
