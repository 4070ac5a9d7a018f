// SPDX-License-Identifier: Apache-2.0
#pragma once

// google.cloud.scheduler.v1.CloudScheduler, over gRPC and REST.
//
// Threading: calls from any thread. Jobs are validated and listed on the worker.
// Ownership: the dependencies outlive it; it outlives its calls.

#include <google/cloud/scheduler/v1/cloudscheduler.pb.h>

#include <span>

#include "api/jobs/job_codec.h"
#include "env/executor.h"
#include "front/rest/rest_api.h"
#include "front/tasks/service.h"
#include "net/grpc_handler.h"

namespace sluice::front {

namespace scheduler = api::scheduler;

inline constexpr std::int32_t kJobsPageMax = 500;

/// As engine::JobOptions::make_publish.
StatusOr<engine::Publish> MakeJobPublish(const core::JobMessage& message,
                                         const core::SchemaCheckNeeded* schema);

class JobsService {
 public:
  JobsService(const TasksDependencies& dependencies, env::Executor* worker)
      : parts_(dependencies),
        worker_(*worker),
        flow_(parts_.gate, parts_.observer, parts_.access),
        accounts_(parts_.service_accounts, parts_.access) {}

  [[nodiscard]] static std::span<const Method> Methods();
  void AddTo(net::GrpcMethods* methods);
  void AddTo(RestApi* rest);

 private:
  using Context = CallFlow::Context;

  void ListJobs(scheduler::ListJobsRequest& request, scheduler::ListJobsResponse& response,
                Call& call);
  void GetJob(scheduler::GetJobRequest& request, scheduler::Job& response, Call& call);
  void CreateJob(scheduler::CreateJobRequest& request, scheduler::Job& response, Call& call);
  void UpdateJob(scheduler::UpdateJobRequest& request, scheduler::Job& response, Call& call);
  void DeleteJob(scheduler::DeleteJobRequest& request, google::protobuf::Empty& response,
                 Call& call);
  void PauseJob(scheduler::PauseJobRequest& request, scheduler::Job& response, Call& call);
  void ResumeJob(scheduler::ResumeJobRequest& request, scheduler::Job& response, Call& call);
  void RunJob(scheduler::RunJobRequest& request, scheduler::Job& response, Call& call);

  template <typename Add>
  void ForEachMethod(Add add);
  /// Serves a call that is one command about the job `name`. `response` may be null.
  void Serve(const Method& method, const std::string& name, Call& call, engine::JobCommand command,
             scheduler::Job* response);
  /// Encodes `job` as the caller may see it.
  void ShowJob(const Context& context, const core::Job& job, scheduler::Job* out) const;
  void Submit(const Context& context, engine::JobCommand command, scheduler::Job* response);
  StatusOr<engine::CreateJob> DecodeCreate(const Context& context,
                                           const scheduler::CreateJobRequest& request) const;
  StatusOr<engine::UpdateJob> DecodeUpdate(const Context& context, const core::Job& present,
                                           const scheduler::UpdateJobRequest& request) const;
  void SubmitUpdate(const Context& context, const core::Job& present,
                    scheduler::UpdateJobRequest& request, scheduler::Job* response);

  const TasksDependencies parts_;
  env::Executor& worker_;
  CallFlow flow_;
  const ServiceAccounts accounts_;
};

}  // namespace sluice::front
