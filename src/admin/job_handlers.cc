// SPDX-License-Identifier: Apache-2.0
#include "admin/job_handlers.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "admin/explain/job.h"
#include "admin/text_filter.h"
#include "api/jobs/job_codec.h"
#include "sluice/env/clock.h"

namespace sluice::admin::handlers {
namespace {

StatusOr<engine::ListJobs> ParseJobQuery(std::string_view body) {
  SLUICE_ASSIGN_OR_RETURN(const auto json,
                          ParseObject(body, {"project", "filter", "failing", "page_token"}));
  engine::ListJobs query{.count_max = kJobsPerPage};
  SLUICE_ASSIGN_OR_RETURN(query.prefix, OptionalText(json, "project"));
  if (!query.prefix.empty()) {
    if (!query.prefix.starts_with("projects/")) query.prefix.insert(0, "projects/");
    query.prefix += '/';
  }
  SLUICE_ASSIGN_OR_RETURN(query.after, OptionalText(json, "page_token"));
  SLUICE_ASSIGN_OR_RETURN(const std::string text, OptionalText(json, "filter"));
  SLUICE_ASSIGN_OR_RETURN(const bool only_failing, OptionalFlag(json, "failing"));
  query.filter = [filter = TextFilter(text), only_failing](const core::Job& job, core::JobTime) {
    return (!only_failing || job.is_failing()) &&
           (filter.Matches(job.name) || filter.Matches(job.definition->settings.description));
  };
  return query;
}

StatusOr<responses::JobPreview> Preview(std::string_view body, Time now) {
  SLUICE_ASSIGN_OR_RETURN(const auto json, ParseObject(body, {"schedule", "time_zone"}));
  core::JobDefinition job;
  SLUICE_ASSIGN_OR_RETURN(job.settings.schedule, OptionalText(json, "schedule"));
  SLUICE_ASSIGN_OR_RETURN(job.settings.time_zone, OptionalText(json, "time_zone"));
  SLUICE_RETURN_IF_ERROR(api::DecodeJobSchedule(now, {}, &job));
  return PreviewOf(job, now);
}

StatusOr<engine::RunJob> ParseRunJob(std::string_view body) {
  SLUICE_ASSIGN_OR_RETURN(const auto json, ParseObject(body, {"job"}));
  SLUICE_ASSIGN_OR_RETURN(std::string name, OptionalText(json, "job"));
  SLUICE_RETURN_IF_ERROR(JobName::Parse(name).status());
  return engine::RunJob{std::move(name), /*ignores_pause=*/true};
}

}  // namespace

void PreviewJob(Context& api, const Request& request, const Respond& respond) {
  api.parts.worker->Post([&api, body = request.body, respond] {  // it may read a zone from the disk
    const StatusOr<responses::JobPreview> preview = Preview(body, api.parts.clock->Now());
    respond(preview.ok() ? OkResponse(*preview) : ErrorResponse(preview.status()));
  });
}

void RunJobOnce(Context& api, const Request& request, const Respond& respond) {
  const StatusOr<engine::RunJob> run = ParseRunJob(request.body);
  if (!run.ok()) return respond(ErrorResponse(run.status()));
  SubmitOne<core::Job>(api, engine::JobCommand(*run), respond,
                       [respond](const core::Job& job) { respond(OkResponse(JobRow(job))); });
}

void ListJobs(Context& api, const Request& request, const Respond& respond) {
  StatusOr<engine::ListJobs> query = ParseJobQuery(request.body);
  if (!query.ok()) return respond(ErrorResponse(query.status()));
  SubmitOne<std::vector<core::Job>>(api, engine::JobCommand(*std::move(query)), respond,
                                    [respond](const auto& jobs) {
                                      responses::JobPage page;
                                      for (const core::Job& job : jobs)
                                        page.jobs.push_back(JobRow(job));
                                      if (jobs.size() == kJobsPerPage)
                                        page.next_page_token = jobs.back().name;
                                      respond(OkResponse(page));
                                    });
}

}  // namespace sluice::admin::handlers
