// SPDX-License-Identifier: Apache-2.0
#include "admin/faults/rule.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "base/nearest.h"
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

StatusOr<std::string> RequiredText(const Json& json, std::string_view member) {
  const Json& value = json.at(std::string(member));
  if (!value.is_string()) return InvalidArgument("{}: must be a string", member);
  return value.get<std::string>();
}

template <class Value>
StatusOr<Value> RequiredChoice(const Json& json, std::string_view member,
                               const Choices<Value>& names) {
  SLUICE_ASSIGN_OR_RETURN(const std::string text, RequiredText(json, member));
  std::string allowed;
  for (const auto& [name, value] : names) {
    if (name == text) return value;
    allowed += fmt::format("{}{}", allowed.empty() ? "" : ", ", name);
  }
  return InvalidArgument("{}: \"{}\" is not one of {}", member, text, allowed);
}

Status CheckMembers(const Json& json) {
  static const std::vector<std::string_view> known = {
      "method",  "when",     "action",      "resource", "code",
      "message", "duration", "probability", "count",    "lasts"};
  for (const auto& [member, value] : json.items()) {
    if (std::find(known.begin(), known.end(), member) != known.end()) continue;
    const std::string_view nearest = Nearest(member, known);
    return InvalidArgument("{}: unknown member{}", member,
                           nearest.empty() ? "" : fmt::format("; did you mean {}?", nearest));
  }
  for (const std::string_view required : {"method", "when", "action"}) {
    if (!json.contains(std::string(required))) return InvalidArgument("{}: required", required);
  }
  return {};
}

/// Rejects members that have no effect with this action.
Status CheckFits(const Json& json, const FaultRule& rule) {
  const auto refuse = [&](std::string_view member) {
    return InvalidArgument("{}: not allowed with action {}", member,
                           NameIn(ActionNames(), rule.action));
  };
  if (rule.action != FaultRule::Action::kFail) {
    if (json.contains("code")) return refuse("code");
    if (json.contains("message")) return refuse("message");
  } else if (json.contains("duration")) {
    return refuse("duration");
  }
  if (rule.action == FaultRule::Action::kDelay && !json.contains("duration")) {
    return InvalidArgument("duration: required with action delay");
  }
  return {};
}

/// `member` as a duration, or `otherwise` if it is unset.
StatusOr<Duration> Span(const Json& json, std::string_view member, Duration min, Duration max,
                        Duration otherwise) {
  if (!json.contains(std::string(member))) return otherwise;
  SLUICE_ASSIGN_OR_RETURN(const std::string text, RequiredText(json, member));
  const StatusOr<Duration> span = ParseDuration(text, min, max);
  if (!span.ok()) return InvalidArgument("{}: {}", member, Message(span.status()));
  return *span;
}

/// Reads what happens to a call.
Status ReadAction(const Json& json, FaultRule* rule) {
  if (json.contains("code")) {
    SLUICE_ASSIGN_OR_RETURN(rule->code, RequiredChoice(json, "code", CodeNames()));
  }
  if (json.contains("message")) {
    SLUICE_ASSIGN_OR_RETURN(rule->message, RequiredText(json, "message"));
    if (rule->message.size() > kFaultMessageBytesMax) {
      return InvalidArgument("message: {} bytes; at most {}", rule->message.size(),
                             kFaultMessageBytesMax);
    }
  }
  SLUICE_ASSIGN_OR_RETURN(rule->duration, Span(json, "duration", absl::ZeroDuration(),
                                               kFaultDurationMax, rule->duration));
  return {};
}

/// Reads which calls the rule applies to.
Status ReadScope(const Json& json, FaultRule* rule) {
  if (json.contains("resource")) {
    SLUICE_ASSIGN_OR_RETURN(rule->resource, RequiredText(json, "resource"));
    if (!rule->resource.starts_with("projects/") || rule->resource.ends_with('/')) {
      return InvalidArgument(
          "resource: \"{}\" is not a resource name such as projects/P/locations/L/queues/Q",
          rule->resource);
    }
  }
  if (json.contains("probability")) {
    const Json& value = json["probability"];
    // This form of the condition also rejects NaN.
    if (!value.is_number() || !(value.get<double>() >= 0 && value.get<double>() <= 1)) {
      return InvalidArgument("probability: must be a number from 0 to 1");
    }
    rule->probability = value.get<double>();
  }
  if (json.contains("count")) {
    const Json& value = json["count"];
    if (!value.is_number_unsigned() || value.get<std::uint64_t>() == 0) {
      return InvalidArgument("count: must be a whole number above 0");
    }
    rule->count = value.get<std::uint64_t>();
  }
  if (json.contains("lasts")) {
    SLUICE_ASSIGN_OR_RETURN(rule->lasts,
                            Span(json, "lasts", absl::Microseconds(1), kFaultLastsMax, {}));
  }
  return {};
}

}  // namespace

StatusOr<FaultRule> FaultRuleFromJson(const Json& json) {
  if (!json.is_object()) return InvalidArgument("a fault rule must be a JSON object");
  SLUICE_RETURN_IF_ERROR(CheckMembers(json));
  FaultRule rule;
  SLUICE_ASSIGN_OR_RETURN(rule.method, RequiredText(json, "method"));
  SLUICE_ASSIGN_OR_RETURN(rule.when, RequiredChoice(json, "when", WhenNames()));
  SLUICE_ASSIGN_OR_RETURN(rule.action, RequiredChoice(json, "action", ActionNames()));
  SLUICE_RETURN_IF_ERROR(CheckFits(json, rule));
  if (rule.action == FaultRule::Action::kDropReply) rule.duration = kDropHoldDefault;
  rule.message = "a fault was injected";
  SLUICE_RETURN_IF_ERROR(ReadAction(json, &rule));
  SLUICE_RETURN_IF_ERROR(ReadScope(json, &rule));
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
