// SPDX-License-Identifier: Apache-2.0
#include "testing/strict_cloud.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "absl/strings/str_split.h"
#include "base/text.h"

namespace sluice::workqueue {
namespace {

using Json = nlohmann::json;
using Parameters = std::map<std::string, std::string>;

Status Bad(std::string_view what) { return InvalidArgument("{}", what); }

Status CheckParameters(const Parameters& given, const std::set<std::string>& known) {
  for (const auto& [name, value] : given) {
    if (!known.contains(name)) return Bad("unknown parameter " + name);
  }
  return absl::OkStatus();
}

std::int64_t NumberOr(const Parameters& given, const std::string& name, std::int64_t otherwise) {
  const auto found = given.find(name);
  return found == given.end() ? otherwise : *ParseNumber<std::int64_t>(found->second);
}

ObjectVersion Conditions(const Parameters& given) {
  return {.generation = NumberOr(given, "ifGenerationMatch", 0),
          .metageneration = NumberOr(given, "ifMetagenerationMatch", 0)};
}

/// Only the fields of the mask, or all.
Json Masked(const Object& object, std::string_view fields) {
  Json all = {{"kind", "storage#object"},
              {"name", object.name},
              {"generation", std::to_string(object.version.generation)},
              {"metageneration", std::to_string(object.version.metageneration)},
              {"timeCreated",
               absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", object.created, absl::UTCTimeZone())}};
  if (!object.metadata.empty()) all["metadata"] = object.metadata;
  if (fields.empty()) return all;
  Json some = Json::object();
  const std::vector<std::string> names = absl::StrSplit(std::string(fields), ',');
  for (const std::string& name : names) {
    if (all.contains(name)) some[name] = all[name];
  }
  return some;
}

StatusOr<Json> Resource(std::string_view text) {
  Json json = Json::parse(text, nullptr, false);
  if (!json.is_object()) return Bad("the body is not a JSON object");
  if (!json.contains("metadata")) return Bad("the resource has no metadata");
  std::size_t metadata_bytes = 0;
  for (const auto& [name, value] : json["metadata"].items()) {
    metadata_bytes += name.size() + (value.is_string() ? value.get<std::string>().size() : 0);
  }
  if (metadata_bytes > kMetadataBytesMax) return Bad("the metadata is too large");
  return json;
}

Status CheckName(std::string_view name) {
  constexpr std::size_t kNameBytesMax = 1024;
  if (name.empty() || name.size() > kNameBytesMax || !IsUtf8(name) ||
      name.find_first_of("\r\n") != std::string_view::npos) {
    return Bad("the name of the object");
  }
  return absl::OkStatus();
}

int HttpStatusOf(const Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kNotFound:
      return 404;
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kFailedPrecondition:
      return 412;
    default:
      return 400;
  }
}

}  // namespace

void StrictCloud::Add(CloudFault fault) {
  const env::MutexLock lock(mutex_);
  faults_.push_back(std::move(fault));
}

std::optional<CloudFault> StrictCloud::TakeFault(const std::string& method) {
  const env::MutexLock lock(mutex_);
  const auto found = std::ranges::find_if(faults_, [&](const CloudFault& fault) {
    return fault.method.empty() || fault.method == method;
  });
  if (found == faults_.end()) return std::nullopt;
  CloudFault fault = std::move(*found);
  faults_.erase(found);
  return fault;
}

HttpTransport::Response StrictCloud::Respond(const Request& request) {
  Call call{.method = request.method, .request = &request};
  const std::size_t question = request.target.find('?');
  const std::vector<std::string> segments = absl::StrSplit(request.target.substr(0, question), '/');
  for (const std::string& segment : segments) {
    if (!segment.empty()) call.path.push_back(DecodePercent(segment).value_or("?"));
  }
  if (question != std::string::npos) {
    const std::vector<std::string> pairs = absl::StrSplit(request.target.substr(question + 1), '&');
    for (const std::string& pair : pairs) {
      const std::size_t equals = pair.find('=');
      call.parameters[pair.substr(0, equals)] = *DecodePercent(pair.substr(equals + 1));
    }
  }
  Response response{
      .date = absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", clock_.Now(), absl::UTCTimeZone())};
  const std::optional<CloudFault> fault = TakeFault(call.method);
  if (fault && !fault->is_done) {
    response.status = fault->status;
    return response;
  }
  const StatusOr<std::string> body = Run(call);
  if (fault) {
    response.status = fault->status;
    return response;
  }
  response.status = body.ok() ? (call.method == "DELETE" ? 204 : 200) : HttpStatusOf(body.status());
  response.body =
      body.ok()
          ? *body
          : Json({{"error",
                   {{"code", response.status}, {"message", std::string(Message(body.status()))}}}})
                .dump();
  return response;
}

StatusOr<std::string> StrictCloud::Run(const Call& call) {
  std::vector<std::string> path = call.path;
  const bool is_upload = !path.empty() && path.front() == "upload";
  if (is_upload) path.erase(path.begin());
  const std::vector<std::string> root = {"storage", "v1", "b", std::string(kBucket), "o"};
  if (path.size() == root.size() - 1 && std::equal(path.begin(), path.end(), root.begin())) {
    SLUICE_RETURN_IF_ERROR(CheckParameters(call.parameters, {"fields"}));
    if (call.method != "GET") return Bad("unknown method");
    const env::MutexLock lock(mutex_);
    return bucket_;
  }
  if (path.size() < root.size() || !std::equal(root.begin(), root.end(), path.begin())) {
    return NotFound("no such path");
  }
  if (path.size() == root.size()) {
    if (is_upload && call.method == "POST") return Insert(call);
    if (!is_upload && call.method == "GET") return List(call);
    return Bad("unknown method");
  }
  if (path.size() > root.size() + 1) return Rewrite(call);
  if (call.method == "GET") {
    SLUICE_RETURN_IF_ERROR(CheckParameters(call.parameters, {"fields"}));
    SLUICE_ASSIGN_OR_RETURN(const Object object, objects_.Get(path.back()));
    return Masked(object, call.parameters.at("fields")).dump();
  }
  SLUICE_RETURN_IF_ERROR(
      CheckParameters(call.parameters, {"ifGenerationMatch", "ifMetagenerationMatch"}));
  if (call.method == "PATCH") return Patch(call);
  if (call.method != "DELETE") return Bad("unknown method");
  SLUICE_RETURN_IF_ERROR(objects_.Delete(path.back(), Conditions(call.parameters)));
  return std::string();
}

StatusOr<std::string> StrictCloud::List(const Call& call) {
  const Parameters& given = call.parameters;
  SLUICE_RETURN_IF_ERROR(CheckParameters(
      given,
      {"prefix", "maxResults", "projection", "prettyPrint", "fields", "startOffset", "pageToken"}));
  const std::int64_t limit = NumberOr(given, "maxResults", 0);
  if (limit < 1 || limit > static_cast<std::int64_t>(kPageMax)) return Bad("maxResults");
  std::string fields = given.at("fields");
  constexpr std::string_view kBegin = "items(";
  constexpr std::string_view kEnd = "),nextPageToken";
  if (!fields.starts_with(kBegin) || !fields.ends_with(kEnd)) return Bad("fields");
  fields = fields.substr(kBegin.size(), fields.size() - kBegin.size() - kEnd.size());

  // A token is the last name of the page before it. startOffset is an inclusive bound.
  const auto offset = given.find("startOffset");
  const auto token = given.find("pageToken");
  ListRequest request{.prefix = given.at("prefix"),
                      .limit = std::min(static_cast<std::size_t>(limit), page_max_.load())};
  Json items = Json::array();
  if (token != given.end()) {
    request.after = token->second;
  } else if (offset != given.end()) {
    request.after = offset->second;
    if (const auto first = objects_.Get(offset->second); first.ok()) {
      items.push_back(Masked(*first, fields));
      --request.limit;
    }
  }
  SLUICE_ASSIGN_OR_RETURN(const ListPage page, objects_.List(request));
  for (const Object& object : page.objects) items.push_back(Masked(object, fields));
  Json response = Json::object();
  if (!items.empty()) response["items"] = items;
  if (page.has_more) {
    response["nextPageToken"] = page.objects.empty() ? request.after : page.objects.back().name;
  }
  return response.dump();
}

StatusOr<std::string> StrictCloud::Insert(const Call& call) {
  if (call.parameters != Parameters{{"uploadType", "multipart"}, {"ifGenerationMatch", "0"}}) {
    return Bad("the parameters of an upload");
  }
  constexpr std::string_view kType = "multipart/related; boundary=";
  if (!call.request->content_type.starts_with(kType)) return Bad("the type of an upload");
  const std::string boundary = "--" + call.request->content_type.substr(kType.size());
  const std::vector<std::string> parts = absl::StrSplit(call.request->body, boundary);
  if (parts.size() != 4 || !parts[0].empty() || parts[3] != "--\r\n") return Bad("the parts");
  const std::size_t begin = parts[1].find("\r\n\r\n");
  if (!parts[2].ends_with("\r\n\r\n\r\n") || begin == std::string::npos) return Bad("a part");
  SLUICE_ASSIGN_OR_RETURN(const Json resource, Resource(parts[1].substr(begin)));
  const std::string name = resource.at("name");
  SLUICE_RETURN_IF_ERROR(CheckName(name));
  SLUICE_ASSIGN_OR_RETURN(const Object created, objects_.Create(name, resource.at("metadata")));
  return Masked(created, "").dump();
}

StatusOr<std::string> StrictCloud::Rewrite(const Call& call) {
  constexpr std::size_t kSource = 5;
  const std::vector<std::string> expected = {"rewriteTo", "b", std::string(kBucket), "o"};
  if (call.method != "POST" || call.path.size() != kSource + 2 + expected.size() ||
      !std::equal(expected.begin(), expected.end(), call.path.begin() + kSource + 1)) {
    return Bad("no such path");
  }
  const Parameters& given = call.parameters;
  SLUICE_RETURN_IF_ERROR(CheckParameters(
      given, {"sourceGeneration", "ifSourceMetagenerationMatch", "ifGenerationMatch"}));
  if (NumberOr(given, "ifGenerationMatch", 0) != 0) return Bad("ifGenerationMatch");
  SLUICE_ASSIGN_OR_RETURN(const Json resource, Resource(call.request->body));
  SLUICE_RETURN_IF_ERROR(CheckName(call.path.back()));
  SLUICE_ASSIGN_OR_RETURN(
      const Object copy,
      objects_.Copy(
          {.source = call.path[kSource],
           .source_version = {.generation = NumberOr(given, "sourceGeneration", 0),
                              .metageneration = NumberOr(given, "ifSourceMetagenerationMatch", 0)},
           .destination = call.path.back(),
           .must_be_new = given.contains("ifGenerationMatch"),
           .metadata = resource.at("metadata")}));
  return Json({{"done", true}, {"resource", Masked(copy, "")}}).dump();
}

StatusOr<std::string> StrictCloud::Patch(const Call& call) {
  SLUICE_ASSIGN_OR_RETURN(const Json resource, Resource(call.request->body));
  MetadataChange change;
  for (const auto& [name, value] : resource.at("metadata").items()) {
    change[name] = value.is_null() ? std::nullopt : std::optional(value.get<std::string>());
  }
  SLUICE_ASSIGN_OR_RETURN(const Object patched,
                          objects_.Patch(call.path.back(), Conditions(call.parameters), change));
  return Masked(patched, "").dump();
}

}  // namespace sluice::workqueue
