// SPDX-License-Identifier: Apache-2.0
#include "front/jobs/service.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/functional/function_ref.h"
#include "api/errors.h"
#include "api/jobs/job_targets.h"
#include "api/pubsub/schema_cache.h"
#include "front/access/hidden_credentials.h"
#include "front/grpc_call.h"
#include "front/tasks/engine_call.h"
#include "front/tasks/names.h"
#include "front/tasks/page_token.h"
#include "sluice/env/system.h"

namespace sluice::front {
namespace {

constexpr std::string_view kSchedulerService = "google.cloud.scheduler.v1.CloudScheduler";
constexpr std::string_view kJobType = "cloudscheduler.googleapis.com/Job";
/// A page ends after this size, so that it stays below the 4 MiB that clients accept by default.
constexpr std::size_t kJobsPageBytes = 2u << 20;

constexpr std::array<Method, 8> kJobMethods{{
    {kSchedulerService, "ListJobs"},
    {kSchedulerService, "GetJob"},
    {kSchedulerService, "CreateJob"},
    {kSchedulerService, "UpdateJob"},
    {kSchedulerService, "DeleteJob"},
    {kSchedulerService, "PauseJob"},
    {kSchedulerService, "ResumeJob"},
    {kSchedulerService, "RunJob"},
}};

const Method& JobMethod(std::string_view name) {
  return *std::ranges::find(kJobMethods, name, &Method::name);
}

Listing ListingOfJobs(const scheduler::ListJobsRequest& request) {
  return {"scheduler.ListJobs", request.parent(), ""};
}

/// Asks for one more than a page, to learn whether another page follows.
StatusOr<engine::ListJobs> DecodeJobListing(const scheduler::ListJobsRequest& request, Time now) {
  SLUICE_RETURN_IF_ERROR(ReadLocationName(request.parent(), "parent").status());
  SLUICE_ASSIGN_OR_RETURN(const std::size_t size, PageSize(request.page_size(), kJobsPageMax));
  SLUICE_ASSIGN_OR_RETURN(const std::string after,
                          ReadPageToken(ListingOfJobs(request), request.page_token(), now));
  const std::string prefix = request.parent() + "/jobs/";
  return engine::ListJobs{prefix, prefix + after, size + 1};
}

/// Returns the id of the last job, or nothing on the last page.
std::string EncodeJobPage(const std::vector<core::Job>& jobs, const engine::ListJobs& list,
                          scheduler::ListJobsResponse* response,
                          absl::FunctionRef<void(const core::Job&, scheduler::Job*)> encode) {
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    if (i + 1 == list.count_max || bytes > kJobsPageBytes)
      return jobs[i - 1].name.substr(list.prefix.size());
    scheduler::Job* const added = response->add_jobs();
    encode(jobs[i], added);
    bytes += added->ByteSizeLong();
  }
  return "";
}

}  // namespace

StatusOr<engine::Publish> MakeJobPublish(const core::JobMessage& message,
                                         const core::SchemaCheckNeeded* schema) {
  SLUICE_ASSIGN_OR_RETURN(const TopicName topic, TopicName::Parse(message.topic));
  const auto messages = api::MessagesOfJob(message);
  if (schema == nullptr) return engine::Publish{topic, api::StoredMessages(messages, {}, {}), {}};
  SLUICE_ASSIGN_OR_RETURN(const auto accepted, api::ParseTopicSchemas(*schema));
  SLUICE_ASSIGN_OR_RETURN(const auto revisions, api::ValidateMessages(*accepted, messages));
  return engine::Publish{topic, api::StoredMessages(messages, accepted->stamp, revisions),
                         accepted->stamp};
}

std::span<const Method> JobsService::Methods() { return kJobMethods; }

template <typename Add>
void JobsService::ForEachMethod(Add add) {
  add("ListJobs", &JobsService::ListJobs);
  add("GetJob", &JobsService::GetJob);
  add("CreateJob", &JobsService::CreateJob);
  add("UpdateJob", &JobsService::UpdateJob);
  add("DeleteJob", &JobsService::DeleteJob);
  add("PauseJob", &JobsService::PauseJob);
  add("ResumeJob", &JobsService::ResumeJob);
  add("RunJob", &JobsService::RunJob);
}

void JobsService::AddTo(net::GrpcMethods* methods) {
  GrpcService service(kSchedulerService, methods);
  ForEachMethod([&](const char* name, auto method) { service.Add(name, this, method); });
}

void JobsService::AddTo(RestApi* rest) {
  const google::protobuf::ServiceDescriptor& service =
      *scheduler::GetJobRequest::descriptor()->file()->service(0);
  ForEachMethod([&](const char* name, auto method) { rest->Add(service, name, this, method); });
}

void JobsService::ShowJob(const Context& context, const core::Job& job, scheduler::Job* out) const {
  api::EncodeJob(job, out);
  if (!flow_.MayReadCredentials(*context.call, "cloudscheduler.jobs.update", job.name, "",
                                parts_.compatibility))
    HideCredentialsOfJob(out);
}

void JobsService::Submit(const Context& context, engine::JobCommand command,
                         scheduler::Job* response) {
  SubmitCommand(*parts_.engine, flow_, context, std::move(command), kJobType,
                [this, response](const Context& last, engine::Result& result) {
                  const core::Job& job = Expect<core::Job>(result);
                  last.call->change().resource = job.name;
                  if (response != nullptr) ShowJob(last, job, response);
                  flow_.End(last, absl::OkStatus());
                });
}

void JobsService::Serve(const Method& method, const std::string& name, Call& call,
                        engine::JobCommand command, scheduler::Job* response) {
  flow_.Begin(method, name, call,
              [this, command = std::move(command), response](const Context& context) {
                const Status valid = JobName::Parse(context.resource).status();
                if (valid.ok()) {
                  Submit(context, command, response);
                } else {
                  flow_.End(context, api::AtField("name", valid));
                }
              });
}

void JobsService::GetJob(scheduler::GetJobRequest& request, scheduler::Job& response, Call& call) {
  Serve(JobMethod("GetJob"), request.name(), call, engine::GetJob{request.name()}, &response);
}

void JobsService::DeleteJob(scheduler::DeleteJobRequest& request,
                            google::protobuf::Empty& /*response*/, Call& call) {
  Serve(JobMethod("DeleteJob"), request.name(), call, engine::DeleteJob{request.name()}, nullptr);
}

void JobsService::PauseJob(scheduler::PauseJobRequest& request, scheduler::Job& response,
                           Call& call) {
  Serve(JobMethod("PauseJob"), request.name(), call, engine::SetJobPaused{request.name(), true},
        &response);
}

void JobsService::ResumeJob(scheduler::ResumeJobRequest& request, scheduler::Job& response,
                            Call& call) {
  Serve(JobMethod("ResumeJob"), request.name(), call, engine::SetJobPaused{request.name(), false},
        &response);
}

void JobsService::RunJob(scheduler::RunJobRequest& request, scheduler::Job& response, Call& call) {
  Serve(JobMethod("RunJob"), request.name(), call, engine::RunJob{request.name()}, &response);
}

void JobsService::ListJobs(scheduler::ListJobsRequest& request,
                           scheduler::ListJobsResponse& response, Call& call) {
  flow_.Begin(JobMethod("ListJobs"), request.parent(), call,
              [this, &request, &response](const Context& context) {
                const StatusOr<engine::ListJobs> list =
                    DecodeJobListing(request, parts_.clock->Now());
                if (!list.ok()) return flow_.End(context, list.status());
                const auto respond = [this, context, list = *list, &request,
                                      &response](const std::vector<core::Job>& jobs) {
                  const std::string last = EncodeJobPage(
                      jobs, list, &response, std::bind_front(&JobsService::ShowJob, this, context));
                  if (!last.empty())
                    response.set_next_page_token(
                        MakePageToken(ListingOfJobs(request), last, parts_.clock->Now()));
                  flow_.End(context, absl::OkStatus());
                };
                SubmitCommand(*parts_.engine, flow_, context, engine::JobCommand(*list), kJobType,
                              [this, respond](const Context&, engine::Result& result) {
                                worker_.Post(std::bind_front(
                                    respond, std::move(Expect<std::vector<core::Job>>(result))));
                              });
              });
}

StatusOr<engine::CreateJob> JobsService::DecodeCreate(
    const Context& context, const scheduler::CreateJobRequest& request) const {
  SLUICE_ASSIGN_OR_RETURN(const LocationName parent, ReadLocationName(request.parent(), "parent"));
  const std::string name =
      request.job().name().empty()
          ? fmt::format("{}/jobs/{}", request.parent(), env::SystemRandom().Bits())
          : request.job().name();
  const StatusOr<JobName> parsed = JobName::Parse(name);
  if (!parsed.ok()) return api::AtField("name", parsed.status());
  if (parsed->location != parent)
    return api::InvalidJobField("name", "must begin with " + request.parent());
  SLUICE_ASSIGN_OR_RETURN(
      core::JobDefinition job,
      api::DecodeJob(request.job(), parent, parts_.clock->Now(), parts_.compatibility));
  if (job.request() != nullptr)
    SLUICE_RETURN_IF_ERROR(accounts_.CheckJob(context, job.request()->token));
  return engine::CreateJob{name, std::make_shared<const core::JobDefinition>(std::move(job))};
}

void JobsService::CreateJob(scheduler::CreateJobRequest& request, scheduler::Job& response,
                            Call& call) {
  flow_.Begin(JobMethod("CreateJob"), request.parent(), call,
              [this, &request, &response](const Context& context) {
                worker_.Post([this, context, &request, &response] {
                  StatusOr<engine::CreateJob> command = DecodeCreate(context, request);
                  if (command.ok()) {
                    Submit(context, *std::move(command), &response);
                  } else {
                    flow_.End(context, command.status());
                  }
                });
              });
}

StatusOr<engine::UpdateJob> JobsService::DecodeUpdate(
    const Context& context, const core::Job& present,
    const scheduler::UpdateJobRequest& request) const {
  SLUICE_ASSIGN_OR_RETURN(scheduler::Job merged,
                          api::MergeJob(present, request.job(), request.update_mask()));
  SLUICE_ASSIGN_OR_RETURN(core::JobDefinition job,
                          api::DecodeJob(std::move(merged), JobName::Parse(present.name)->location,
                                         parts_.clock->Now(), parts_.compatibility));
  const core::JobSettings& before = present.definition->settings;
  job.settings.is_from_cron_file = before.is_from_cron_file;
  // A caller who changes the request decides what is done with its token.
  if (job.request() != nullptr && job.settings.target != before.target)
    SLUICE_RETURN_IF_ERROR(accounts_.CheckJob(context, job.request()->token));
  return engine::UpdateJob{present.name, present.definition,
                           std::make_shared<const core::JobDefinition>(std::move(job))};
}

void JobsService::SubmitUpdate(const Context& context, const core::Job& present,
                               scheduler::UpdateJobRequest& request, scheduler::Job* response) {
  const StatusOr<engine::UpdateJob> command = DecodeUpdate(context, present, request);
  if (!command.ok()) return flow_.End(context, command.status());
  const core::JobMessage* const message = command->definition->message();
  if (message == nullptr || parts_.access == nullptr) return Submit(context, *command, response);
  // A request can change the message without naming its topic, so access is decided again with
  // that.
  request.mutable_job()->mutable_pubsub_target()->set_topic_name(message->topic);
  parts_.access->DecideLater({context.method, context.resource, context.call->caller(), &request},
                             [this, context, update = *command, response](const Status& verdict) {
                               if (verdict.ok()) {
                                 Submit(context, update, response);
                               } else {
                                 flow_.End(context, verdict);
                               }
                             });
}

void JobsService::UpdateJob(scheduler::UpdateJobRequest& request, scheduler::Job& response,
                            Call& call) {
  flow_.Begin(
      JobMethod("UpdateJob"), request.job().name(), call,
      [this, &request, &response](const Context& context) {
        if (const Status valid = JobName::Parse(context.resource).status(); !valid.ok())
          return flow_.End(context, api::AtField("name", valid));
        SubmitCommand(
            *parts_.engine, flow_, context,
            engine::JobCommand(engine::GetJob{request.job().name()}), kJobType,
            [this, &request, &response](const Context& next, engine::Result& result) {
              worker_.Post([this, next, present = std::move(Expect<core::Job>(result)), &request,
                            &response] { SubmitUpdate(next, present, request, &response); });
            });
      });
}

}  // namespace sluice::front
