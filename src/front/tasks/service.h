// SPDX-License-Identifier: Apache-2.0
#pragma once

// CloudTasks in both versions, independent of the transport: gRPC and REST call the same object. A
// method validates the request, submits one command to the engine and encodes the reply.
//
// Threading: methods may be called from any thread and do not block. Replies are encoded on the
// engine's lane, so as much as possible is prepared before.
// Ownership: request, response and call are owned by the transport and live until Call::Finish.
// Methods move strings out of the request.
// Failure: errors name the resource, the limit and the value, with details as in api/errors.h.
// docs/reference/fields-tasks.md lists what is UNIMPLEMENTED.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/field_mask.h"
#include "base/compatibility.h"
#include "engine/commands.h"
#include "front/call_flow.h"
#include "front/call_gate.h"
#include "front/tasks/api.h"
#include "front/tasks/batch_responses.h"
#include "front/tasks/service_accounts.h"
#include "front/tasks/task_codec.h"

namespace sluice::engine {
class Engine;
}
namespace sluice::env {
class Clock;
}

namespace sluice::front {

inline constexpr std::int32_t kQueuesPageMax = 9800;
inline constexpr std::int32_t kTasksPageMax = 1000;
inline constexpr int kBatchCreatesMax = 100;
inline constexpr int kBatchDeletesMax = 1000;
/// A page of tasks ends at this size, since clients reject messages over 4 MiB by default.
inline constexpr std::size_t kTasksPageBytesMax = 3u << 20;

struct TasksDependencies {
  engine::Engine* engine = nullptr;
  env::Clock* clock = nullptr;
  CallGate* gate = nullptr;                        // optional
  CallObserver* observer = nullptr;                // optional
  std::vector<std::string> service_accounts = {};  // empty: all are accepted
  CallAccess* access = nullptr;                    // optional; null: all callers may do everything
  Compatibility compatibility = {};
  BatchResponses* batch_responses = nullptr;  // optional
};

template <typename Api>
class TasksService {
 public:
  explicit TasksService(const TasksDependencies& dependencies);
  TasksService(const TasksService&) = delete;
  TasksService& operator=(const TasksService&) = delete;

  /// All methods: the objects that are passed to the gate and the observer.
  [[nodiscard]] static std::span<const Method> Methods();

  // --- Queues ---
  void ListQueues(typename Api::ListQueuesRequest& request,
                  typename Api::ListQueuesResponse& response, Call& call);
  void GetQueue(typename Api::GetQueueRequest& request, typename Api::Queue& response, Call& call);
  void CreateQueue(typename Api::CreateQueueRequest& request, typename Api::Queue& response,
                   Call& call);
  void UpdateQueue(typename Api::UpdateQueueRequest& request, typename Api::Queue& response,
                   Call& call);
  void DeleteQueue(typename Api::DeleteQueueRequest& request, google::protobuf::Empty& response,
                   Call& call);
  void PurgeQueue(typename Api::PurgeQueueRequest& request, typename Api::Queue& response,
                  Call& call);
  void PauseQueue(typename Api::PauseQueueRequest& request, typename Api::Queue& response,
                  Call& call);
  void ResumeQueue(typename Api::ResumeQueueRequest& request, typename Api::Queue& response,
                   Call& call);

  // --- Tasks ---
  void ListTasks(typename Api::ListTasksRequest& request, typename Api::ListTasksResponse& response,
                 Call& call);
  void GetTask(typename Api::GetTaskRequest& request, typename Api::Task& response, Call& call);
  void CreateTask(typename Api::CreateTaskRequest& request, typename Api::Task& response,
                  Call& call);
  void DeleteTask(typename Api::DeleteTaskRequest& request, google::protobuf::Empty& response,
                  Call& call);
  void RunTask(typename Api::RunTaskRequest& request, typename Api::Task& response, Call& call);

  /// Creates a task for the HTTP target of its queue. REST only. Uses parent, task.name, and the
  /// method, the body and the Content-Type of task.http_request. Errors: FAILED_PRECONDITION for a
  /// queue whose target has no host.
  void BufferTask(typename Api::CreateTaskRequest& request, typename Api::Task& response,
                  Call& call);

  // --- Batches. The operation is done when the call returns ---
  /// Errors: INVALID_ARGUMENT for invalid names and parents. If the queue exists and no task was
  /// created, the first other error of a task. Otherwise the operation contains the errors.
  void BatchCreateTasks(typename Api::BatchCreateTasksRequest& request,
                        google::longrunning::Operation& response, Call& call);
  void BatchDeleteTasks(typename Api::BatchDeleteTasksRequest& request,
                        google::longrunning::Operation& response, Call& call);

  // --- Access policies: stored and returned; CallAccess enforces them ---
  void GetIamPolicy(google::iam::v1::GetIamPolicyRequest& request,
                    google::iam::v1::Policy& response, Call& call);
  void SetIamPolicy(google::iam::v1::SetIamPolicyRequest& request,
                    google::iam::v1::Policy& response, Call& call);
  void TestIamPermissions(google::iam::v1::TestIamPermissionsRequest& request,
                          google::iam::v1::TestIamPermissionsResponse& response, Call& call);
  // --- Encryption keys: not supported ---
  void UpdateCmekConfig(typename Api::UpdateCmekConfigRequest& request,
                        typename Api::CmekConfig& response, Call& call);
  void GetCmekConfig(typename Api::GetCmekConfigRequest& request,
                     typename Api::CmekConfig& response, Call& call);

 private:
  using Context = CallFlow::Context;

  /// Calls `then(context, stats)` with the stats of `queues`, in order of their names and without
  /// deleted queues. Without `is_wanted`, `stats` is empty.
  template <typename Then>
  void WithStats(const Context& context, bool is_wanted, std::vector<QueueName> queues, Then then);

  /// Calls `then(context, StatusOr<core::QueueTargets>)` for the queue that the call is about.
  /// Requires: access control.
  template <typename Then>
  void WithTargets(const Context& context, QueueName queue, Then then);

  /// Encodes `queue` as the caller may see it.
  void ShowQueue(const Context& context, const core::Queue& queue, typename Api::Queue* out) const;
  void SubmitForQueue(const Context& context, engine::Command command,
                      typename Api::Queue& response);
  // For commands whose only argument is the name of a queue or a task.
  template <typename Command, typename Request>
  void QueueCall(const Method& method, Request& request, typename Api::Queue& response, Call& call);
  template <typename Command, typename Request>
  void TaskCall(const Method& method, Request& request, typename Api::Task& response, Call& call);

  // The steps of CreateTask after decoding.
  void SubmitNewTask(const Context& context, engine::CreateTask&& command, TaskView view,
                     typename Api::CreateTaskRequest& request, typename Api::Task& response);
  /// Checks that need neither the queue nor the lane.
  Status CheckNewTask(const Context& context, const core::NewTask& task,
                      std::string_view parent) const;

  // The steps of the batch calls.
  struct NewBatch;
  struct Deletion;
  StatusOr<NewBatch> DecodeBatchCreate(typename Api::BatchCreateTasksRequest& request);
  void SubmitBatch(const Context& context, NewBatch batch,
                   typename Api::BatchCreateTasksRequest& request,
                   google::longrunning::Operation& response);
  /// Encodes the result of a batch, or returns the error of the call.
  Status EncodeBatch(NewBatch& batch, const core::BatchResult& result,
                     typename Api::BatchCreateTasksRequest& request,
                     google::longrunning::Operation& response);
  StatusOr<std::shared_ptr<Deletion>> DecodeBatchDelete(
      const typename Api::BatchDeleteTasksRequest& request);
  void Delete(const Context& context, const std::shared_ptr<Deletion>& deletion,
              google::longrunning::Operation& response);
  void EndDeletion(const Context& context, const Deletion& deletion,
                   const core::Operation& operation, google::longrunning::Operation& response);

  engine::Engine* const engine_;
  env::Clock* const clock_;
  CallFlow flow_;
  CallAccess* const access_;
  const ServiceAccounts accounts_;
  const Compatibility compatibility_;
  BatchResponses* const batch_responses_;
};

extern template class TasksService<ApiV2>;
extern template class TasksService<ApiV2Beta3>;

using TasksServiceV2 = TasksService<ApiV2>;
using TasksServiceV2Beta3 = TasksService<ApiV2Beta3>;

}  // namespace sluice::front
