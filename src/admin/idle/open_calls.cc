// SPDX-License-Identifier: Apache-2.0
#include "admin/idle/open_calls.h"

#include <chrono>
#include <utility>
#include <vector>

#include "admin/json_response.h"

namespace sluice::admin {
namespace {

/// For the last check, after the timeout.
constexpr Duration kLastCheckGrace = absl::Seconds(10);
constexpr Duration kOverdueInterval = absl::Seconds(1);

}  // namespace

Duration OpenCalls::Call::Age() const {
  return absl::FromChrono(std::chrono::steady_clock::now() - start);
}

std::optional<OpenCalls::Call> OpenCalls::Add(net::HttpResponder responder, Duration timeout) {
  const Call call{next_id_++, std::chrono::steady_clock::now()};
  responder.WhenClientLeaves([this, id = call.id] {
    End(id, ErrorResponse(absl::CancelledError("the client has closed its connection")));
  });
  const Status status = Insert(call, timeout, responder);
  if (status.ok()) return call;
  responder.Send(ErrorResponse(status));
  return std::nullopt;
}

Status OpenCalls::Insert(const Call& call, Duration timeout, net::HttpResponder& responder) {
  const env::MutexLock lock(mutex_);
  if (is_stopped_) return Unavailable("the server is stopping");
  if (open_.size() >= kIdleWaitsMax) {
    return ResourceExhausted("{} calls are waiting, the maximum", kIdleWaitsMax);
  }
  open_.emplace(call.id,
                OpenCall{std::move(responder), env::After(call.start, timeout + kLastCheckGrace)});
  if (!std::exchange(is_watching_, true)) {
    timer_.PostAfter(kOverdueInterval, [this] { EndOverdue(); });
  }
  return {};
}

bool OpenCalls::IsOpen(const Call& call) const {
  const env::MutexLock lock(mutex_);
  return open_.contains(call.id);
}

void OpenCalls::EndOverdue() {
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

void OpenCalls::End(std::uint64_t id, net::HttpResponse response) {
  env::MutexLock lock(mutex_);
  const auto ended = open_.extract(id);
  lock.Unlock();
  if (!ended.empty()) ended.mapped().responder.Send(std::move(response));
}

void OpenCalls::Stop() {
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
