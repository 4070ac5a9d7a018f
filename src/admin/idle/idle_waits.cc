// SPDX-License-Identifier: Apache-2.0
#include "admin/idle/idle_waits.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "admin/json_response.h"
#include "sluice/time.h"

namespace sluice::admin {
namespace {

constexpr Duration kIdlePollMin = absl::Milliseconds(2);
constexpr Duration kIdlePollMax = absl::Milliseconds(100);
/// For the last check, after the timeout.
constexpr Duration kLastCheckGrace = absl::Seconds(10);
constexpr Duration kOverdueInterval = absl::Seconds(1);

Duration RealTimeSince(env::MonotonicTime time) {
  return absl::FromChrono(std::chrono::steady_clock::now() - time);
}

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
  const Wait wait{next_id_++, std::make_shared<const IdleQuery>(*std::move(query)),
                  std::chrono::steady_clock::now()};
  responder.WhenClientLeaves([this, id = wait.id] {
    End(id, ErrorResponse(absl::CancelledError("the client has closed its connection")));
  });
  if (const Status status = Add(wait, responder); !status.ok()) {
    return responder.Send(ErrorResponse(status));
  }
  Check(wait);
}

Status IdleWaits::Add(const Wait& wait, net::HttpResponder& responder) {
  const env::MutexLock lock(mutex_);
  if (is_stopped_) return Unavailable("the server is stopping");
  if (open_.size() >= kIdleWaitsMax) {
    return ResourceExhausted("{} calls are waiting, the maximum", kIdleWaitsMax);
  }
  open_.emplace(wait.id, OpenCall{std::move(responder),
                                  env::After(wait.start, wait.query->timeout + kLastCheckGrace)});
  if (!std::exchange(is_watching_, true)) {
    timer_.PostAfter(kOverdueInterval, [this] { EndOverdue(); });
  }
  return {};
}

void IdleWaits::Check(const Wait& wait) {
  {
    const env::MutexLock lock(mutex_);
    if (!open_.contains(wait.id)) return;
  }
  const Duration began = RealTimeSince(wait.start);
  const bool is_last = began >= wait.query->timeout;
  checker_.Check(wait.query, is_last,
                 [this, wait, began, is_last](const StatusOr<responses::IdleReport>& report) {
                   // A full inbox is a sign of work.
                   if (!report.ok() && (is_last || !absl::IsResourceExhausted(report.status()))) {
                     return End(wait.id, ErrorResponse(report.status()));
                   }
                   if (report.ok() && (is_last || report->idle)) {
                     return End(wait.id, OkResponse(*report));
                   }
                   const Duration waited = RealTimeSince(wait.start);
                   timer_.PostAfter(std::min(IdlePollDelay(waited, waited - began),
                                             wait.query->timeout - waited),
                                    [this, wait] { Check(wait); });
                 });
}

void IdleWaits::EndOverdue() {
  std::vector<std::uint64_t> overdue;
  {
    const env::MutexLock lock(mutex_);
    const env::MonotonicTime now = std::chrono::steady_clock::now();
    for (const auto& [id, call] : open_) {
      if (call.overdue_at <= now) overdue.push_back(id);
    }
    is_watching_ = !open_.empty();
    if (is_watching_) timer_.PostAfter(kOverdueInterval, [this] { EndOverdue(); });
  }
  for (const std::uint64_t id : overdue) {
    End(id, ErrorResponse(Unavailable("the timeout has passed, and the engine does not reply")));
  }
}

void IdleWaits::End(std::uint64_t id, net::HttpResponse response) {
  env::MutexLock lock(mutex_);
  const auto ended = open_.extract(id);
  lock.Unlock();
  if (!ended.empty()) ended.mapped().responder.Send(std::move(response));
}

void IdleWaits::Stop() {
  env::MutexLock lock(mutex_);
  is_stopped_ = true;
  std::map<std::uint64_t, OpenCall> ended;
  ended.swap(open_);
  lock.Unlock();
  for (auto& [id, call] : ended) {
    call.responder.Send(ErrorResponse(Unavailable("the server is stopping")));
  }
}

}  // namespace sluice::admin
