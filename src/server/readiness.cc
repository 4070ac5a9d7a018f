// SPDX-License-Identifier: Apache-2.0
#include "server/readiness.h"

#include "admin/explain/messages.h"
#include "base/disk_reserve.h"
#include "base/value_text.h"
#include "telemetry/attempt_log.h"

namespace sluice::server {
namespace {

std::string_view ReasonForStall(engine::StallCause cause) {
  if (cause == engine::StallCause::kDisk) return "the server waits for the disk to finish a write";
  if (cause == engine::StallCause::kJournal)
    return "the server waits for the journal to accept a write";
  return "the server computes: one step of its work is very large, or it gets too little CPU time";
}

}  // namespace

void Readiness::Begin(admin::HttpApi* http, listener::PortServer* net) {
  const env::MutexLock lock(mutex_);
  http_ = http;
  net_ = net;
  http_->SetPhase(admin::HttpApi::Phase::kReady);
  Update();
}

void Readiness::SetActive(bool is_active) {
  const env::MutexLock lock(mutex_);
  is_active_ = is_active;
  Update();
}

void Readiness::DismissClients() {
  const env::MutexLock lock(mutex_);
  if (net_ != nullptr) net_->DismissClients();
}

void Readiness::SetShardWaiting(bool is_waiting) {
  const env::MutexLock lock(mutex_);
  is_shard_waiting_ = is_waiting;
  Update();
}

void Readiness::End() {
  const env::MutexLock lock(mutex_);
  if (http_ == nullptr) return;
  http_->SetPhase(admin::HttpApi::Phase::kStopping);
  net_->SetServing(false);
  http_ = nullptr;
  net_ = nullptr;
}

void Readiness::Update() {
  if (http_ == nullptr) return;
  http_->SetSpaceLow(is_space_low_);
  http_->SetWaitsForSpace(!space_waiters_.empty());
  net_->SetServing(is_active_ && !is_shard_waiting_ && !is_space_low_ && space_waiters_.empty());
}

void Readiness::SetWaitsForSpace(Waiter waiter, bool is_waiting) {
  const env::MutexLock lock(mutex_);
  const bool has_waited = !space_waiters_.empty();
  if (is_waiting) {
    space_waiters_.insert(waiter);
  } else {
    space_waiters_.erase(waiter);
  }
  if (has_waited == !space_waiters_.empty()) return;
  Update();
  writer_.Post([this, waiter, is_waiting] {
    if (!is_waiting) return log_.Info("disk_wait_ended");
    log_.Error("disk_wait_began",
               {{"reason", kWriteWaitsForSpace},
                {"effect", waiter == Waiter::kStandby
                               ? "this standby does not follow the owner, and cannot take over"
                               : "nothing is delivered, and calls may fail"}});
  });
}

bool Readiness::waits_for_space() const {
  const env::MutexLock lock(mutex_);
  return !space_waiters_.empty();
}

bool Readiness::lacks_space() const {
  const env::MutexLock lock(mutex_);
  return is_space_low_ || !space_waiters_.empty();
}

void Readiness::OnSpaceLow(bool is_low, const std::string& holders) {
  {
    const env::MutexLock lock(mutex_);
    is_space_low_ = is_low;
    Update();
  }
  writer_.Post([this, is_low, holders] {
    if (is_low) {
      log_.Error("disk_space_low", {{"effect", "new work is refused; the server is not ready"},
                                    {"largest", holders}});
    } else {
      log_.Info("disk_space_back", {{"effect", "new work is accepted again"}});
    }
  });
}

void Readiness::OnErasureSweep(const Status& status) {
  writer_.Post([this, status] {
    if (status.ok()) return log_.Info("erasure_finished");
    log_.Warn("erasure_delayed", {{"reason", Message(status)},
                                  {"effect",
                                   "erased data stays on this disk and in new backups; the "
                                   "server tries again by itself"}});
  });
}

void Readiness::OnHistoryTrimmed(std::uint64_t bytes) {
  writer_.Post([this, bytes] {
    log_.Warn("history_trimmed", {{"bytes", bytes}, {"reason", "the disk is nearly full"}});
  });
}

void Readiness::OnUnreadDeadLetters(const core::UnreadDeadLetters& letters) {
  writer_.Post([this, letters] {
    log_.Warn("dead_letters_unread",
              {{"subscription", letters.subscription.ToString()},
               {"dead_letter_topic", letters.topic.ToString()},
               {"reason", "the topic has no subscription, so nobody receives dead letters"}});
  });
}

void Readiness::OnUnreadableMessages(const engine::UnreadableMessages& messages) {
  if (on_damage_ && !messages.is_lost && engine::IsDamage(messages.reason)) on_damage_();
  writer_.Post([this, messages] {
    log_.Error(messages.is_lost ? "messages_lost" : "messages_unreadable",
               {{"reason", Message(messages.reason)},
                {"topic_number", messages.topic},
                {"message_id", messages.first},
                {"effect", messages.is_lost
                               ? "subscriptions skip the lost messages and continue with later ones"
                               : "subscriptions that reach these messages stop delivering; seek "
                                 "past the messages to continue"}});
  });
}

void Readiness::OnSubscriptionExpired(const core::SubscriptionExpired& expired) {
  writer_.Post([this, expired] {
    log_.Warn("subscription_expired", {{"subscription", expired.name.ToString()},
                                       {"unused_for", absl::FormatDuration(expired.ttl)},
                                       {"messages_lost", expired.backlog}});
  });
}

void Readiness::OnQueueWarning(const core::QueueWarning& warning) {
  const auto write = [warning](telemetry::Logger& log) {
    log.Warn(warning.event, {{"queue", warning.queue.ToString()}, {"reason", warning.message}});
  };
  if (warning.event == core::kEventDropped)
    return dropped_events_.Warn(warning.queue.ToString(), write);
  writer_.Post([this, write] { write(log_); });
}

void Readiness::OnKeyHealthChanged(const core::QueueEvent& event) {
  const std::string queue = event.queue.ToString();
  keys_.Warn(fmt::format("{} in {}", event.key, queue), [event, queue](telemetry::Logger& log) {
    const std::string since = TimeText(event.failing_since);
    if (event.type == core::QueueEvent::Type::kKeyRecovered)
      return log.Info("key_recovered",
                      {{"queue", queue}, {"key", event.key}, {"failing_since", since}});
    log.Warn("key_failing", {{"queue", queue},
                             {"key", event.key},
                             {"failing_since", since},
                             {"last_error", event.last.message}});
  });
}

void Readiness::OnJobWarning(const core::JobWarning& warning) {
  const auto write = [warning](telemetry::Logger& log) {
    log.Warn(warning.event, {{"job", warning.job}, {"reason", warning.reason}});
  };
  // A failure must not hide the report of a skip, nor one such report another.
  if (warning.event == "job_failed") {
    jobs_.Warn(warning.job, write);
  } else {
    job_notes_.Warn(warning.job + ": " + warning.reason, write);
  }
}

void Readiness::OnClockSkew(Duration clock_ahead) {
  writer_.Post([this, clock_ahead] {
    if (clock_ahead == absl::ZeroDuration()) {
      log_.Info("clock_agrees", {{"effect", "the server's time follows the clock again"}});
      return;
    }
    const bool is_ahead = clock_ahead > absl::ZeroDuration();
    log_.Warn(
        "clock_differs",
        {{is_ahead ? "ahead_by" : "behind_by",
          absl::FormatDuration(absl::Trunc(absl::AbsDuration(clock_ahead), absl::Seconds(1)))},
         {"effect", is_ahead
                        ? "the server's time follows when the clock has been stable for a minute"
                        : "the server's time runs 10% slower until the clock has caught up"}});
  });
}

void Readiness::OnStallBegan(const engine::Stall& stall) {
  writer_.Post([this, stall] {
    log_.Warn("stalled", {{"reason", ReasonForStall(stall.cause)},
                          {"duration", absl::FormatDuration(stall.duration)},
                          {"effect", "calls and deliveries wait"}});
  });
}

void Readiness::OnStallEnded(const engine::Stall& stall) {
  writer_.Post([this, stall] {
    log_.Info("stall_ended",
              {{"cause", engine::kStallCauseNames.at(static_cast<std::size_t>(stall.cause))},
               {"duration", absl::FormatDuration(stall.duration)}});
  });
}

void Readiness::OnTaskGaveUp(const core::TaskGaveUp& task) {
  const std::string queue = task.queue.ToString();
  if (task.end == core::TaskEnd::kExpired) {
    return expiries_.Warn(queue, [queue, task](telemetry::Logger& log) {
      log.Warn("task_expired", {{"queue", queue},
                                {"task", task.body->task_id},
                                {"attempts", task.dispatch_count},
                                {"kept", task.is_kept}});
    });
  }
  tasks_.Warn(queue, [queue, task](telemetry::Logger& log) {
    log.Warn("task_gave_up", {{"queue", queue},
                              {"task", task.body->task_id},
                              {"attempts", task.dispatch_count},
                              {"url", telemetry::UrlForLog(task.body->request.url)},
                              {"last", task.last.message}});
  });
}

void Readiness::OnPushFailed(const core::FailedPush& push) {
  const std::string subscription = push.subscription.ToString();
  pushes_.Warn(subscription, [subscription, push](telemetry::Logger& log) {
    log.Warn("push_failed", {{"subscription", subscription},
                             {"endpoint", telemetry::UrlForLog(push.endpoint)},
                             {"status", push.outcome.http_status},
                             {"reason", admin::NameOf(push.outcome.kind)},
                             {"message", push.outcome.message}});
  });
}

void Readiness::EndWarnings() {
  attempts_.Stop();
  tasks_.Stop();
  expiries_.Stop();
  pushes_.Stop();
  keys_.Stop();
  dropped_events_.Stop();
  jobs_.Stop();
  job_notes_.Stop();
  removals_.Stop();
}

}  // namespace sluice::server
