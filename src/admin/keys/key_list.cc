// SPDX-License-Identifier: Apache-2.0
//
// `keys:list`

#include <utility>

#include "admin/explain/key.h"
#include "admin/keys/key_handlers.h"
#include "base/text.h"
#include "base/value_text.h"

namespace sluice::admin::handlers {
namespace {

constexpr std::size_t kKeyPageDefault = 50;
constexpr std::size_t kKeyPageMax = 1000;

StatusOr<engine::ListKeys> ParseListKeys(std::string_view body) {
  requests::ListKeys fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  engine::ListKeys list;
  SLUICE_ASSIGN_OR_RETURN(list.queue, QueueName::Parse(fields.queue));
  list.selection.key = fields.key.value_or("");
  list.selection.after = fields.page_token.value_or("");
  SLUICE_ASSIGN_OR_RETURN(list.selection.count_max,
                          PageSize(fields.page_size, kKeyPageDefault, kKeyPageMax));
  list.selection.only_failing = fields.failing.value_or(false);
  list.selection.has_idle = fields.idle.value_or(false) || list.selection.only_failing;
  if (!list.selection.key.empty() && !list.selection.after.empty()) {
    return InvalidArgument("page_token cannot be combined with key");
  }
  if (!fields.recent.value_or(false)) return list;
  if (list.selection.has_idle)
    return InvalidArgument("recent cannot be combined with failing or idle");
  const std::string token = std::exchange(list.selection.after, {});
  list.recent_from = ParseNumber<engine::KeyPosition>(token.empty() ? "0" : token);
  if (!list.recent_from)
    return InvalidArgument("page_token: \"{}\" was not issued by this server", token);
  return list;
}

responses::KeyPage KeyPageResponse(const core::KeyPage& page, const engine::ListKeys& list,
                                   Time now) {
  const std::string queue = list.queue.ToString();
  responses::KeyPage result{.now = TimeText(now),
                            .flow_control = page.uses_flow_control,
                            .failing_count = page.failing_count,
                            .unattributed = page.unattributed_tasks};
  for (const core::KeyStatus& key : page.keys) result.keys.push_back(KeyResponse(key, queue, now));
  if (!page.next_after.empty()) result.next_page_token = page.next_after;
  if (list.recent_from) result.history_enabled = page.has_history;
  if (page.history_since) result.kept_since = TimeText(*page.history_since);
  return result;
}

}  // namespace

AsyncResponse ListKeys(Context& /*api*/, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(const engine::ListKeys list, ParseListKeys(request.body));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<core::KeyPage>(list));
  co_return OkResponse(KeyPageResponse(page, list, steps.now()));
}

}  // namespace sluice::admin::handlers
