// SPDX-License-Identifier: Apache-2.0
#include "dispatch/request_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/http_headers.h"
#include "base/sluice_headers.h"
#include "base/trace_parent.h"
#include "dispatch/delivery_marks.h"
#include "env/time_zones.h"
#include "sluice/time.h"

namespace sluice::dispatch {
namespace {

// The previous response after an attempt without a known outcome, because the server stopped
// between request and response: the same as for a failed connection.
constexpr std::int32_t kStatusOfLostAttempt = 503;

constexpr std::int64_t kMicrosPerSecond = 1'000'000;
constexpr std::string_view kUserAgent = "User-Agent";

// HTTP and App Engine targets get the same headers by different names, some with different values.
struct Family {
  std::string_view queue_name;
  std::string_view task_name;
  std::string_view retry_count;
  std::string_view execution_count;
  std::string_view eta;
  std::string_view previous_response;
  std::string_view retry_reason;
};

constexpr Family kHttpFamily = {
    kHttpQueueHeader,
    "X-CloudTasks-TaskName",
    "X-CloudTasks-TaskRetryCount",
    "X-CloudTasks-TaskExecutionCount",
    "X-CloudTasks-TaskETA",
    "X-CloudTasks-TaskPreviousResponse",
    "X-CloudTasks-TaskRetryReason",
};
constexpr Family kAppEngineFamily = {
    kAppEngineQueueHeader,         "X-AppEngine-TaskName",
    "X-AppEngine-TaskRetryCount",  "X-AppEngine-TaskExecutionCount",
    "X-AppEngine-TaskETA",         "X-AppEngine-TaskPreviousResponse",
    "X-AppEngine-TaskRetryReason",
};

/// Unix seconds with exactly six decimals.
Status AddEta(std::string_view name, Time schedule_time, HeaderLines* headers) {
  const std::int64_t micros = std::max<std::int64_t>(ToMicros(schedule_time), 0);
  return headers->Add(
      name, fmt::format("{}.{:06}", micros / kMicrosPerSecond, micros % kMicrosPerSecond));
}

Status AddNumber(std::string_view name, std::int64_t number, HeaderLines* headers) {
  const fmt::format_int text(number);
  return headers->Add(name, std::string_view(text.data(), text.size()));
}

/// For a retry: the response to the previous attempt.
Status AddPrevious(const Family& family, const core::TaskProgress& progress, bool is_app_engine,
                   HeaderLines* headers) {
  if (is_app_engine) {
    const bool has_response = progress.previous_response != 0;
    SLUICE_RETURN_IF_ERROR(
        AddNumber(family.previous_response, progress.previous_response, headers));
    return headers->Add(family.retry_reason, has_response ? "App Error" : "Instance Unavailable");
  }
  const std::int32_t previous =
      progress.previous_response == 0 ? kStatusOfLostAttempt : progress.previous_response;
  SLUICE_RETURN_IF_ERROR(AddNumber(family.previous_response, previous, headers));
  return headers->Add(family.retry_reason, "");
}

const core::Header* Find(const std::vector<core::Header>& headers, std::string_view name) {
  const auto found = std::find_if(headers.begin(), headers.end(), [name](const auto& header) {
    return IsSameHeader(header.name, name);
  });
  return found == headers.end() ? nullptr : &*found;
}

/// Of the names with the prefix of Cloud Tasks, only those that the service may set are reserved,
/// whether or not this attempt has them.
bool IsReserved(std::string_view name) {
  constexpr std::string_view kPrefix = "X-CloudTasks-";
  if (!IsSameHeader(name.substr(0, kPrefix.size()), kPrefix)) return IsServiceHeader(name);
  const Family& own = kHttpFamily;
  const std::array names = {own.queue_name,      own.task_name, own.retry_count,
                            own.execution_count, own.eta,       own.previous_response,
                            own.retry_reason};
  return std::any_of(names.begin(), names.end(),
                     [name](std::string_view each) { return IsSameHeader(each, name); });
}

/// A queue may store a value with line breaks. They and other control bytes become spaces.
Status AddOverride(std::string_view name, std::string value, HeaderLines* headers) {
  std::replace_if(
      value.begin(), value.end(), [](char c) { return !IsValidHeaderValue({&c, 1}); }, ' ');
  return headers->Add(name, value);
}

/// The task's headers, overridden by the queue's, without those reserved for the service. Of
/// several overrides with one name the last applies; one without a valid name is skipped.
Status AddCallers(const std::vector<core::Header>& task, const std::vector<core::Header>& queue,
                  HeaderLines* headers) {
  struct Override {
    const core::Header* header = nullptr;
    bool is_added = false;
  };
  std::map<std::string, Override> overrides;  // by name in lower case
  for (const core::Header& header : queue) {
    if (!IsValidHeaderName(header.name) || IsReserved(header.name)) continue;
    overrides[absl::AsciiStrToLower(header.name)].header = &header;
  }
  const auto find = [&overrides](const std::string& name) -> Override* {
    if (overrides.empty()) return nullptr;
    const auto entry = overrides.find(absl::AsciiStrToLower(name));
    return entry == overrides.end() ? nullptr : &entry->second;
  };
  for (const core::Header& header : task) {
    if (Override* const found = find(header.name); found != nullptr) {
      found->is_added = true;
      SLUICE_RETURN_IF_ERROR(AddOverride(header.name, found->header->value, headers));
    } else if (!IsReserved(header.name)) {
      SLUICE_RETURN_IF_ERROR(headers->Add(header.name, header.value));
    }
  }
  for (const core::Header& header : queue) {
    const Override* const found = find(header.name);
    if (found == nullptr || found->header != &header || found->is_added) continue;
    SLUICE_RETURN_IF_ERROR(AddOverride(header.name, header.value, headers));
  }
  return {};
}

Status AddJobHeaders(const core::StartAttempt& attempt, HeaderLines* headers) {
  // Google reports the time with the Pacific offset, whatever the zone of the job.
  static const absl::TimeZone kPacific =
      env::LoadTimeZone("America/Los_Angeles").value_or(absl::UTCTimeZone());
  const core::TaskBody& body = *attempt.task.body;
  SLUICE_RETURN_IF_ERROR(AddCallers(body.request.headers, {}, headers));
  if (const core::Header* agent = Find(body.request.headers, kUserAgent))
    SLUICE_RETURN_IF_ERROR(headers->Add(kUserAgent, agent->value));
  if (body.request.app_engine) SLUICE_RETURN_IF_ERROR(headers->Add("X-Appengine-Cron", "true"));
  SLUICE_RETURN_IF_ERROR(headers->Add(kJobHeader, "true"));
  SLUICE_RETURN_IF_ERROR(
      headers->Add(kJobNameHeader, attempt.job.substr(attempt.job.rfind('/') + 1)));
  return headers->Add(kJobTimeHeader, absl::FormatTime(body.schedule_time, kPacific));
}

}  // namespace

Status AddAttemptHeaders(const core::StartAttempt& attempt, HeaderLines* headers) {
  if (!attempt.job.empty()) return AddJobHeaders(attempt, headers);
  const core::TaskProgress& progress = attempt.task.progress;
  const core::TaskBody& body = *attempt.task.body;
  const bool is_app_engine = body.request.app_engine.has_value();
  const Family& family = is_app_engine ? kAppEngineFamily : kHttpFamily;
  static const std::vector<core::Header> kNone;
  SLUICE_RETURN_IF_ERROR(AddCallers(
      body.request.headers, is_app_engine ? kNone : attempt.targets.http().headers, headers));
  if (attempt.omits_key_headers) {
    headers->Remove(kKeyHeader);
    headers->Remove(kKeyLimitsHeader);
  }
  if (attempt.omits_option_headers) {
    headers->Remove(kFlowControlHeader);
    headers->Remove(kQueueOptionsHeader);
  }
  if (attempt.wants_result) headers->Remove(kReferenceHeader);
  const std::string& trace = body.request.trace_parent;
  if (!trace.empty() && !headers->Has(kTraceParentHeader)) {
    SLUICE_RETURN_IF_ERROR(headers->Add(kTraceParentHeader, trace));
  }
  // Stored with the caller's headers.
  const core::Header* stored = is_app_engine ? Find(body.request.headers, kUserAgent) : nullptr;
  const std::string_view agent = attempt.user_agent.empty() ? kTaskUserAgent : attempt.user_agent;
  SLUICE_RETURN_IF_ERROR(
      headers->Add(kUserAgent, stored != nullptr ? std::string_view(stored->value) : agent));
  SLUICE_RETURN_IF_ERROR(headers->Add(family.queue_name, attempt.queue.queue_id));
  SLUICE_RETURN_IF_ERROR(headers->Add(family.task_name, body.task_id));
  const std::int32_t retry_count = std::max(progress.dispatch_count - 1, 0);
  SLUICE_RETURN_IF_ERROR(AddNumber(family.retry_count, retry_count, headers));
  SLUICE_RETURN_IF_ERROR(
      AddNumber(family.execution_count,
                is_app_engine ? progress.response_count : progress.execution_count, headers));
  // The schedule time of the task may already be that of the next attempt.
  const Time eta = progress.last_attempt.has_value() ? progress.last_attempt->schedule_time
                                                     : progress.schedule_time;
  SLUICE_RETURN_IF_ERROR(AddEta(family.eta, eta, headers));
  return retry_count == 0 ? Status() : AddPrevious(family, progress, is_app_engine, headers);
}

}  // namespace sluice::dispatch
