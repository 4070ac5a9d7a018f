// SPDX-License-Identifier: Apache-2.0
#include "admin/faults/queue_faults.h"

#include "admin/json_response.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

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

StatusOr<QueueName> FaultyQueue(const requests::UncheckedValue& field) {
  if (!field.json.is_string()) return InvalidArgument("queue: required, the name of one queue");
  StatusOr<QueueName> name = QueueName::Parse(TextOrEmpty(field));
  if (!name.ok()) return InvalidArgument("queue: {}", Message(name.status()));
  return name;
}

}  // namespace

StatusOr<QueueFault> QueueFault::Parse(std::string_view verb, std::string_view body) {
  QueueFault fault;
  if (verb == "disable-queue") {
    requests::DisableQueue fields;
    SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
    SLUICE_ASSIGN_OR_RETURN(fault.queue, FaultyQueue(fields.queue));
    return fault;
  }
  if (verb != "idle-queue") {
    return NotFound("faults:{}: there are faults:disable-queue and faults:idle-queue", verb);
  }
  fault.kind = Kind::kIdle;
  requests::IdleQueue fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_ASSIGN_OR_RETURN(fault.queue, FaultyQueue(fields.queue));
  if (fields.lasts) {
    const StatusOr<Duration> lasts =
        ParseDuration(*fields.lasts, absl::Microseconds(1), kFaultLastsMax);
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
