// SPDX-License-Identifier: Apache-2.0
#include "cli/resources.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "base/duration_text.h"
#include "base/printable.h"
#include "base/text.h"
#include "base/value_text.h"
#include "cli/admin_client.h"
#include "cli/display.h"
#include "cli/terminal.h"
#include "sluice/env/system.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

std::string LeafText(const Json& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();
}

std::string FieldText(const std::string& path, const Json& value) {
  if (path.ends_with("equest.body")) return DataText(LeafText(value));
  if (path == "stats.effectiveExecutionRate" && value.is_number()) {
    return RateText(value.get<double>());
  }
  return LeafText(value);
}

using Rows = std::vector<std::pair<std::string, std::string>>;

void AppendRows(const std::string& path, const Json& value, Rows* rows) {
  if (value.is_object() && !value.empty()) {
    for (const auto& [member, inner] : value.items()) {
      AppendRows(path.empty() ? member : path + "." + member, inner, rows);
    }
  } else if (value.is_array()) {
    for (std::size_t i = 0; i < value.size(); ++i) {
      AppendRows(fmt::format("{}[{}]", path, i), value[i], rows);
    }
  } else {
    rows->emplace_back(Printable(path), FieldText(path, value));
  }
}

}  // namespace

void AddServerOption(CLI::App* command, std::string* server) {
  // Does not use CLI11's `envname`: if several commands share a variable, the variable of another
  // command would override the flag of this one.
  if (const char* const given = std::getenv("SLUICE_SERVER");  // NOLINT(concurrency-mt-unsafe)
      given != nullptr && *given != '\0') {
    *server = given;
  } else {
    *server = "127.0.0.1:8085";
  }
  command->add_option("--server", *server, "HOST:PORT or URL of the server [SLUICE_SERVER]")
      ->capture_default_str();
}

std::string CheckCount(const std::string& text) {
  const bool is_count = std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; }) &&
                        text.find_first_not_of('0') != std::string::npos;
  return is_count ? "" : fmt::format("\"{}\" is not a positive integer", text);
}

void AddLimitOption(CLI::App* command, std::uint64_t* limit) {
  command->add_option("--limit", *limit, "Print at most this many entries")->check(&CheckCount);
}

void AddJsonFlag(CLI::App* command, bool* is_json) {
  command->add_flag("--json", *is_json, "Print JSON, one object per line");
}

std::string CheckNotEmpty(const std::string& text) {
  return text.empty() ? "the value is empty" : "";
}

void AddSearchOption(CLI::App* command, std::string* text, const char* help) {
  command->add_option("--search,--filter", *text, help)->check(&CheckNotEmpty);
}

StatusOr<std::string> ParseMoment(std::string_view flag, const std::string& text) {
  if (ParseTime(text).ok()) return text;
  if (const StatusOr<Duration> ago = ParseSpan(flag, text); ago.ok()) {
    return TimeText(env::SystemClock().Now() - *ago);
  }
  return InvalidArgument(
      "--{} {}: expected a time such as 2030-01-31T10:00:00Z, or a duration before now such as 2h",
      flag, text);
}

void FlushOutput() {
  if (std::fflush(stdout) != 0) throw std::system_error(errno, std::generic_category());
}

void AddSpanFlag(CLI::App* command, const char* name, std::string* value, const char* help) {
  command->add_option(name, *value, help)->capture_default_str()->type_name("DURATION");
}

StatusOr<Duration> ParseSpan(std::string_view flag, const std::string& text) {
  const std::optional<Duration> span = ParseDurationText(text);
  if (!span || *span < absl::ZeroDuration() || *span == absl::InfiniteDuration()) {
    return InvalidArgument("--{} {}: expected a duration such as 30s, 5m or 2d", flag, text);
  }
  return *span;
}

StatusOr<std::int64_t> ParseSeconds(std::string_view flag, const std::string& text) {
  SLUICE_ASSIGN_OR_RETURN(const Duration span, ParseSpan(flag, text));
  if (span == absl::Trunc(span, absl::Seconds(1))) return absl::ToInt64Seconds(span);
  return InvalidArgument("--{} {}: expected a whole number of seconds", flag, text);
}

ExitCode Fail(const Status& status) {
  PrintError("{}", Message(status));
  return absl::IsInvalidArgument(status) ? ExitCode::kUsage : ExitCode::kFailure;
}

StatusOr<Json> PublicApi::Get(std::string_view name, std::string_view query) const {
  return CallAdmin(To(name, query));
}

StatusOr<Json> PublicApi::Call(std::string_view name, std::string_view verb,
                               const Json& body) const {
  return Create(fmt::format("{}:{}", name, verb), body);
}

StatusOr<Json> PublicApi::Create(std::string_view collection, const Json& resource) const {
  AdminRequest request = To(collection);
  request.json_body = BodyOf(resource);
  return CallAdmin(request);
}

StatusOr<Json> PublicApi::Put(std::string_view name, const Json& resource) const {
  AdminRequest request = To(name);
  request.json_body = BodyOf(resource);
  request.method = "PUT";
  return CallAdmin(request);
}

StatusOr<Json> PublicApi::Patch(std::string_view name, std::string_view query,
                                const Json& body) const {
  AdminRequest request = To(name, query);
  request.json_body = BodyOf(body);
  request.method = "PATCH";
  return CallAdmin(request);
}

Status PublicApi::Delete(std::string_view name) const {
  AdminRequest request = To(name);
  request.method = "DELETE";
  return CallAdmin(request).status();
}

AdminRequest PublicApi::To(std::string_view path, std::string_view query) const {
  AdminRequest request;
  request.server = server_;
  request.path = root_;
  AppendPercentEncoded(path, "-_.~/:", &request.path);  // ids may have a percent sign
  if (!query.empty()) request.path.append("?").append(query);
  return request;
}

Status PublicApi::List(std::string_view parent, std::string_view member, std::string_view query,
                       std::uint64_t* left, const std::function<void(const Json&)>& each) const {
  const std::string path = fmt::format("{}/{}", parent, member);
  std::string token;
  while (*left > 0) {
    // Without a limit use the service's default page size.
    std::string page_query = *left < kPageMax ? fmt::format("pageSize={}", *left) : "";
    const auto add = [&page_query](std::string_view parameter) {
      if (!page_query.empty() && !parameter.empty()) page_query += '&';
      page_query += parameter;
    };
    add(query);
    if (!token.empty()) {
      add("pageToken=");
      AppendPercentEncoded(token, kUnreservedMarks, &page_query);
    }
    SLUICE_ASSIGN_OR_RETURN(const Json page, Get(path, page_query));
    for (const Json& item : page.value(member, Json::array())) {
      if (*left == 0) break;
      each(item);
      --*left;
    }
    token = page.value("nextPageToken", "");
    if (token.empty()) break;
  }
  return absl::OkStatus();
}

std::string ValueText(const Json& resource, const char* pointer, std::string_view otherwise) {
  const Json::json_pointer place(pointer);
  return resource.contains(place) ? LeafText(resource.at(place)) : std::string(otherwise);
}

void PrintResource(const Json& resource, bool is_json) {
  if (is_json) return PrintJson(resource);
  Rows rows;
  AppendRows("", resource, &rows);
  std::stable_partition(rows.begin(), rows.end(),
                        [](const auto& row) { return row.first == "name"; });
  std::size_t width = 0;
  for (const auto& [path, value] : rows) width = std::max(width, path.size());
  for (const auto& [path, value] : rows) PrintLine("{:<{}}  {}", path, width, value);
}

void PrintName(const Json& resource, bool is_json) {
  if (is_json) return PrintJson(resource);
  PrintLine("{}", ValueText(resource, "/name", ""));
}

void PrintChange(const Json& resource, std::string_view what, bool is_json) {
  if (is_json) return PrintJson(resource);
  PrintLine("{}: {}", ValueText(resource, "/name", ""), what);
}

ExitCode ForEachName(const std::vector<std::string>& names,
                     const std::function<Status(const std::string&)>& act) {
  ExitCode code = ExitCode::kOk;
  for (const std::string& name : names) {
    if (const Status status = act(name); !status.ok()) code = Fail(status);
  }
  return code;
}

ExitCode DeleteNamed(const PublicApi& service, const std::vector<std::string>& names,
                     bool is_json) {
  return ForEachName(names, [&](const std::string& name) -> Status {
    SLUICE_RETURN_IF_ERROR(service.Delete(name));
    if (is_json) {
      PrintJson({{"name", name}, {"deleted", true}});
    } else {
      PrintLine("{}: deleted", name);
    }
    return absl::OkStatus();
  });
}

}  // namespace sluice::cli
