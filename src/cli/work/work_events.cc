// SPDX-License-Identifier: Apache-2.0
#include "cli/work/work_events.h"

#include <utility>

#include "net/client/http_url.h"
#include "sluice/gcp/rest_client.h"

namespace sluice::cli {
namespace {

using gcp::Credentials;

/// The media type of a whole event as JSON.
constexpr const char* kEventType = "application/cloudevents+json; charset=utf-8";

Status PostEvent(gcp::RestClient& client, const std::string& target, const std::string& body) {
  SLUICE_ASSIGN_OR_RETURN(
      const gcp::RestClient::Response response,
      client.Send({.method = "POST", .target = target, .content_type = kEventType, .body = body}));
  if (response.status / 100 == 2) return absl::OkStatus();
  return Unavailable("the endpoint responded with HTTP status {}", response.status);
}

}  // namespace

StatusOr<std::unique_ptr<workqueue::FailureEvents>> OpenFailureEvents(
    const std::string& url, const std::string& queue_name) {
  if (url.empty()) return std::unique_ptr<workqueue::FailureEvents>();
  const StatusOr<net::HttpUrl> parsed = net::HttpUrl::Parse(url);
  if (!parsed.ok()) return InvalidArgument("--event-url: {}", Message(parsed.status()));
  const auto kind = parsed->is_tls ? Credentials::Kind::kTls : Credentials::Kind::kPlaintext;
  SLUICE_ASSIGN_OR_RETURN(
      std::shared_ptr<gcp::RestClient> client,
      gcp::RestClient::Make(
          {.origin = fmt::format("{}://{}", parsed->is_tls ? "https" : "http", parsed->Address()),
           .credentials = {.kind = kind}}));
  return std::make_unique<workqueue::FailureEvents>(
      queue_name, [client = std::move(client), target = parsed->target](const std::string& body) {
        return PostEvent(*client, target, body);
      });
}

}  // namespace sluice::cli
