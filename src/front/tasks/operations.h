// SPDX-License-Identifier: Apache-2.0
#pragma once

// google.longrunning.Operations for the batch calls of CloudTasks. An operation is done when the
// batch call returns, so that clients cannot wait for it or cancel it. As in Google's service, only
// GetOperation is implemented.
//
// Threading: calls from any thread, replies on the engine's lane.
// Ownership: engine, gate and observer outlive it; it outlives its calls.

#include <span>

#include "front/call_flow.h"
#include "front/tasks/service.h"
#include "google/longrunning/operations.pb.h"

namespace sluice::front {

namespace longrunning = google::longrunning;

class OperationsService {
 public:
  explicit OperationsService(const TasksDependencies& dependencies)
      : engine_(dependencies.engine),
        flow_(dependencies.gate, dependencies.observer, dependencies.access),
        compatibility_(dependencies.compatibility),
        responses_(dependencies.batch_responses) {}
  OperationsService(const OperationsService&) = delete;
  OperationsService& operator=(const OperationsService&) = delete;

  [[nodiscard]] static std::span<const Method> Methods();

  /// Errors: INVALID_ARGUMENT; NOT_FOUND, also for operations that have expired.
  void GetOperation(longrunning::GetOperationRequest& request, longrunning::Operation& response,
                    Call& call);

  // --- Not implemented: PERMISSION_DENIED, as in Google's service ---
  void ListOperations(longrunning::ListOperationsRequest& request,
                      longrunning::ListOperationsResponse& response, Call& call);
  void DeleteOperation(longrunning::DeleteOperationRequest& request,
                       google::protobuf::Empty& response, Call& call);
  void CancelOperation(longrunning::CancelOperationRequest& request,
                       google::protobuf::Empty& response, Call& call);
  void WaitOperation(longrunning::WaitOperationRequest& request, longrunning::Operation& response,
                     Call& call);

 private:
  void Refuse(const Method& method, std::string_view resource, Call& call);

  engine::Engine* const engine_;
  CallFlow flow_;
  const Compatibility compatibility_;
  const BatchResponses* const responses_;
};

}  // namespace sluice::front
