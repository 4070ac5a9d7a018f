// SPDX-License-Identifier: Apache-2.0
#include "admin/dead_letters/request_edit.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "api/http_rules.h"
#include "base/http_headers.h"
#include "base/printable.h"
#include "base/url.h"
#include "base/url_host.h"
#include "core/error_field.h"

namespace sluice::admin {
namespace {

Status RefuseEdit(std::string_view field, std::string_view reason) {
  return core::WithField(InvalidArgument("{}: {}", field, reason), field);
}

StatusOr<core::HttpMethod> ParseEditedMethod(std::string_view name) {
  using enum core::HttpMethod;
  for (const core::HttpMethod method : {kPost, kGet, kHead, kPut, kDelete, kPatch, kOptions}) {
    if (name == core::MethodName(method)) return method;
  }
  return RefuseEdit("method", "must be POST, GET, HEAD, PUT, DELETE, PATCH or OPTIONS");
}

/// Returns the headers that a create would store for `request`, which has the other changes.
StatusOr<std::vector<core::Header>> EditedHeaders(const RequestEdit& edit,
                                                  const core::HttpRequest& request) {
  google::protobuf::Map<std::string, std::string> all;
  for (const core::Header& header : request.headers) {
    const auto is_it = [&](const std::string& name) { return IsSameHeader(name, header.name); };
    if (std::ranges::none_of(edit.removed_headers, is_it) &&
        core::FindHeader(edit.headers, header.name) == nullptr) {
      all[header.name] = header.value;
    }
  }
  for (const core::Header& header : edit.headers) all[header.name] = header.value;
  SLUICE_ASSIGN_OR_RETURN(std::vector<core::Header> stored,
                          request.app_engine
                              ? api::StoredAppEngineHeaders(all, request.body.size(), "headers")
                              : api::StoredHeaders(all, "headers"));
  for (const core::Header& header : edit.headers) {
    if (std::ranges::contains(stored, header)) continue;
    return RefuseEdit("headers",
                      fmt::format("the server would drop or alter \"{}\", because it sets that "
                                  "header itself, or the name or the value is invalid",
                                  Printable(header.name)));
  }
  for (const std::string& name : edit.removed_headers) {
    if (core::FindHeader(request.headers, name) == nullptr) {
      return RefuseEdit("remove_headers",
                        fmt::format("the task has no header \"{}\"", Printable(name)));
    }
    if (core::FindHeader(stored, name) != nullptr &&
        core::FindHeader(edit.headers, name) == nullptr)
      return RefuseEdit("remove_headers", fmt::format("the server sets \"{}\" itself", name));
  }
  return stored;
}

/// Returns a part in which the URLs differ although `uri` replaces it, or nothing.
std::string_view OverriddenChange(const UrlParts& before, const UrlParts& after,
                                  const core::UriOverride& uri) {
  if (uri.mode == core::UriEnforceMode::kIfNotExists) return {};
  const auto path = [](const UrlParts& url) {
    return url.PathAndQuery().substr(0, url.PathAndQuery().find('?'));
  };
  const auto query = [&](const UrlParts& url) {
    return url.PathAndQuery().substr(path(url).size());
  };
  if (uri.scheme && before.prefix != after.prefix) return "scheme";
  if (uri.host && before.Host() != after.Host()) return "host";
  if (uri.port && before.Port() != after.Port()) return "port";
  if (!uri.path.value_or("").empty() && path(before) != path(after)) return "path";
  if (!uri.query.value_or("").empty() && query(before) != query(after)) return "query";
  return {};
}

}  // namespace

StatusOr<std::optional<RequestEdit>> RequestEdit::Parse(const requests::ChangeDeadLetters& fields) {
  if (!fields.url && !fields.method && !fields.headers.is_set() && !fields.remove_headers &&
      !fields.body) {
    return std::optional<RequestEdit>();
  }
  RequestEdit edit{.url = fields.url};
  if (fields.method) {
    SLUICE_ASSIGN_OR_RETURN(edit.method, ParseEditedMethod(*fields.method));
  }
  if (const nlohmann::json& headers = fields.headers.json; fields.headers.is_set()) {
    if (!headers.is_object() || !std::ranges::all_of(headers, &nlohmann::json::is_string))
      return RefuseEdit("headers", "must be an object whose values are strings");
    for (const auto& [name, value] : headers.items())
      edit.headers.push_back({name, value.get<std::string>()});
  }
  if (fields.remove_headers) edit.removed_headers = *fields.remove_headers;
  if (fields.body && !absl::Base64Unescape(*fields.body, &edit.body.emplace()))
    return RefuseEdit("body", "must be in base64");
  return std::optional(std::move(edit));
}

StatusOr<core::HttpRequest> RequestEdit::ApplyTo(const core::HttpRequest& request) const {
  core::HttpRequest edited = request;
  const bool is_app_engine = request.app_engine.has_value();
  if (url) {
    SLUICE_RETURN_IF_ERROR(is_app_engine ? api::CheckRelativeUri(*url, "url")
                                         : api::CheckUrl(*url, "url"));
    edited.url = url->empty() ? "/" : *url;
  }
  if (method) edited.method = *method;
  if (body) edited.body = *body;
  SLUICE_RETURN_IF_ERROR(is_app_engine
                             ? api::CheckAppEngineBody(edited.method, edited.body.size(), "body")
                             : api::CheckBody(edited.method, edited.body.size(), "body"));
  // The stored headers of an App Engine task include the length of its body.
  if (!headers.empty() || !removed_headers.empty() || (is_app_engine && body)) {
    SLUICE_ASSIGN_OR_RETURN(edited.headers, EditedHeaders(*this, edited));
  }
  return edited;
}

Status CheckEditTakesEffect(const core::HttpRequest& before, const core::HttpRequest& after,
                            const core::KeySettings& key, const core::HttpTarget& queue) {
  if (after.app_engine) return {};
  const auto refuse = [](std::string_view field, std::string_view part) {
    return RefuseEdit(
        field,
        fmt::format("the queue replaces the {} of every task; change its HTTP target instead",
                    part));
  };
  if (after.url != before.url && !key.url.empty())
    return RefuseEdit("url",
                      "the task's key has a URL, which replaces this one; change it instead");
  if (queue.method && after.method != before.method && after.method != *queue.method)
    return refuse("method", "method");
  const std::string_view part =
      OverriddenChange(SplitUrlLeniently(before.url), SplitUrlLeniently(after.url), queue.uri);
  return part.empty() ? Status() : refuse("url", part);
}

}  // namespace sluice::admin
