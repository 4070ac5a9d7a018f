// SPDX-License-Identifier: Apache-2.0
#pragma once

// A dispatcher whose steps a test takes one at a time, with the runs, failures and errors so far.

#include "sluice/workqueue/dispatcher.h"
#include "testing/queue_test_base.h"

namespace sluice::workqueue {

class DispatcherTestBase : public QueueTestBase {
 protected:
  static constexpr std::int64_t kAttemptsMax = 3;

  std::unique_ptr<Dispatcher> MakeDispatcher(DispatcherOptions options = {
                                                 .attempts_max = kAttemptsMax}) {
    options.on_failure = [this](const FailureEvent& failure) { failures_.push_back(failure); };
    options.on_error = [this](const Status& error) { errors_.push_back(error); };
    return std::make_unique<Dispatcher>(
        queue_.get(),
        [this](const workqueue::Run& run) {
          runs_.push_back(run);
          return handler_(run);
        },
        options);
  }
  /// Runs all keys that can run now, after a look at the whole queue.
  std::vector<std::string> RunAll(Dispatcher& dispatcher) {
    runs_.clear();
    EXPECT_TRUE(dispatcher.Pass().ok());
    EXPECT_TRUE(dispatcher.ReadPage().ok());
    while (dispatcher.RunNext({})) {
    }
    std::vector<std::string> keys;
    keys.reserve(runs_.size());
    for (const workqueue::Run& run : runs_) keys.push_back(run.key);
    return keys;
  }
  /// Runs the key "a" once, with this outcome.
  void RunOnce(const Outcome& outcome,
               const DispatcherOptions& options = {.attempts_max = kAttemptsMax}) {
    handler_ = [&](const workqueue::Run&) { return outcome; };
    ASSERT_THAT(RunAll(*MakeDispatcher(options)), testing::ElementsAre("a"));
  }
  /// Queues key-000000 and so on, up to `end`, beginning with number `begin`.
  void EnqueueMany(int begin, int end) {
    std::vector<NewKey> keys;
    for (int i = begin; i < end; ++i) keys.push_back({fmt::format("key-{:06}", i)});
    for (const Status& status : queue_->EnqueueAll(keys)) ASSERT_TRUE(status.ok());
    clock_.Advance(absl::Seconds(1));
  }
  Duration Delay(const std::string& key) {
    return NotBeforeOf(Queued(key).metadata) - clock_.Now();
  }

  std::function<Outcome(const workqueue::Run&)> handler_ = [](const workqueue::Run&) {
    return Outcome::Done();
  };
  std::vector<workqueue::Run> runs_;
  std::vector<FailureEvent> failures_;
  std::vector<Status> errors_;
};

}  // namespace sluice::workqueue
