// SPDX-License-Identifier: Apache-2.0
#pragma once

// The two versions of the API as types, for templates that implement both. Their messages have the
// same names and mostly the same fields, with different numbers.
//
// Where the versions differ, templates test for a field with `requires`, or call a function below.

#include <string_view>

#include "google/cloud/tasks/v2/cloudtasks.pb.h"
#include "google/cloud/tasks/v2beta3/cloudtasks.pb.h"

namespace sluice::front {

namespace tasks_v2 = google::cloud::tasks::v2;
namespace tasks_v2beta3 = google::cloud::tasks::v2beta3;

#define SLUICE_TASKS_API(Name, ns, version)                                                   \
  struct Name {                                                                               \
    static constexpr std::string_view kVersion = version;                                     \
    static constexpr std::string_view kService = "google.cloud.tasks." version ".CloudTasks"; \
    using Queue = ns::Queue;                                                                  \
    using Task = ns::Task;                                                                    \
    using CmekConfig = ns::CmekConfig;                                                        \
    using ListQueuesRequest = ns::ListQueuesRequest;                                          \
    using ListQueuesResponse = ns::ListQueuesResponse;                                        \
    using GetQueueRequest = ns::GetQueueRequest;                                              \
    using CreateQueueRequest = ns::CreateQueueRequest;                                        \
    using UpdateQueueRequest = ns::UpdateQueueRequest;                                        \
    using DeleteQueueRequest = ns::DeleteQueueRequest;                                        \
    using PurgeQueueRequest = ns::PurgeQueueRequest;                                          \
    using PauseQueueRequest = ns::PauseQueueRequest;                                          \
    using ResumeQueueRequest = ns::ResumeQueueRequest;                                        \
    using ListTasksRequest = ns::ListTasksRequest;                                            \
    using ListTasksResponse = ns::ListTasksResponse;                                          \
    using GetTaskRequest = ns::GetTaskRequest;                                                \
    using CreateTaskRequest = ns::CreateTaskRequest;                                          \
    using DeleteTaskRequest = ns::DeleteTaskRequest;                                          \
    using RunTaskRequest = ns::RunTaskRequest;                                                \
    using BatchCreateTasksRequest = ns::BatchCreateTasksRequest;                              \
    using BatchCreateTasksResponse = ns::BatchCreateTasksResponse;                            \
    using BatchCreateTasksMetadata = ns::BatchCreateTasksMetadata;                            \
    using BatchDeleteTasksRequest = ns::BatchDeleteTasksRequest;                              \
    using BatchDeleteTasksMetadata = ns::BatchDeleteTasksMetadata;                            \
    using UpdateCmekConfigRequest = ns::UpdateCmekConfigRequest;                              \
    using GetCmekConfigRequest = ns::GetCmekConfigRequest;                                    \
  }

SLUICE_TASKS_API(ApiV2, tasks_v2, "v2");
SLUICE_TASKS_API(ApiV2Beta3, tasks_v2beta3, "v2beta3");

#undef SLUICE_TASKS_API

/// Whether `Queue` has the fields that exist only in v2beta3: type, task_ttl, tombstone_ttl and
/// stats. In v2beta3 clients can also set max_burst_size.
template <typename Queue>
inline constexpr bool kIsBeta = requires(const Queue& queue) { queue.tombstone_ttl(); };

/// The path of the App Engine routing of a queue, and the field itself.
inline constexpr std::string_view AppEngineRoutingPath(const tasks_v2::Queue&) {
  return "app_engine_routing_override";
}
inline constexpr std::string_view AppEngineRoutingPath(const tasks_v2beta3::Queue&) {
  return "app_engine_http_queue.app_engine_routing_override";
}
inline const tasks_v2::AppEngineRouting& AppEngineRoutingOf(const tasks_v2::Queue& queue) {
  return queue.app_engine_routing_override();
}
inline const tasks_v2beta3::AppEngineRouting& AppEngineRoutingOf(
    const tasks_v2beta3::Queue& queue) {
  return queue.app_engine_http_queue().app_engine_routing_override();
}
inline tasks_v2::AppEngineRouting* MutableAppEngineRouting(tasks_v2::Queue* queue) {
  return queue->mutable_app_engine_routing_override();
}
inline tasks_v2beta3::AppEngineRouting* MutableAppEngineRouting(tasks_v2beta3::Queue* queue) {
  return queue->mutable_app_engine_http_queue()->mutable_app_engine_routing_override();
}

}  // namespace sluice::front
