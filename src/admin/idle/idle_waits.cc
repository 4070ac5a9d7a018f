// SPDX-License-Identifier: Apache-2.0
#include "admin/idle/idle_waits.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "admin/json_response.h"
#include "sluice/time.h"

namespace sluice::admin {
namespace {

constexpr Duration kIdlePollMin = absl::Milliseconds(2);
constexpr Duration kIdlePollMax = absl::Milliseconds(100);

/// Prolongs a wait by a tenth at most, and leaves most of a busy lane's time to other calls.
Duration IdlePollDelay(Duration waited, Duration last_check) {
  return std::max(std::clamp(waited / 10, kIdlePollMin, kIdlePollMax), 2 * last_check);
}

}  // namespace

void IdleWaits::Begin(std::string_view body, net::HttpResponder responder, ResponseAccess responses,
                      MessageAccess subscription_access) {
  StatusOr<IdleQuery> query = IdleQuery::Parse(body);
  if (!query.ok()) return responder.Send(ErrorResponse(query.status()));
  query->responses = responses;
  query->subscription_access = subscription_access;
  const std::optional<OpenCalls::Call> call = calls_.Add(std::move(responder), query->timeout);
  if (call) Check({*call, std::make_shared<const IdleQuery>(*std::move(query))});
}

void IdleWaits::Check(const Wait& wait) {
  if (!calls_.IsOpen(wait.call)) return;
  const Duration began = wait.call.Age();
  const bool is_last = began >= wait.query->timeout;
  checker_.Check(wait.query, is_last,
                 [this, wait, began, is_last](const StatusOr<responses::IdleReport>& report) {
                   // A full inbox is a sign of work.
                   if (!report.ok() && (is_last || !absl::IsResourceExhausted(report.status()))) {
                     return calls_.End(wait.call.id, ErrorResponse(report.status()));
                   }
                   if (report.ok() && (is_last || report->idle)) {
                     return calls_.End(wait.call.id, OkResponse(*report));
                   }
                   const Duration waited = wait.call.Age();
                   calls_.timer().PostAfter(std::min(IdlePollDelay(waited, waited - began),
                                                     wait.query->timeout - waited),
                                            [this, wait] { Check(wait); });
                 });
}

}  // namespace sluice::admin
