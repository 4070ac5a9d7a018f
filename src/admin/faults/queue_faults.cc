// SPDX-License-Identifier: Apache-2.0
#include "admin/faults/queue_faults.h"

#include <nlohmann/json.hpp>

#include "admin/json_response.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;

FaultRule IdleRule(const QueueFault& fault) {
  FaultRule rule;
  rule.method = "*";
  rule.resource = fault.queue.ToString();
  rule.when = FaultRule::When::kBeforeCommit;
  rule.action = FaultRule::Action::kFail;
  rule.code = absl::StatusCode::kNotFound;
  rule.message = fmt::format(
      "queue {} was idle for a long time and is being reactivated; retry in a few minutes (a "
      "fault was injected)",
      rule.resource);
  rule.lasts = fault.lasts;
  return rule;
}

}  // namespace

StatusOr<QueueFault> QueueFault::Parse(std::string_view verb, std::string_view body) {
  QueueFault fault;
  if (verb == "idle-queue") {
    fault.kind = Kind::kIdle;
  } else if (verb != "disable-queue") {
    return NotFound("faults:{}: there are faults:disable-queue and faults:idle-queue", verb);
  }
  const bool is_idle = fault.kind == Kind::kIdle;
  SLUICE_ASSIGN_OR_RETURN(const Json json, is_idle ? ParseObject(body, {"queue", "lasts"})
                                                   : ParseObject(body, {"queue"}));
  if (!json.contains("queue") || !json["queue"].is_string()) {
    return InvalidArgument("queue: required, the name of one queue");
  }
  const StatusOr<QueueName> name = QueueName::Parse(json["queue"].get<std::string>());
  if (!name.ok()) return InvalidArgument("queue: {}", Message(name.status()));
  fault.queue = *name;
  if (json.contains("lasts")) {
    if (!json["lasts"].is_string()) return InvalidArgument("lasts: must be a string");
    const StatusOr<Duration> lasts =
        ParseDuration(json["lasts"].get<std::string>(), absl::Microseconds(1), kFaultLastsMax);
    if (!lasts.ok()) return InvalidArgument("lasts: {}", Message(lasts.status()));
    fault.lasts = *lasts;
  }
  return fault;
}

engine::Command QueueFault::Command() const {
  if (kind == Kind::kDisabled) return engine::DisableQueue{queue};
  return engine::GetQueue{queue};
}

net::HttpResponse QueueFault::Finish(const engine::Reply& reply, FaultInjector& faults) const {
  if (!reply.ok()) return ErrorResponse(reply.status());
  if (kind == Kind::kDisabled) {
    return OkResponse(responses::DisabledQueue{queue.ToString(), "DISABLED"});
  }
  const StatusOr<FaultRule> rule = faults.Add(IdleRule(*this));
  return rule.ok() ? OkResponse(FaultResponse(*rule)) : ErrorResponse(rule.status());
}

}  // namespace sluice::admin
