// SPDX-License-Identifier: Apache-2.0
#pragma once

// Fixture for tests of TaskDispatcher over real sockets, with a target in the process.

#include <gtest/gtest.h>

#include <memory>
#include <utility>
#include <vector>

#include "dispatch/task_dispatcher.h"
#include "dispatch/testing/http_target.h"
#include "dispatch/testing/timeouts.h"
#include "sluice/env/mutex.h"

namespace sluice::dispatch {

inline constexpr std::int64_t kScheduledUs = 1'700'000'000'000'042;

class TaskDispatcherTest : public testing::Test {
 protected:
  TaskDispatcherTest() : target_(HttpTarget::Start()) {
    body_.task_id = "my-task";
    body_.request.url = target_->Url("/task");
    body_.dispatch_deadline = kTestTimeout;
    progress_.dispatch_count = 1;
    progress_.schedule_time = FromMicros(kScheduledUs);
  }

  TaskDispatcher& dispatcher() {
    if (dispatcher_ == nullptr) {
      dispatcher_ = std::make_unique<TaskDispatcher>(options_, targets_options_, tokens_);
    }
    return *dispatcher_;
  }

  void Start() {
    core::StartAttempt attempt;
    attempt.queue = {{"project", "location"}, "my-queue"};
    attempt.task.body = std::make_shared<core::TaskBody>(body_);
    attempt.task.progress = progress_;
    attempt.targets = core::QueueTargets(queue_targets_);
    dispatcher().Start(std::move(attempt), [this](core::AttemptOutcome outcome) {
      {
        const env::MutexLock lock(mutex_);
        outcomes_.push_back(std::move(outcome));
      }
      changed_.NotifyAll();
    });
  }

  std::vector<core::AttemptOutcome> Wait(std::size_t count) {
    const env::MutexLock lock(mutex_);
    EXPECT_TRUE(changed_.WaitFor(mutex_, kTestTimeout, [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      return outcomes_.size() >= count;
    }));
    return outcomes_;
  }

  core::AttemptOutcome Run() {
    std::size_t before = 0;
    {
      const env::MutexLock lock(mutex_);
      before = outcomes_.size();
    }
    Start();
    const std::vector<core::AttemptOutcome> outcomes = Wait(before + 1);
    return outcomes.size() > before ? outcomes[before] : core::AttemptOutcome{};
  }

  /// Updates the progress after an outcome as the core does, as far as headers depend on it.
  void Retry(const core::AttemptOutcome& outcome) {
    ++progress_.dispatch_count;
    using Kind = core::AttemptOutcome::Kind;
    switch (outcome.kind) {
      case Kind::kResponse:
        progress_.previous_response = outcome.http_status;
        if (outcome.http_status < 500) ++progress_.execution_count;
        break;
      case Kind::kTimedOut:
        progress_.previous_response = 504;
        break;
      case Kind::kConnectionFailed:
        progress_.previous_response = 503;
        break;
    }
  }

  HttpClient::Options options_;
  TargetOptions targets_options_;
  DispatchTokens tokens_;
  core::QueueTargets::Settings queue_targets_;
  std::unique_ptr<HttpTarget> target_;
  core::TaskBody body_;
  core::TaskProgress progress_;
  env::Mutex mutex_;
  env::CondVar changed_;
  std::vector<core::AttemptOutcome> outcomes_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<TaskDispatcher> dispatcher_;  // last: its thread uses what is above
};

}  // namespace sluice::dispatch
