// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_handlers.h"

#include <string_view>
#include <utility>

#include "admin/messages/message_groups.h"
#include "admin/messages/message_reading.h"
#include "admin/messages/message_removal.h"
#include "responses/messages.h"

namespace sluice::admin::handlers {
namespace {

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

AsyncResponse PeekMessages(Context& /*api*/, const Request& request, Steps& steps) {
  return PeekBacklog(steps, request.body);
}

AsyncResponse TailMessages(Context& /*api*/, const Request& request, Steps& steps) {
  return TailTopic(steps, request.body);
}

AsyncResponse GroupMessages(Context& /*api*/, const Request& request, Steps& steps) {
  return GroupBacklog(steps, request.body);
}

AsyncResponse RedriveMessages(Context& api, const Request& request, Steps& steps) {
  const auto allows = [&api, &request](std::string_view permission, std::string_view resource) {
    return Require(api, request, permission, resource).ok();
  };
  return RedriveFromBacklog(steps, request.body, allows);
}

AsyncResponse DeleteMessages(Context& /*api*/, const Request& request, Steps& steps) {
  return DeleteFromBacklog(steps, request.body);
}

AsyncResponse SetAsideMessages(Context& /*api*/, const Request& request, Steps& steps) {
  return SetAsideFromBacklog(steps, request.body);
}

AsyncResponse RetryMessages(Context& /*api*/, const Request& request, Steps& steps) {
  return RetryInBacklog(steps, request.body);
}

AsyncResponse PreviewSeek(Context& api, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(const engine::Seek seek, ParseSeekPreview(api, request));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto counts, co_await steps.Run<core::SeekCounts>(seek));
  co_return OkResponse(
      responses::SeekPreview{counts.discarded, counts.replayed, counts.is_upper_limit});
}

}  // namespace sluice::admin::handlers
