// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/machine.h"

#include <absl/strings/str_split.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

namespace sluice::core {
namespace {

using ::testing::ElementsAre;

class Jobs : public ::testing::Test, private JobHost {
 protected:
  static constexpr JobMachine::Room kRoom{100, 100};

  static std::shared_ptr<JobDefinition> Define(const std::string& schedule,
                                               std::optional<RetryConfig> retry = {}) {
    return std::make_shared<JobDefinition>(JobSettings{.schedule = schedule, .retry = retry},
                                           Schedule::Parse(schedule).value());
  }

  void Create(JobDefinitionPtr definition) {
    static_cast<void>(machine_.Delete("j"));
    now_ = begin_;
    ASSERT_TRUE(machine_.Create("j", std::move(definition), false, now_).ok());
  }

  /// The seconds from the creation to each of the next attempts.
  std::vector<std::int64_t> Attempts(std::size_t count, int status, int latency_seconds = 0) {
    std::vector<std::int64_t> seconds;
    while (seconds.size() < count) {
      now_ = std::max(now_, machine_.NextDeadline(kRoom));
      machine_.Step(now_, kRoom);
      seconds.push_back(absl::ToInt64Seconds(now_ - begin_));
      now_ += absl::Seconds(latency_seconds);
      machine_.Step(now_, kRoom);
      EXPECT_EQ(machine_.in_flight(), 1);
      EXPECT_EQ(machine_.Verify(), Status());
      machine_.AttemptFinished(last_attempt_, {.http_status = status}, now_);
    }
    return seconds;
  }

  void TearDown() override { EXPECT_EQ(machine_.Verify(), Status()); }

  Time begin_ = absl::FromUnixSeconds(1'800'000'000);  // a full hour
  Time now_;
  AttemptId last_attempt_ = 0;
  JobMachine machine_{1, *this};

 private:
  void PutSettings(const Job&) override {}
  void PutProgress(const Job&) override {}
  void Delete(const std::string&) override {}
  void Send(StartAttempt attempt) override { last_attempt_ = attempt.id; }
  Status Publish(const JobMessage&) override { return {}; }
  void OnRunFailed(const Job&) override {}
};

TEST_F(Jobs, RunWhenOtherEvaluatorsSay) {
  std::ifstream file(SLUICE_SOURCE_DIR "/src/core/jobs/schedules_test.tsv");
  int rows = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('#') || line.starts_with("schedule\t")) continue;
    SCOPED_TRACE(line);
    ++rows;
    const std::vector<std::string> cells = absl::StrSplit(line, '\t');
    absl::TimeZone zone;
    ASSERT_TRUE(cells[1].empty() || absl::LoadTimeZone(cells[1], &zone));
    ASSERT_TRUE(absl::ParseTime(absl::RFC3339_sec, cells[2], &begin_, nullptr));
    const StatusOr<Schedule> schedule = Schedule::Parse(cells[0]);
    ASSERT_EQ(schedule.ok() && schedule->Next(begin_, zone), cells[3] != "INVALID");
    if (cells[3] == "INVALID") continue;
    const auto job = Define(cells[0]);
    job->zone = zone;
    Create(job);
    for (const auto& expected : absl::StrSplit(cells[3], ' ')) {
      Attempts(1, 200);
      EXPECT_EQ(absl::FormatTime("%FT%TZ", now_, absl::UTCTimeZone()), expected);
    }
  }
  EXPECT_EQ(rows, 69);
}

TEST_F(Jobs, OnlyCronMakesUpForAnOccurrenceDuringALongAttempt) {
  Create(Define("*/2 * * * *"));
  EXPECT_THAT(Attempts(2, 200, 310), ElementsAre(120, 430));
  Create(Define("every 2 minutes synchronized"));
  EXPECT_THAT(Attempts(2, 200, 310), ElementsAre(120, 480));
  Create(Define("every 2 minutes"));
  EXPECT_THAT(Attempts(2, 200, 310), ElementsAre(120, 540));
}

TEST_F(Jobs, RetriesLastUntilBothLimitsAreReachedAndSkipOccurrences) {
  RetryConfig retry = kJobRetryDefaults;
  retry.max_attempts = 3;
  retry.max_retry_duration = absl::Seconds(1);
  Create(Define("* * * * *", retry));
  EXPECT_THAT(Attempts(4, 500), ElementsAre(60, 65, 75, 120));
  retry.max_retry_duration = absl::Seconds(100);
  Create(Define("* * * * *", retry));
  EXPECT_THAT(Attempts(6, 500), ElementsAre(60, 65, 75, 95, 135, 180));
}

TEST_F(Jobs, OnlyAppEngineIsRetriedForBeingBusy) {
  const auto job = Define("* * * * *");
  Create(job);
  EXPECT_THAT(Attempts(2, 503), ElementsAre(60, 120));
  std::get<HttpRequest>(job->settings.target).app_engine.emplace();
  Create(job);
  EXPECT_THAT(Attempts(5, 503), ElementsAre(60, 65, 75, 95, 120));
}

TEST_F(Jobs, APauseCancelsRetries) {
  Create(Define("0 * * * *", RetryConfig{.max_attempts = 6}));
  Attempts(1, 500);
  ASSERT_TRUE(machine_.SetPaused("j", true, now_).ok());
  EXPECT_EQ(machine_.NextDeadline(kRoom), absl::InfiniteFuture());
  ASSERT_TRUE(machine_.SetPaused("j", false, now_).ok());
  EXPECT_THAT(Attempts(1, 200), ElementsAre(7200));
}

TEST_F(Jobs, AreBoundedAndDoNotInheritTheAttemptsOfADeletedJob) {
  const auto job = Define("0 * * * *");
  Create(job);
  EXPECT_TRUE(absl::IsResourceExhausted(machine_.Create("k", job, false, now_).status()));
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(machine_.Run("j", now_).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(machine_.Run("j", now_).status()));
  EXPECT_EQ(machine_.NextDeadline({}), absl::InfiniteFuture());
  machine_.Step(now_, {.requests = 3});
  EXPECT_EQ(machine_.in_flight(), 3);
  Create(job);
  machine_.AttemptFinished(last_attempt_, {.http_status = 500}, now_);
  EXPECT_FALSE(machine_.Get("j")->is_failing());
}

}  // namespace
}  // namespace sluice::core
