// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/transfer/queue_rules.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/http_headers.h"
#include "base/sluice_headers.h"
#include "cli/remote/transfer/task_fields.h"
#include "core/tasks/flows/queue_options.h"
#include "core/tasks/flows/task_key.h"

namespace sluice::cli {
namespace {

/// Does not validate, unlike the server's codec, because the service has accepted these settings.
core::QueueTargets TargetsOfQueue(const google::cloud::tasks::v2::Queue& queue) {
  core::QueueTargets::Settings targets;
  // The core numbers its enums as the API does.
  const auto& uri = queue.http_target().uri_override();
  if (uri.has_scheme()) targets.http.uri.scheme = static_cast<core::UriScheme>(uri.scheme());
  if (uri.has_host()) targets.http.uri.host = uri.host();
  if (uri.has_port()) targets.http.uri.port = uri.port();
  targets.http.uri.mode = static_cast<core::UriEnforceMode>(uri.uri_override_enforce_mode());
  for (const auto& each : queue.http_target().header_overrides()) {
    targets.http.headers.push_back({each.header().key(), each.header().value()});
  }
  const auto& routing = queue.app_engine_routing_override();
  targets.app_engine = {routing.service(), routing.version(), routing.instance(), routing.host()};
  return core::QueueTargets(std::move(targets));
}

bool OverridesRequests(const google::cloud::tasks::v2::Queue& queue) {
  const auto is_sent = [](const auto& each) {
    return std::ranges::none_of(kQueueSettingHeaders, [&each](std::string_view setting) {
      return IsSameHeader(each.header().key(), setting);
    });
  };
  const auto& target = queue.http_target();
  return target.has_uri_override() || queue.has_app_engine_routing_override() ||
         target.http_method() != google::cloud::tasks::v2::HTTP_METHOD_UNSPECIFIED ||
         std::any_of(target.header_overrides().begin(), target.header_overrides().end(), is_sent);
}

}  // namespace

QueueRules::QueueRules(const google::cloud::tasks::v2::Queue& queue)
    : targets_(TargetsOfQueue(queue)),
      is_running_(queue.state() != google::cloud::tasks::v2::Queue::PAUSED &&
                  queue.state() != google::cloud::tasks::v2::Queue::DISABLED),
      is_serial_(queue.rate_limits().max_concurrent_dispatches() == 1),
      is_ordered_(core::ParseQueueOptions(targets_.http().headers)
                      .value_or(core::QueueOptions())
                      .is_ordered),
      overrides_requests_(OverridesRequests(queue)) {}

bool QueueRules::signs_tasks() const {
  return core::FindHeader(targets_.http().headers, kSignHeader) != nullptr;
}

std::string QueueRules::KeyOf(const google::cloud::tasks::v2::Task& task) const {
  core::HttpRequest request;
  request.url = task.http_request().url();
  if (task.has_app_engine_http_request()) {
    request.app_engine.emplace().service =
        task.app_engine_http_request().app_engine_routing().service();
  }
  if (const std::string* const key = FindTaskHeader(task, kKeyHeader)) {
    request.headers.push_back({std::string(kKeyHeader), *key});
  }
  return core::NamedKeyOf(request, targets_);
}

std::optional<std::string> QueueRules::OrderGroupOf(
    const google::cloud::tasks::v2::Task& task) const {
  if (is_ordered_) return KeyOf(task);
  if (is_serial_) return std::string();
  return std::nullopt;
}

}  // namespace sluice::cli
