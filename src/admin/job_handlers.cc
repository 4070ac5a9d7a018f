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

void PreviewJob(Context& api, const Request& request, const Respond& respond) {
  api.parts.worker->Post([&api, body = request.body, respond] {  // it may read a zone from the disk
    const StatusOr<responses::JobPreview> preview =
        Preview(body, api.parts.clock->Now(), api.parts.is_strict);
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
