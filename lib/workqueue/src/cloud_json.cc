// SPDX-License-Identifier: Apache-2.0
#include "cloud_json.h"

#include <nlohmann/json.hpp>

#include "base/json_codec.h"
#include "base/text.h"

namespace sluice::workqueue {
namespace {

using Json = nlohmann::json;

Status InvalidResponse() {
  return Unavailable("the response is not a valid Cloud Storage response");
}

StatusOr<Json> ParseObjectJson(std::string_view text) {
  Json json = ParseBoundedJson<Json>(text);
  if (!json.is_object()) return InvalidResponse();
  return json;
}

StatusOr<Object> ObjectIn(const Json& json) {
  const auto generation = ParseNumber<std::int64_t>(StringMember(json, "generation"));
  const auto metageneration = ParseNumber<std::int64_t>(StringMember(json, "metageneration"));
  Object object{.name = StringMember(json, "name")};
  std::string error;
  const std::string created(StringMember(json, "timeCreated"));
  if (object.name.empty() || !generation || !metageneration ||
      !absl::ParseTime(absl::RFC3339_full, created, &object.created, &error)) {
    return InvalidResponse();
  }
  object.version = {.generation = *generation, .metageneration = *metageneration};
  const auto metadata = json.find("metadata");
  if (metadata == json.end()) return object;
  for (const auto& [name, value] : metadata->items()) {
    if (!value.is_string()) return InvalidResponse();
    object.metadata[name] = value.get<std::string>();
  }
  return object;
}

std::string Dump(const Json& json) { return SerializeJsonLossy(json); }

}  // namespace

StatusOr<Object> ParseObject(std::string_view json) {
  SLUICE_ASSIGN_OR_RETURN(const Json object, ParseObjectJson(json));
  return ObjectIn(object);
}

StatusOr<Listed> ParseListing(std::string_view json, bool has_names_only) {
  SLUICE_ASSIGN_OR_RETURN(const Json listing, ParseObjectJson(json));
  Listed page{.objects = {}, .next_page_token = StringMember(listing, "nextPageToken")};
  const auto items = listing.find("items");
  if (items == listing.end()) return page;
  for (const Json& item : *items) {
    if (!item.is_object()) return InvalidResponse();
    if (has_names_only) {
      page.objects.push_back({.name = StringMember(item, "name")});
      continue;
    }
    SLUICE_ASSIGN_OR_RETURN(Object object, ObjectIn(item));
    page.objects.push_back(std::move(object));
  }
  return page;
}

StatusOr<std::string> ParseRewriteToken(std::string_view json) {
  SLUICE_ASSIGN_OR_RETURN(const Json response, ParseObjectJson(json));
  const auto done = response.find("done");
  if (done == response.end() || !done->is_boolean()) return InvalidResponse();
  if (done->get<bool>()) return std::string();
  std::string token(StringMember(response, "rewriteToken"));
  if (token.empty()) return InvalidResponse();
  return token;
}

StatusOr<Object> ParseRewritten(std::string_view json) {
  SLUICE_ASSIGN_OR_RETURN(const Json response, ParseObjectJson(json));
  const auto resource = response.find("resource");
  if (resource == response.end() || !resource->is_object()) return InvalidResponse();
  return ObjectIn(*resource);
}

Status CheckBucketJson(std::string_view json) {
  SLUICE_ASSIGN_OR_RETURN(const Json bucket, ParseObjectJson(json));
  const auto versioning = bucket.find("versioning");
  if (versioning != bucket.end() && versioning->is_object() &&
      versioning->value("enabled", Json()) == Json(true)) {
    return FailedPrecondition("the bucket has object versioning, which a work queue cannot use");
  }
  if (bucket.contains("retentionPolicy")) {
    return FailedPrecondition("the bucket has a retention policy, which a work queue cannot use");
  }
  return absl::OkStatus();
}

std::string ResourceJson(std::string_view name, const Metadata& metadata) {
  Json json = {{"contentType", "application/octet-stream"}, {"metadata", Json(metadata)}};
  if (!name.empty()) json["name"] = name;
  return Dump(json);
}

std::string ChangeJson(const MetadataChange& change) {
  Json metadata = Json::object();
  for (const auto& [name, value] : change) metadata[name] = value ? Json(*value) : Json();
  return Dump({{"metadata", metadata}});
}

Status ErrorOf(int http_status, std::string_view body) {
  const Json json = ParseBoundedJson<Json>(body);
  std::string reason;
  std::string message = fmt::format("HTTP status {}", http_status);
  const Json error = json.is_object() ? json.value("error", Json()) : Json();
  if (error.is_object()) {
    if (const std::string text = StringMember(error, "message"); !text.empty()) message = text;
    const Json errors = error.value("errors", Json());
    if (errors.is_array() && !errors.empty() && errors.front().is_object()) {
      reason = StringMember(errors.front(), "reason");
    }
  }
  const bool is_rate = reason == "rateLimitExceeded" || reason == "userRateLimitExceeded";
  switch (http_status) {
    case 400:
      return InvalidArgument("{}", message);
    case 401:
      return {absl::StatusCode::kUnauthenticated, message};
    case 403:
      if (is_rate) return ResourceExhausted("{}", message);
      return {absl::StatusCode::kPermissionDenied, message};
    case 404:
      return NotFound("{}", message);
    case 409:
      return Aborted("{}", message);
    case 412:
      return FailedPrecondition("{}", message);
    case 429:
      return ResourceExhausted("{}", message);
    default:
      // Redirects come from something between here and the service.
      if (http_status == 408 || http_status < 400 || http_status >= 500) {
        return Unavailable("{}", message);
      }
      return Internal("{}", message);
  }
}

}  // namespace sluice::workqueue
