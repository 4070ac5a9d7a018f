// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_handlers.h"

#include <string_view>
#include <utility>

#include "admin/messages/message_groups.h"
#include "admin/messages/message_reading.h"
#include "admin/messages/message_removal.h"

namespace sluice::admin::handlers {
namespace {

MessageCall MessageCallOf(const Context& api) { return {*api.parts.engine, *api.parts.worker}; }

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
    return Allows(api, request, permission, resource);
  };
  RedriveFromBacklog(request.body, MessageCallOf(api), std::move(allows), respond);
}

void DeleteMessages(Context& api, const Request& request, const Respond& respond) {
  DeleteFromBacklog(request.body, MessageCallOf(api), respond);
}

}  // namespace sluice::admin::handlers
