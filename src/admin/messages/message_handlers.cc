// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_handlers.h"

#include <string_view>
#include <utility>
#include <variant>

#include "admin/messages/message_groups.h"
#include "admin/messages/message_reading.h"
#include "admin/messages/message_removal.h"
#include "responses/messages.h"

namespace sluice::admin::handlers {
namespace {

MessageCall MessageCallOf(const Context& api) { return {*api.parts.engine, *api.parts.worker}; }

StatusOr<engine::Seek> ParseSeekPreview(const Context& api, const Request& request) {
  requests::PreviewSeek fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(request.body, &fields));
  engine::Seek seek;
  seek.is_preview = true;
  SLUICE_ASSIGN_OR_RETURN(seek.name, ParseSubscription(fields.subscription));
  SLUICE_ASSIGN_OR_RETURN(const std::optional<Time> time, OptionalTime("time", fields.time));
  if (time && !fields.snapshot) {
    seek.target = *time;
    return seek;
  }
  if (time || !fields.snapshot) return InvalidArgument("set either time or snapshot");
  SLUICE_ASSIGN_OR_RETURN(seek.target, SnapshotName::Parse(*fields.snapshot));
  SLUICE_RETURN_IF_ERROR(Require(api, request, "pubsub.snapshots.seek", *fields.snapshot));
  return seek;
}

}  // namespace

void TailMessages(Context& api, const Request& request, const Respond& respond) {
  TailTopic(request.body, MessageCallOf(api), respond);
}

void GroupMessages(Context& api, const Request& request, const Respond& respond) {
  GroupBacklog(request.body, MessageCallOf(api), respond);
}

void RedriveMessages(Context& api, const Request& request, const Respond& respond) {
  // With a copy of the request: the sources are known only after this call has returned.
  auto allows = [&api, request](std::string_view permission, std::string_view resource) {
    return Require(api, request, permission, resource).ok();
  };
  RedriveFromBacklog(request.body, MessageCallOf(api), std::move(allows), respond);
}

void DeleteMessages(Context& api, const Request& request, const Respond& respond) {
  DeleteFromBacklog(request.body, MessageCallOf(api), respond);
}

void SetAsideMessages(Context& api, const Request& request, const Respond& respond) {
  SetAsideFromBacklog(request.body, MessageCallOf(api), respond);
}

void RetryMessages(Context& api, const Request& request, const Respond& respond) {
  RetryInBacklog(request.body, MessageCallOf(api), respond);
}

void PreviewSeek(Context& api, const Request& request, const Respond& respond) {
  StatusOr<engine::Seek> seek = ParseSeekPreview(api, request);
  if (!seek.ok()) return respond(ErrorResponse(seek.status()));
  MessageCallOf(api).Submit(*std::move(seek), [respond](const MessageReply& reply) {
    if (!reply.ok()) return respond(ErrorResponse(reply.status()));
    const auto& counts = std::get<core::SeekCounts>(*reply);
    respond(OkResponse(
        responses::SeekPreview{counts.discarded, counts.replayed, counts.is_upper_limit}));
  });
}

}  // namespace sluice::admin::handlers
