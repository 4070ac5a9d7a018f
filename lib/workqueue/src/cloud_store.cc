// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/cloud_store.h"

#include <algorithm>
#include <bit>
#include <string_view>

#include "base/text.h"
#include "cloud_json.h"
#include "system_defaults.h"

namespace sluice::workqueue {
namespace {

constexpr std::string_view kJsonType = "application/json";
// Dates have whole seconds, and responses have latency.
constexpr Duration kSkewIgnored = absl::Seconds(3);
// Of one copy that the service does in parts.
constexpr int kContinuationsMax = 10;

/// Appends a parameter to a target.
template <typename Value>
void AddParameter(std::string_view name, const Value& value, std::string* target) {
  const char separator = target->find('?') == std::string::npos ? '?' : '&';
  *target += fmt::format("{}{}={}", separator, name, value);
}

void AddConditions(ObjectVersion version, std::string* target) {
  if (version.generation != 0) AddParameter("ifGenerationMatch", version.generation, target);
  if (version.metageneration != 0)
    AddParameter("ifMetagenerationMatch", version.metageneration, target);
}

}  // namespace

CloudStore::CloudStore(std::string bucket, HttpTransport* transport, const env::Clock* clock)
    : bucket_path_("/storage/v1/b/" + PercentEncoded(bucket)),
      transport_(*transport),
      clock_(ClockOrSystem(clock)) {}

std::string CloudStore::TargetOf(const std::string& name) const {
  return fmt::format("{}/o/{}", bucket_path_, PercentEncoded(name));
}

StatusOr<std::string> CloudStore::Send(const HttpTransport::Request& request) {
  const Time sent = clock_.Now();
  SLUICE_ASSIGN_OR_RETURN(HttpTransport::Response response, transport_.Send(request));
  LearnTime(response.date, sent);
  constexpr int kHundred = 100;
  if (response.status / kHundred != 2) return ErrorOf(response.status, response.body);
  return std::move(response.body);
}

void CloudStore::LearnTime(const std::string& date, Time sent) {
  Time then;
  std::string error;
  if (!absl::ParseTime("%a, %d %b %Y %H:%M:%S GMT", date, &then, &error)) return;
  // The date is from some moment between request and response, so a slow response proves no skew.
  const Duration ahead = then - std::clamp(then, sent, std::max(sent, clock_.Now()));
  ahead_us_ = absl::AbsDuration(ahead) < kSkewIgnored ? 0 : ToMicros(ahead);
}

Time CloudStore::Now() const { return clock_.Now() + DurationFromMicros(ahead_us_); }

Status CloudStore::CheckBucket() {
  std::string target = bucket_path_;
  AddParameter("fields", PercentEncoded(kBucketFields), &target);
  const StatusOr<std::string> body = Send({.method = "GET", .target = target});
  // Accounts that may only use objects are usual.
  if (absl::IsPermissionDenied(body.status())) return absl::OkStatus();
  if (!body.ok()) return body.status();
  return CheckBucketJson(*body);
}

StatusOr<ListPage> CloudStore::List(const ListRequest& request) {
  // startOffset includes the name itself, which is dropped below.
  const bool is_continued = request.after >= request.prefix && !request.after.empty();
  const std::size_t limit = std::min(request.limit + (is_continued ? 1 : 0), kPageMax);
  std::string target = bucket_path_ + "/o";
  AddParameter("prefix", PercentEncoded(request.prefix), &target);
  AddParameter("maxResults", limit, &target);
  AddParameter("projection", "noAcl", &target);
  AddParameter("prettyPrint", "false", &target);
  AddParameter("fields",
               PercentEncoded(fmt::format("items({}),nextPageToken", request.has_names_only
                                                                         ? std::string_view("name")
                                                                         : kObjectFields)),
               &target);
  if (is_continued) AddParameter("startOffset", PercentEncoded(request.after), &target);
  std::string next = target;
  std::string earlier_token;  // of the last page whose number is a power of two, to detect cycles
  for (std::uint64_t pages = 1;; ++pages) {
    SLUICE_ASSIGN_OR_RETURN(const std::string body, Send({.method = "GET", .target = next}));
    SLUICE_ASSIGN_OR_RETURN(Listed listed, ParseListing(body, request.has_names_only));
    std::vector<Object>& objects = listed.objects;
    if (!objects.empty() && objects.front().name == request.after) objects.erase(objects.begin());
    ListPage page{.objects = std::move(objects), .has_more = !listed.next_page_token.empty()};
    if (page.objects.size() > request.limit) {
      page.objects.resize(request.limit);
      page.has_more = true;
    }
    // A page may have fewer objects than there are, even none.
    if (!page.objects.empty() || !page.has_more) return page;
    if (listed.next_page_token == earlier_token) {
      return Unavailable("{}: the listing returned the same page token twice", request.prefix);
    }
    if (std::has_single_bit(pages)) earlier_token = listed.next_page_token;
    next = target;
    AddParameter("pageToken", PercentEncoded(listed.next_page_token), &next);
  }
}

StatusOr<Object> CloudStore::Get(const std::string& name) {
  std::string target = TargetOf(name);
  AddParameter("fields", PercentEncoded(kObjectFields), &target);
  SLUICE_ASSIGN_OR_RETURN(const std::string body, Send({.method = "GET", .target = target}));
  return ParseObject(body);
}

StatusOr<Object> CloudStore::Create(const std::string& name, const Metadata& metadata) {
  // JSON escapes line breaks, so no line of the resource can be the boundary.
  constexpr std::string_view kBoundary = "sluice-part";
  const std::string body = fmt::format(
      "--{0}\r\nContent-Type: application/json\r\n\r\n{1}\r\n"
      "--{0}\r\nContent-Type: application/octet-stream\r\n\r\n\r\n--{0}--\r\n",
      kBoundary, ResourceJson(name, metadata));
  std::string target = "/upload" + bucket_path_ + "/o";
  AddParameter("uploadType", "multipart", &target);
  AddParameter("ifGenerationMatch", 0, &target);
  const StatusOr<std::string> response =
      Send({.method = "POST",
            .target = target,
            .content_type = fmt::format("multipart/related; boundary={}", kBoundary),
            .body = body});
  if (absl::IsFailedPrecondition(response.status())) return AlreadyExists("{} exists", name);
  if (!response.ok()) return response.status();
  return ParseObject(*response);
}

StatusOr<Object> CloudStore::Copy(const CopyRequest& request) {
  std::string target = fmt::format("{}/rewriteTo{}/o/{}", TargetOf(request.source),
                                   bucket_path_.substr(bucket_path_.find("/b/")),
                                   PercentEncoded(request.destination));
  const auto [generation, metageneration] = request.source_version;
  if (generation != 0) AddParameter("sourceGeneration", generation, &target);
  if (metageneration != 0) AddParameter("ifSourceMetagenerationMatch", metageneration, &target);
  if (request.must_be_new) AddParameter("ifGenerationMatch", 0, &target);
  const std::string resource = ResourceJson("", request.metadata);
  std::string next = target;
  // Objects without content are copied at once; a token has only been seen for large ones.
  for (int calls = 0; calls < kContinuationsMax; ++calls) {
    SLUICE_ASSIGN_OR_RETURN(const std::string body, Send({.method = "POST",
                                                          .target = next,
                                                          .content_type = std::string(kJsonType),
                                                          .body = resource}));
    SLUICE_ASSIGN_OR_RETURN(const std::string token, ParseRewriteToken(body));
    if (token.empty()) return ParseRewritten(body);
    next = target;
    AddParameter("rewriteToken", PercentEncoded(token), &next);
  }
  return Unavailable("{}: the copy did not complete", request.source);
}

StatusOr<Object> CloudStore::Patch(const std::string& name, ObjectVersion version,
                                   const MetadataChange& change) {
  std::string target = TargetOf(name);
  AddConditions(version, &target);
  SLUICE_ASSIGN_OR_RETURN(const std::string body, Send({.method = "PATCH",
                                                        .target = target,
                                                        .content_type = std::string(kJsonType),
                                                        .body = ChangeJson(change)}));
  StatusOr<Object> patched = ParseObject(body);
  // fake-gcs-server omits some of the fields.
  return patched.ok() ? patched : Get(name);
}

Status CloudStore::Delete(const std::string& name, ObjectVersion version) {
  std::string target = TargetOf(name);
  AddConditions(version, &target);
  return Send({.method = "DELETE", .target = target}).status();
}

}  // namespace sluice::workqueue
