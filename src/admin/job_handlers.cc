// SPDX-License-Identifier: Apache-2.0
#include "admin/job_handlers.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "admin/explain/job.h"
#include "admin/text_filter.h"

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
  query.filter = [filter = TextFilter(text), only_failing](const core::Job& job, Time) {
    return (!only_failing || job.is_failing()) &&
           (filter.Matches(job.name) || filter.Matches(job.definition->settings.description));
  };
  return query;
}

}  // namespace

void ListJobs(Context& api, const Request& request, const Respond& respond) {
  StatusOr<engine::ListJobs> query = ParseJobQuery(request.body);
  if (!query.ok()) return respond(ErrorResponse(query.status()));
  SubmitOne<std::vector<core::Job>>(api, engine::JobCommand(*std::move(query)), respond,
                                    [&api, respond](const auto& jobs) {
                                      responses::JobPage page;
                                      for (const core::Job& job : jobs)
                                        page.jobs.push_back(JobRow(job, api.parts.engine->now()));
                                      if (jobs.size() == kJobsPerPage)
                                        page.next_page_token = jobs.back().name;
                                      respond(OkResponse(page));
                                    });
}

}  // namespace sluice::admin::handlers
