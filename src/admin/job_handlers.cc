// SPDX-License-Identifier: Apache-2.0
#include "admin/job_handlers.h"

#include <utility>

#include "admin/explain/job.h"
#include "admin/text_filter.h"
#include "api/jobs/job_codec.h"
#include "sluice/env/clock.h"

namespace sluice::admin::handlers {
namespace {

StatusOr<engine::ListJobs> ParseJobQuery(std::string_view body) {
  requests::ListJobs fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  engine::ListJobs query{.count_max = kJobsPerPage};
  query.prefix = fields.project.value_or("");
  if (!query.prefix.empty()) {
    if (!query.prefix.starts_with("projects/")) query.prefix.insert(0, "projects/");
    query.prefix += '/';
  }
  query.after = fields.page_token.value_or("");
  const std::string text = fields.filter.value_or("");
  const bool failing = fields.failing.value_or(false);
  const bool paused = fields.paused.value_or(false);
  query.filter = [filter = TextFilter(text), failing, paused](const core::Job& job, core::JobTime) {
    const bool has_status = (failing && job.is_failing()) || (paused && job.progress.is_paused);
    return (has_status || (!failing && !paused)) &&
           (filter.Matches(job.name) || filter.Matches(job.definition->settings.description));
  };
  return query;
}

StatusOr<responses::JobPreview> Preview(std::string_view body, Time now, bool is_strict) {
  requests::PreviewJob fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  core::JobDefinition job;
  job.settings.schedule = fields.schedule;
  job.settings.time_zone = fields.time_zone.value_or("");
  SLUICE_RETURN_IF_ERROR(api::DecodeJobSchedule(now, Compatibility(is_strict), &job));
  return PreviewOf(job, now);
}

StatusOr<engine::RunJob> ParseRunJob(std::string_view body) {
  requests::RunJob fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_RETURN_IF_ERROR(JobName::Parse(fields.job).status());
  return engine::RunJob{std::move(fields.job), /*ignores_pause=*/true};
}

}  // namespace

AsyncResponse PreviewJob(Context& api, const Request& request, Steps& steps) {
  co_await steps.MoveToWorker();  // A time zone may have to be read from the disk.
  SLUICE_CO_ASSIGN_OR_RETURN(const auto preview,
                             Preview(request.body, api.parts.clock->Now(), api.parts.is_strict));
  co_return OkResponse(preview);
}

AsyncResponse RunJobOnce(Context& /*api*/, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(const engine::RunJob run, ParseRunJob(request.body));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto job, co_await steps.Run<core::Job>(run));
  co_return OkResponse(JobRow(job));
}

AsyncResponse ListJobs(Context& /*api*/, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(const engine::ListJobs query, ParseJobQuery(request.body));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto jobs, co_await steps.Run<std::vector<core::Job>>(query));
  responses::JobPage page;
  for (const core::Job& job : jobs) page.jobs.push_back(JobRow(job));
  if (jobs.size() == kJobsPerPage) page.next_page_token = jobs.back().name;
  co_return OkResponse(page);
}

}  // namespace sluice::admin::handlers
