// SPDX-License-Identifier: Apache-2.0
#include "telemetry/attempt_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include "env/virtual_clock.h"
#include "telemetry/logging.h"

namespace sluice::telemetry {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr int kAttempts = 1000;

/// Completes every attempt at once with 200.
class Target final : public engine::Dispatcher {
 public:
  void Cancel(const QueueName& /*queue*/) override {}
  void Start(core::StartAttempt, Finished finished) override {
    finished({core::AttemptOutcome::Kind::kResponse, 200, ""});
  }
};

class AttemptLogTest : public ::testing::Test {
 protected:
  /// Starts an attempt of a queue with this ratio; returns whether its outcome came through.
  bool Start(core::AttemptId id, double ratio, engine::Dispatcher& log) {
    auto body = std::make_shared<core::TaskBody>();
    body->task_id = "t";
    body->request.url = "http://user:secret@h:1/p?token=x";
    core::StartAttempt attempt;
    attempt.id = id;
    attempt.queue = QueueName::Parse("projects/p/locations/l/queues/q").value();
    attempt.task.body = std::move(body);
    attempt.task.progress.dispatch_count = 2;
    attempt.log_sampling_ratio = ratio;
    bool is_finished = false;
    log.Start(std::move(attempt), [&](core::AttemptOutcome) { is_finished = true; });
    return is_finished;
  }

  env::VirtualClock clock_{absl::UnixEpoch()};
  std::vector<std::string> lines_;
  Logger logger_{LogLevel::kInfo, LogFormat::kText, clock_,
                 [this](std::string_view line) { lines_.emplace_back(line); }};
  Target target_;
};

TEST_F(AttemptLogTest, ASampledAttemptIsOneLineWithoutSecrets) {
  AttemptLog log(&target_, &logger_);
  EXPECT_TRUE(Start(1, 1, log));
  EXPECT_THAT(lines_, ElementsAre("1970-01-01T00:00:00Z INFO attempt "
                                  "queue=projects/p/locations/l/queues/q task=t attempt=2 "
                                  "url=http://h:1 outcome=response status=200 message=\"\""));
}

TEST_F(AttemptLogTest, TheRatioDecidesHowManyAreLogged) {
  AttemptLog log(&target_, &logger_);
  for (int i = 0; i < kAttempts; ++i) EXPECT_TRUE(Start(static_cast<std::uint64_t>(i), 0, log));
  EXPECT_THAT(lines_, IsEmpty());
  for (int i = 0; i < kAttempts; ++i) EXPECT_TRUE(Start(static_cast<std::uint64_t>(i), 0.25, log));
  EXPECT_GT(lines_.size(), 200u);
  EXPECT_LT(lines_.size(), 300u);
}

TEST_F(AttemptLogTest, LinesAreDroppedAndCountedWhileTheLogBlocks) {
  std::promise<void> resume;
  OutputQueue queue(
      [this, resumed = resume.get_future().share()](std::string_view line) {
        resumed.wait();
        lines_.emplace_back(line);
      },
      absl::ZeroDuration());
  Logger logger(LogLevel::kInfo, LogFormat::kText, clock_, &queue);
  AttemptLog log(&target_, &logger);
  logger.Info("blocks");
  for (int i = 0; i < kAttempts + 3; ++i) EXPECT_TRUE(Start(1, 1, log));
  resume.set_value();
  queue.Drain(env::After(std::chrono::steady_clock::now(), absl::Minutes(1)));
  EXPECT_THAT(lines_.back(), HasSubstr("WARN attempt_lines_dropped count=3"));
}

TEST(UrlForLog, PathQueryFragmentAndCredentialsAreRemoved) {
  EXPECT_EQ(UrlForLog("https://h/p?a=b"), "https://h");
  EXPECT_EQ(UrlForLog("https://h/p#f"), "https://h");
  EXPECT_EQ(UrlForLog("https://u:p@h:8/x@y"), "https://h:8");
  EXPECT_EQ(UrlForLog("https://u:p@x@h"), "https://h");
  EXPECT_EQ(UrlForLog("/p"), "");
}

}  // namespace
}  // namespace sluice::telemetry
