// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/keys/key_request.h"

#include <utility>

#include "base/http_headers.h"
#include "base/redact.h"
#include "base/sluice_headers.h"
#include "base/url_host.h"
#include "core/tasks/flows/task_key.h"

namespace sluice::core {
namespace {

bool FollowsKeyUrl(const HttpRequest& request, const KeySettings& key) {
  return !key.url.empty() && !request.app_engine && !CustomKey(request).empty();
}

bool IsSameOrigin(std::string_view a, std::string_view b, const QueueTargets& targets) {
  return SplitUrlLeniently(a).prefix.size() == SplitUrlLeniently(b).prefix.size() &&
         DestinationOfUrl(a, targets) == DestinationOfUrl(b, targets);
}

void RemoveTaskHeader(std::string_view name, HttpRequest* request) {
  std::erase_if(request->headers,
                [name](const Header& header) { return IsSameHeader(header.name, name); });
}

}  // namespace

std::string CurrentDestination(const HttpRequest& request, const KeySettings& key,
                               const QueueTargets& targets) {
  return FollowsKeyUrl(request, key) ? DestinationOfUrl(key.url, targets)
                                     : DestinationKey(request, targets);
}

const std::string& CurrentUrl(const HttpRequest& request, const KeySettings& key) {
  return FollowsKeyUrl(request, key) ? key.url : request.url;
}

std::shared_ptr<const TaskBody> WithKeySettings(std::shared_ptr<const TaskBody> task,
                                                const KeySettings& key, const QueueTargets& targets,
                                                bool is_strict) {
  const bool is_moved = FollowsKeyUrl(task->request, key);
  if (!is_moved && key.sign.empty()) return task;
  auto changed = std::make_shared<TaskBody>(*task);
  HttpRequest& request = changed->request;
  if (is_moved && !IsSameOrigin(std::exchange(request.url, key.url), key.url, targets)) {
    std::erase_if(request.headers, [is_strict](const Header& header) {
      return StaysAtOrigin(header.name, is_strict);
    });
  }
  if (!key.sign.empty()) {
    RemoveTaskHeader(kSignHeader, &request);
    request.headers.push_back({std::string(kSignHeader), key.sign});
  }
  return changed;
}

}  // namespace sluice::core
