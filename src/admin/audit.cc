// SPDX-License-Identifier: Apache-2.0
#include "admin/audit.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "admin/bulk/batch.h"
#include "admin/json_response.h"
#include "base/json_codec.h"
#include "base/text.h"
#include "front/access/entry_guard.h"
#include "telemetry/audit_log.h"

namespace sluice::admin {
namespace {

std::string WorkCountHeader(WorkChange change) {
  return change == WorkChange::kRemoved ? "Sluice-Removed" : "Sluice-Queued";
}

std::uint64_t WorkCountIn(const net::HttpResponse& response, WorkChange change) {
  const auto header =
      std::ranges::find(response.headers, WorkCountHeader(change), &net::HttpHeader::name);
  return header == response.headers.end() ? 0
                                          : ParseNumber<std::uint64_t>(header->value).value_or(0);
}

/// Such as `queues:purge`, `reset` or `faults/3:delete`.
std::string AuditAction(const net::HttpRequest& request) {
  constexpr std::string_view kPrefix = "/admin/v1/";
  return request.path.substr(request.path.starts_with(kPrefix) ? kPrefix.size() : 1) +
         (request.method == "DELETE" ? ":delete" : "");
}

/// Returns the field of the body, or nothing if it is not a string.
std::string AuditedField(const net::HttpRequest& request, const char* name) {
  const StatusOr<nlohmann::json> json = ParseBody(request.body);
  return json.ok() ? StringMember(*json, name) : "";
}

/// Returns the ids that an erasure names.
std::vector<std::string> ErasedIdsIn(const net::HttpRequest& request) {
  const StatusOr<nlohmann::json> json = ParseBody(request.body);
  if (!json.ok() || !json->contains("ids")) return {};
  return BatchIds({json->at("ids")}, kErasedIdsMax).value_or(std::vector<std::string>());
}

class AuditedResponse final : public net::HttpResponder::Target {
 public:
  /// Each of the `ids` gets a line of its own. Only the first line has the counts.
  AuditedResponse(telemetry::AuditEvent event, std::vector<std::string> ids,
                  telemetry::AuditLog& log, net::HttpResponder next)
      : event_(std::move(event)), ids_(std::move(ids)), log_(log), next_(std::move(next)) {}

  void Respond(net::HttpResponse response) override {
    event_.removed = WorkCountIn(response, WorkChange::kRemoved);
    event_.queued = WorkCountIn(response, WorkChange::kQueued);
    if (response.status == 200 || event_.removed + event_.queued > 0) Record();
    next_.Send(std::move(response));
  }
  void WhenClientLeaves(std::function<void()> callback) override {
    next_.WhenClientLeaves(std::move(callback));
  }

 private:
  void Record() {
    if (ids_.empty()) log_.Record(event_);
    for (const std::string& id : ids_) {
      event_.id = id;
      log_.Record(event_);
      event_.removed = 0;
    }
  }

  telemetry::AuditEvent event_;
  const std::vector<std::string> ids_;
  telemetry::AuditLog& log_;
  net::HttpResponder next_;
};

}  // namespace

net::HttpResponse WithWorkCount(WorkChange change, std::uint64_t count,
                                net::HttpResponse response) {
  response.headers.push_back({WorkCountHeader(change), std::to_string(count)});
  return response;
}

net::HttpResponder Audited(const net::HttpRequest& request, const access::RouteRule& rule,
                           telemetry::AuditLog& log, net::HttpResponder responder) {
  telemetry::AuditEvent event{
      .caller = telemetry::CallerName(front::CallerFrom(request.caller).get()),
      .address = front::ClientAddress::Of(request),
      .action = AuditAction(request),
      .resource = front::ResourceOfRoute(request, rule)};
  std::vector<std::string> ids;
  if (event.action.starts_with("keys:")) {
    event.key = AuditedField(request, "key");
  } else if (event.action.ends_with(":erase")) {
    event.id = AuditedField(request, "id");
    ids = ErasedIdsIn(request);
  }
  return net::HttpResponder(std::make_shared<AuditedResponse>(std::move(event), std::move(ids), log,
                                                              std::move(responder)));
}

}  // namespace sluice::admin
