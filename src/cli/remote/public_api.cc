// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/public_api.h"

#include <utility>

#include "base/text.h"
#include "cli/common/admin_client.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

}  // namespace

StatusOr<Json> PublicApi::Send(const AdminRequest& request, const Expected& expected) const {
  SLUICE_ASSIGN_OR_RETURN(Json response, CallForJson(request));
  const auto field = response.find(expected.field);
  // A page of a listing may be empty although another one follows.
  const bool is_empty = response.empty() || response.contains("nextPageToken");
  if (field == response.end() ? expected.may_be_empty && is_empty : field->type() == expected.type)
    return response;
  if (expected.field.empty()) return NotSluice(server_, "its response should have been empty");
  return NotSluice(server_, fmt::format("its response has no valid field \"{}\"", expected.field));
}

StatusOr<Json> PublicApi::Get(std::string_view name, std::string_view query) const {
  return Send(To(name, query));
}

StatusOr<Json> PublicApi::Call(std::string_view name, std::string_view verb, const Json& body,
                               const Expected& expected) const {
  AdminRequest request = To(fmt::format("{}:{}", name, verb));
  request.json_body = BodyOf(body);
  return Send(request, expected);
}

StatusOr<Json> PublicApi::Create(std::string_view collection, const Json& resource) const {
  AdminRequest request = To(collection);
  request.json_body = BodyOf(resource);
  return Send(request);
}

StatusOr<Json> PublicApi::Put(std::string_view name, const Json& resource) const {
  AdminRequest request = To(name);
  request.json_body = BodyOf(resource);
  request.method = "PUT";
  return Send(request);
}

StatusOr<Json> PublicApi::Patch(std::string_view name, std::string_view query,
                                const Json& body) const {
  AdminRequest request = To(name, query);
  request.json_body = BodyOf(body);
  request.method = "PATCH";
  return Send(request);
}

Status PublicApi::Delete(std::string_view name) const {
  AdminRequest request = To(name);
  request.method = "DELETE";
  return Send(request, kEmpty).status();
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
    SLUICE_ASSIGN_OR_RETURN(const Json page, Send(To(path, page_query), {member}));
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
