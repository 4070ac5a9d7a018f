// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/progress.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sink_runner/run/create_results.h"

namespace sluice::sink_runner {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(Progress, ShowsOnlyCountsAboveZero) {
  EXPECT_THAT(ProgressText({.records = 7}), Not(HasSubstr("blank")));
  EXPECT_THAT(ProgressText({.records = 7, .blank_lines = 2}),
              HasSubstr("7 records, 2 blank lines,"));
  EXPECT_THAT(ProgressText({.records = 7, .duplicates = 3}),
              HasSubstr("7 records, 3 duplicate messages"));
  EXPECT_THAT(ProgressText({.expired_dropped = 4}), HasSubstr("4 expired and dropped"));
  EXPECT_THAT(ProgressText({.expired_assumed = 4}), HasSubstr("4 expired and assumed committed"));
  EXPECT_THAT(ProgressText({.expired_created = 4}), HasSubstr("4 expired and created anyway"));
  EXPECT_THAT(ProgressText({}), Not(HasSubstr("checkpoint")));
  EXPECT_THAT(ProgressText({.checkpoint_age_seconds = 1.25}), HasSubstr("checkpoint 1.2 s old"));
}

TEST(Progress, ANarrowLineLeavesOutItsLeastImportantFigures) {
  ProgressStats stats = {.records = 1'234'567,
                         .tasks = 1'200'000,
                         .records_per_second = 123'456,
                         .checkpoint_age_seconds = 1.5,
                         .percent_done = 60,
                         .seconds_left = 40};
  const std::string whole = ProgressText(stats);
  EXPECT_EQ(ProgressText(stats, whole.size()), whole);
  EXPECT_THAT(ProgressText(stats, whole.size() - 1), testing::EndsWith(", 0 failed attempts"));
  EXPECT_EQ(ProgressText(stats, 80),
            "60% done, 40 s left, 1234567 records, 1200000 tasks created, 123456 records/s");
  stats.failed = 2;
  stats.failed_attempts = 31;
  EXPECT_EQ(ProgressText(stats, 80),
            "60% done, 2 failed permanently, 1200000 tasks created, 31 failed attempts");
  EXPECT_EQ(ProgressText(stats, 1), "2 failed permanently");
}

TEST(Progress, TheTimeLeftCountsOnlyTheBytesThatThisRunHasFinished) {
  sink::MetricRegistry metrics;
  Progress progress(stderr, &metrics);
  RunStats stats;
  SteadyTime now{std::chrono::hours(1)};
  progress.LiveLine(stats, now, 80);
  metrics.GetCounter(kTasksCreated).Add(70);  // of a restored batch
  progress.LiveLine(stats, now += std::chrono::seconds(99), 80);
  stats.records = 20;
  metrics.GetCounter(kTasksCreated).Add(10);
  now += std::chrono::seconds(10);
  EXPECT_THAT(progress.LiveLine(stats, now, 80), testing::StartsWith("20 records"));
  stats.total_bytes = 1000;
  stats.resumed_bytes = 500;
  stats.read_bytes = 700;
  EXPECT_THAT(progress.LiveLine(stats, now, 80),
              testing::StartsWith("60% done, 40 s left, 20 records"));
  EXPECT_THAT(progress.Line(stats, now), testing::StartsWith("20 records"));
}

TEST(Progress, WritesALineEveryTenSecondsAndAtTheEnd) {
  const auto shown = [] {
    std::FILE* const file = std::tmpfile();
    sink::MetricRegistry metrics;
    metrics.GetCounter("writer.numRecordsSendErrors").Add(2);
    Progress progress(file, &metrics);
    RunStats stats;
    stats.records = 7;
    SteadyTime now{std::chrono::hours(1)};
    progress.Show(stats, now);  // only starts the first interval
    progress.Show(stats, now += std::chrono::milliseconds(600));
    progress.Show(stats, now += std::chrono::seconds(10));
    progress.Show(stats, now, true);
    std::string text(static_cast<std::size_t>(std::ftell(file)), '\0');
    std::rewind(file);
    EXPECT_EQ(std::fread(text.data(), 1, text.size(), file), text.size());
    std::fclose(file);
    return text;
  };
  const std::string line = "7 records, 2 failed permanently, 0 tasks created, ";
  const std::string rate = " records/s, 0 failed attempts";
  EXPECT_EQ(shown(), line + "0.66" + rate + "\n" + line + "0.66" + rate + "\n");
}

TEST(Progress, AnIdleRunRepeatsItsLineOnlyEveryTenMinutes) {
  std::FILE* const file = std::tmpfile();
  sink::MetricRegistry metrics;
  Progress progress(file, &metrics);
  const RunStats stats;
  SteadyTime now{std::chrono::hours(1)};
  for (int i = 0; i <= 6 * 25; ++i) progress.Show(stats, now += std::chrono::seconds(10));
  EXPECT_EQ(std::ftell(file), 3 * (std::ssize(ProgressText({})) + 1));
  std::fclose(file);
}

TEST(Progress, TheLastLineHasTheRateOfTheWholeRun) {
  const auto shown = [](std::uint64_t records, SteadyTime::duration span) {
    std::FILE* const file = std::tmpfile();
    sink::MetricRegistry metrics;
    Progress progress(file, &metrics);
    RunStats stats;
    SteadyTime now{std::chrono::hours(1)};
    progress.Show(stats, now);
    stats.records = records;
    progress.Show(stats, now + span, true);
    std::string text(static_cast<std::size_t>(std::ftell(file)), '\0');
    std::rewind(file);
    EXPECT_EQ(std::fread(text.data(), 1, text.size(), file), text.size());
    std::fclose(file);
    return text;
  };
  EXPECT_THAT(shown(100, std::chrono::milliseconds(50)), HasSubstr(" 2000 records/s"));
  EXPECT_THAT(shown(3, std::chrono::seconds(8)), HasSubstr(" 0.38 records/s"));
}

TEST(Progress, WritesALineForEachCountedQueue) {
  sink::MetricRegistry metrics;
  metrics.GetCounter("writer.numRecordsSend").Add(3);
  EXPECT_EQ(QueuesText(metrics), "");
  const auto group = metrics.Group("writer")->Group("destination");
  group->Group("projects/p/locations/l/queues/a")->GetCounter("recordsSend").Add(3);
  group->Group("projects/p/locations/l/queues/a")->GetCounter("sendErrors").Add(1);
  group->Group("projects/p/locations/l/queues/b.c")->GetCounter("recordsSend").Add(2);
  EXPECT_EQ(QueuesText(metrics),
            "projects/p/locations/l/queues/a: 3 tasks sent, 1 failed permanently\n"
            "projects/p/locations/l/queues/b.c: 2 tasks sent, 0 failed permanently\n");
}

}  // namespace
}  // namespace sluice::sink_runner
