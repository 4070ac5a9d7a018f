// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/machine.h"

#include <absl/strings/str_split.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <functional>

namespace sluice::core::jobs_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr Duration kHour = absl::Hours(1);

class Jobs : public ::testing::Test, private JobHost {
 protected:
  static constexpr JobMachine::Room kRoom{100, 100};

  static std::shared_ptr<JobDefinition> Define(const std::string& schedule,
                                               std::optional<RetryConfig> retry = {}) {
    return std::make_shared<JobDefinition>(JobSettings{.schedule = schedule, .retry = retry},
                                           Schedule::Parse(schedule).value());
  }

  [[nodiscard]] JobTime now() const { return {now_ + lead_, now_}; }
  [[nodiscard]] const Job& job() const { return machine_->jobs().at("j"); }

  void Create(JobDefinitionPtr definition) {
    now_ = begin_;
    static_cast<void>(machine_->Delete("j", now()));
    skips_.clear();
    ASSERT_TRUE(machine_->Create("j", std::move(definition), false, now()).ok());
  }

  void SetPaused(bool is_paused) { ASSERT_TRUE(machine_->SetPaused("j", is_paused, now()).ok()); }

  void SetClockBack(Duration by) {
    now_ -= by;
    lead_ += by;
    machine_->ClockSetBack(by, now());
  }

  /// Continues with what is stored, after the clock has moved by `downtime`.
  void Restart(Duration downtime, const std::function<void(Job&)>& change = {}) {
    Job stored{"j", job().definition, job().progress};
    for (JobRun& run : stored.progress.runs) {
      run.attempt = 0;
      run.waits_until = absl::InfinitePast();
    }
    if (change) change(stored);
    now_ += downtime;
    lead_ = std::max(lead_ - downtime, absl::ZeroDuration());
    machine_.emplace(JobMachine::Limits{1}, host());
    machine_->Restore(std::move(stored), now());
  }

  /// Waits for the next attempt, and returns the seconds since the creation.
  std::int64_t Start() {
    const int sent_before = sent_;
    while (sent_ == sent_before) {
      const Duration wait = machine_->UntilDue(now(), kRoom);
      if (wait == absl::InfiniteDuration()) return -1;
      now_ += std::max(wait, absl::ZeroDuration());
      machine_->Step(now(), kRoom);
    }
    return absl::ToInt64Seconds(now_ - begin_);
  }

  /// The seconds from the creation to each of the next attempts. Status 0 refuses the connection.
  std::vector<std::int64_t> Attempts(std::size_t count, int status, int latency_seconds = 0) {
    std::vector<std::int64_t> seconds;
    while (seconds.size() < count) {
      seconds.push_back(Start());
      now_ += absl::Seconds(latency_seconds);
      machine_->Step(now(), kRoom);
      EXPECT_EQ(machine_->in_flight(), 1);
      EXPECT_EQ(machine_->Verify(), Status());
      machine_->AttemptFinished(last_attempt_,
                                {.http_status = status, .is_unreachable = status == 0}, now());
    }
    return seconds;
  }

  [[nodiscard]] JobSkip Skipped(SkipReason reason, int first, int last, std::uint64_t count) const {
    return {reason, {begin_ + absl::Seconds(first), begin_ + absl::Seconds(last), count}};
  }

  void TearDown() override { EXPECT_EQ(machine_->Verify(), Status()); }
  JobHost& host() { return *this; }

  Time begin_ = absl::FromUnixSeconds(1'800'000'000);  // 08:00 UTC
  Time now_;
  Duration lead_;  // of the steady time
  AttemptId last_attempt_ = 0;
  int sent_ = 0;
  std::vector<JobSkip> skips_;
  std::optional<JobMachine> machine_{std::in_place, JobMachine::Limits{1}, host()};

 private:
  void PutSettings(const Job&) override {}
  void PutProgress(const Job&) override {}
  void Delete(const std::string&) override {}
  void Send(StartAttempt attempt) override {
    last_attempt_ = attempt.id;
    ++sent_;
  }
  Status Publish(const JobMessage&) override { return {}; }
  void OnRunFailed(const Job&) override {}
  void OnSkipped(const Job&, const JobSkip& skip) override { skips_.push_back(skip); }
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
    const auto definition = Define(cells[0]);
    definition->zone = zone;
    Create(definition);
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
  EXPECT_THAT(skips_, ElementsAre(Skipped(SkipReason::kOverlap, 360, 360, 1)));
  Create(Define("every 2 minutes synchronized"));
  EXPECT_THAT(Attempts(2, 200, 310), ElementsAre(120, 480));
  EXPECT_EQ(skips_.at(0), Skipped(SkipReason::kOverlap, 240, 360, 2));
  Create(Define("every 2 minutes"));
  EXPECT_THAT(Attempts(2, 200, 310), ElementsAre(120, 540));
  EXPECT_THAT(skips_, IsEmpty());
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

TEST_F(Jobs, AnAttemptThatDoesNotCountIsRepeatedWithoutRetries) {
  Create(Define("0 * * * *"));
  for (const int second : {3600, 3620, 3640}) {
    EXPECT_EQ(Start(), second);
    machine_->AttemptFinished(last_attempt_,
                              {.kind = AttemptOutcome::Kind::kConnectionFailed,
                               .is_local = true,
                               .repeat_after = absl::Seconds(20)},
                              now());
  }
  EXPECT_THAT(Attempts(2, 200), ElementsAre(3660, 7200));
  EXPECT_EQ(job().progress.runs_failed, 0U);
}

TEST_F(Jobs, OnlyAppEngineIsRetriedForBeingBusy) {
  const auto job = Define("* * * * *");
  Create(job);
  EXPECT_THAT(Attempts(2, 503), ElementsAre(60, 120));
  std::get<HttpRequest>(job->settings.target).app_engine.emplace();
  Create(job);
  EXPECT_THAT(Attempts(5, 503), ElementsAre(60, 65, 75, 95, 120));
}

TEST_F(Jobs, APauseCancelsRetriesAndIsReportedAsOneSkip) {
  Create(Define("0 * * * *", RetryConfig{.max_attempts = 6}));
  Attempts(1, 500);
  SetPaused(true);
  EXPECT_EQ(Start(), -1);
  now_ += 3 * kHour;
  SetPaused(false);
  EXPECT_THAT(Attempts(1, 200), ElementsAre(5 * 3600));
  EXPECT_THAT(skips_, ElementsAre(Skipped(SkipReason::kPaused, 2 * 3600, 4 * 3600, 3)));
}

TEST_F(Jobs, APausedJobSendsOnlyRunsThatWereRequestedAfterThePause) {
  Create(Define("0 * * * *"));
  Start();
  ASSERT_TRUE(machine_->Run("j", now()).ok());  // which has not started yet
  SetPaused(true);
  Restart(absl::Seconds(1));
  EXPECT_EQ(Start(), -1);
  EXPECT_THAT(job().progress.outcomes.back().status.message, ::testing::HasSubstr("unknown"));
  EXPECT_THAT(skips_, IsEmpty());
  EXPECT_TRUE(absl::IsFailedPrecondition(machine_->Run("j", now()).status()));
  ASSERT_TRUE(machine_->Run("j", now(), /*ignores_pause=*/true).ok());
  Restart(absl::Seconds(1));
  Attempts(1, 200);
  EXPECT_EQ(Start(), -1);
}

TEST_F(Jobs, AnInterruptedAttemptIsRepeatedAfterItsDeadlineOrHalfAnHour) {
  for (const auto& [deadline, wait] : {std::pair(60, 60), {0, 600}, {86'400, 1800}}) {
    for (const bool is_of_version_1 : {false, true}) {
      const auto definition = Define("0 9 * * *");
      definition->settings.attempt_deadline = absl::Seconds(deadline);
      Create(definition);
      Start();
      Restart(absl::Seconds(5), [&](Job& stored) {
        if (!is_of_version_1) return;
        stored.progress.position.reset();
        stored.progress.runs[0].open_until.reset();
      });
      Restart(absl::Seconds(5));
      EXPECT_THAT(Attempts(2, 200), ElementsAre(3600 + wait, 25 * 3600));
    }
  }
}

TEST_F(Jobs, ARunAfterDowntimeWaitsFiveMinutesForItsReceiver) {
  Create(Define("0 9 * * *"));
  EXPECT_THAT(Attempts(1, 0), ElementsAre(3600));
  EXPECT_EQ(job().progress.runs_failed, 1u) << "a punctual run does not wait";
  Restart(72 * kHour + absl::Seconds(1));
  const Time start = now_;
  while (job().progress.runs_failed == 1) Attempts(1, 0);
  EXPECT_EQ(now_ - start, absl::Minutes(5));
  EXPECT_THAT(skips_, ElementsAre(Skipped(SkipReason::kMissed, 49 * 3600, 73 * 3600, 2)));

  Restart(24 * kHour);
  Attempts(3, 0);
  Attempts(1, 500);
  EXPECT_EQ(job().progress.runs_failed, 3u) << "a response ends the wait";
}

TEST_F(Jobs, ARunThatIsDueJustAfterAStartWaitsForItsReceiver) {
  Create(Define("0 9 * * *"));
  Restart(kHour - absl::Seconds(2));
  EXPECT_THAT(Attempts(1, 0), ElementsAre(3600));
  EXPECT_THAT(Attempts(1, 200), ElementsAre(3601));
}

TEST_F(Jobs, APendingRetryDoesNotDisplaceTheRunAfterDowntime) {
  Create(Define("every day 09:00", RetryConfig{.max_attempts = 2}));
  Attempts(1, 500);
  Restart(49 * kHour);
  EXPECT_THAT(Attempts(3, 200), ElementsAre(50 * 3600, 50 * 3600, 73 * 3600));
  EXPECT_THAT(skips_, ElementsAre(Skipped(SkipReason::kMissed, 49 * 3600, 49 * 3600, 1)));
}

TEST_F(Jobs, ASecondPauseCancelsTheRetriesOfAManualRun) {
  Create(Define("0 9 * * *", RetryConfig{.max_attempts = 6}));
  SetPaused(true);
  ASSERT_TRUE(machine_->Run("j", now(), /*ignores_pause=*/true).ok());
  Attempts(2, 500);
  SetPaused(true);
  EXPECT_EQ(Start(), -1);
}

TEST_F(Jobs, ANewScheduleRunsAtATimeThatTheClockRepeats) {
  Create(Define("0 9 * * *"));
  Attempts(1, 200);
  SetClockBack(kHour);
  ASSERT_TRUE(machine_->Update("j", job().definition, Define("30 8 * * *"), now()).ok());
  EXPECT_THAT(Attempts(1, 200), ElementsAre(1800));
}

TEST_F(Jobs, ASmallCorrectionRepeatsNothingAndALargeOneIsFollowed) {
  for (const bool is_restarted : {false, true}) {
    const auto set_back = [&](Duration by) { is_restarted ? Restart(-by) : SetClockBack(by); };
    Create(Define("0 * * * *"));
    Attempts(4, 200);
    set_back(3 * kHour - absl::Seconds(1));
    Restart(absl::Seconds(1));
    EXPECT_THAT(Attempts(1, 200), ElementsAre(5 * 3600));
    set_back(3 * kHour + absl::Seconds(1));
    EXPECT_THAT(Attempts(5, 200), ElementsAre(7200, 3 * 3600, 4 * 3600, 5 * 3600, 6 * 3600));
    EXPECT_THAT(skips_, IsEmpty());
  }
}

TEST_F(Jobs, AJobThatWasCreatedByAFastClockRunsAtItsTime) {
  Create(Define("0 7 * * *"));
  SetClockBack(2 * kHour);
  EXPECT_THAT(Attempts(1, 200), ElementsAre(-3600));
  Create(Define("every 5 minutes"));
  Attempts(1, 200);
  SetClockBack(2 * kHour);
  EXPECT_THAT(Attempts(1, 200), ElementsAre(600 - 7200));
}

TEST_F(Jobs, AStartWithAClockFromThePastNeitherRepeatsNorLosesARun) {
  constexpr Duration kDecades = absl::Hours(24 * 20'000);
  for (const auto& [downtime, next] : {std::pair(1, 25), {30, 31}}) {
    Create(Define("0 9 * * *"));
    Attempts(1, 200);
    Restart(-kDecades);
    now_ += kDecades + downtime * kHour;
    lead_ = absl::ZeroDuration();
    EXPECT_THAT(Attempts(1, 200), ElementsAre(next * 3600));
    EXPECT_THAT(skips_, IsEmpty());
  }
}

TEST_F(Jobs, OtherZoneRulesMoveARunWithoutRepeatingOrLosingIt) {
  const auto in_zone = [](int hours) {
    const auto definition = Define("0 12 * * *");
    definition->zone = absl::FixedTimeZone(hours * 3600);
    return definition;
  };
  const auto update = [&](int hours) {
    Restart(absl::Minutes(30), [&](Job& stored) { stored.definition = in_zone(hours); });
  };
  Create(in_zone(2));
  update(1);
  EXPECT_THAT(Attempts(1, 200), ElementsAre(3 * 3600));
  update(0);
  EXPECT_THAT(Attempts(1, 200), ElementsAre(28 * 3600)) << "12:00 has had its run today";
  now_ += 23 * kHour;
  update(1);
  EXPECT_THAT(Attempts(2, 200), ElementsAre(51 * 3600 + 1800, 75 * 3600));
}

TEST_F(Jobs, ANewScheduleKeepsAMissedRun) {
  Create(Define("0 9 * * *"));
  Restart(2 * kHour);
  ASSERT_TRUE(machine_->Update("j", job().definition, Define("0 11 * * *"), now()).ok());
  EXPECT_THAT(Attempts(2, 200), ElementsAre(2 * 3600, 3 * 3600));
}

TEST_F(Jobs, AClockChangeIsReportedOrRunsOnce) {
  const auto create = [this](const std::string& schedule, absl::CivilDay day) {
    const auto definition = Define(schedule);
    ASSERT_TRUE(absl::LoadTimeZone("Europe/Berlin", &*definition->zone));
    begin_ = absl::FromCivil(day, absl::UTCTimeZone());
    Create(definition);
  };
  const absl::CivilDay spring(2027, 3, 28);
  const absl::CivilDay autumn(2027, 10, 31);
  create("30 2 * * *", spring);
  EXPECT_THAT(Attempts(1, 200), ElementsAre(24 * 3600 + 1800));
  EXPECT_THAT(skips_, ElementsAre(Skipped(SkipReason::kClockChange, 3600, 3600, 1)));
  create("30 2 * * * dst=once", spring);
  EXPECT_THAT(Attempts(2, 200), ElementsAre(3600, 24 * 3600 + 1800));
  EXPECT_THAT(skips_, IsEmpty());
  create("30 2 * * *", autumn);
  EXPECT_THAT(Attempts(2, 200), ElementsAre(1800, 5400));
  create("every day 02:30 dst=once", autumn);
  EXPECT_THAT(Attempts(2, 200), ElementsAre(1800, 25 * 3600 + 1800));
}

TEST_F(Jobs, AreBoundedAndDoNotInheritTheAttemptsOfADeletedJob) {
  const auto definition = Define("0 * * * *");
  Create(definition);
  EXPECT_TRUE(absl::IsResourceExhausted(machine_->Create("k", definition, false, now()).status()));
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(machine_->Run("j", now()).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(machine_->Run("j", now()).status()));
  EXPECT_EQ(machine_->UntilDue(now(), {}), absl::InfiniteDuration());
  machine_->Step(now(), {.requests = 3});
  EXPECT_EQ(machine_->in_flight(), 3);
  Create(definition);
  machine_->AttemptFinished(last_attempt_, {.http_status = 500}, now());
  EXPECT_FALSE(job().is_failing());
}

TEST_F(Jobs, AboveTheSizeLimitStillRunAndCanBeDeclared) {
  const auto large = Define("0 * * * *");
  std::get<HttpRequest>(large->settings.target).token = OidcToken{"a", std::string(64 << 20, 'x')};
  now_ = begin_;
  EXPECT_TRUE(absl::IsResourceExhausted(machine_->Create("j", large, false, now()).status()));
  ASSERT_TRUE(machine_->Create("j", large, false, now(), /*is_declared=*/true).ok());
  Restart(kHour);
  EXPECT_TRUE(machine_->Update("j", large, large, now()).ok());
  EXPECT_THAT(Attempts(1, 200), ElementsAre(3600));
}

}  // namespace
}  // namespace sluice::core::jobs_test
