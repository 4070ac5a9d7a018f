// SPDX-License-Identifier: Apache-2.0
#include "api/errors.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/cord.h"
#include "base/text.h"
#include "google/rpc/error_details.pb.h"

namespace sluice::api {
namespace {

constexpr std::string_view kTypeUrlPrefix = "type.googleapis.com/";

struct CodeMapping {
  std::string_view name;
  int http_status;
};

// In the order of the numbers of google.rpc.Code, which absl's codes share.
constexpr std::array<CodeMapping, 17> kCodes{{
    {"OK", 200},
    {"CANCELLED", 499},
    {"UNKNOWN", 500},
    {"INVALID_ARGUMENT", 400},
    {"DEADLINE_EXCEEDED", 504},
    {"NOT_FOUND", 404},
    {"ALREADY_EXISTS", 409},
    {"PERMISSION_DENIED", 403},
    {"RESOURCE_EXHAUSTED", 429},
    {"FAILED_PRECONDITION", 400},
    {"ABORTED", 409},
    {"OUT_OF_RANGE", 400},
    {"UNIMPLEMENTED", 501},
    {"INTERNAL", 500},
    {"UNAVAILABLE", 503},
    {"DATA_LOSS", 500},
    {"UNAUTHENTICATED", 401},
}};

const CodeMapping& MappingOf(absl::StatusCode code) {
  const auto number = static_cast<std::size_t>(code);
  return kCodes[number < kCodes.size() ? number : std::size_t{2}];
}

template <typename Detail>
std::string TypeUrl() {
  return fmt::format("{}{}", kTypeUrlPrefix, Detail::descriptor()->full_name());
}

// Suffix of the type URL of a second detail of the same type, since a status has one payload per
// URL.
constexpr std::string_view kSecondMark = "#2";

template <typename Detail>
void SetDetail(Status* status, const Detail& detail, std::string_view mark = "") {
  if (status->ok()) return;
  status->SetPayload(TypeUrl<Detail>() + std::string(mark), absl::Cord(detail.SerializeAsString()));
}

}  // namespace

int HttpStatusOf(absl::StatusCode code) { return MappingOf(code).http_status; }
std::string_view NameOf(absl::StatusCode code) { return MappingOf(code).name; }

std::string ClientMessage(const Status& status) {
  return ValidUtf8(Message(status).substr(0, kErrorMessageBytesMax), "?");
}

google::rpc::Status ToRpcStatus(const Status& status) {
  google::rpc::Status out;
  out.set_code(static_cast<int>(status.code()));
  out.set_message(ClientMessage(status));
  std::vector<std::pair<std::string, std::string>> details;
  status.ForEachPayload([&details](const auto& type_url, const absl::Cord& payload) {
    const std::string_view url(type_url.data(), type_url.size());
    // Other payloads carry facts within the server, and mean nothing to a client.
    if (url.starts_with(kTypeUrlPrefix)) details.emplace_back(url, std::string(payload));
  });
  std::sort(details.begin(), details.end());
  for (auto& [type_url, value] : details) {
    google::protobuf::Any* detail = out.add_details();
    detail->set_type_url(type_url.substr(0, type_url.find(kSecondMark)));
    detail->set_value(std::move(value));
  }
  return out;
}

void AddHelp(Status* status, std::string_view description, std::string_view url) {
  google::rpc::Help help;
  google::rpc::Help::Link* link = help.add_links();
  link->set_description(std::string(description));
  link->set_url(std::string(url));
  SetDetail(status, help);
}

namespace {

google::rpc::ErrorInfo MakeErrorInfo(std::string_view reason, std::string_view domain,
                                     const ErrorMetadata& metadata) {
  google::rpc::ErrorInfo info;
  info.set_reason(std::string(reason));
  info.set_domain(std::string(domain));
  for (const auto& [key, value] : metadata) (*info.mutable_metadata())[key] = value;
  return info;
}

}  // namespace

void AddErrorInfo(Status* status, std::string_view reason, std::string_view domain,
                  const ErrorMetadata& metadata) {
  SetDetail(status, MakeErrorInfo(reason, domain, metadata));
}

void AddSecondErrorInfo(Status* status, std::string_view reason, std::string_view domain,
                        const ErrorMetadata& metadata) {
  const google::rpc::ErrorInfo info = MakeErrorInfo(reason, domain, metadata);
  SetDetail(status, info, kSecondMark);
}

void AddResourceInfo(Status* status, std::string_view type, std::string_view name) {
  google::rpc::ResourceInfo info;
  info.set_resource_type(std::string(type));
  info.set_resource_name(std::string(name));
  SetDetail(status, info);
}

void AddFieldViolation(Status* status, std::string_view field, std::string_view description) {
  google::rpc::BadRequest bad_request;
  if (const auto earlier = status->GetPayload(TypeUrl<google::rpc::BadRequest>())) {
    // Replace a payload that does not parse.
    if (!bad_request.ParseFromString(std::string(*earlier))) bad_request.Clear();
  }
  google::rpc::BadRequest::FieldViolation* violation = bad_request.add_field_violations();
  violation->set_field(std::string(field));
  violation->set_description(std::string(description));
  SetDetail(status, bad_request);
}

std::string ViolatedField(const Status& status) {
  const auto payload = status.GetPayload(TypeUrl<google::rpc::BadRequest>());
  google::rpc::BadRequest bad_request;
  if (!payload || !bad_request.ParseFromString(std::string(*payload))) return {};
  return bad_request.field_violations().empty() ? "" : bad_request.field_violations(0).field();
}

Status AtField(std::string_view field, Status status) {
  AddFieldViolation(&status, field, ClientMessage(status));
  return status;
}

}  // namespace sluice::api
