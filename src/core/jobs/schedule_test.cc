// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/schedule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

namespace sluice::core::schedule_test {
namespace {

using ::testing::HasSubstr;

constexpr Time kStart = absl::FromUnixSeconds(1'800'000'000);

TEST(Schedule, CountsAsManyOccurrencesAsItFindsOneByOne) {
  std::mt19937 random(76);
  for (const char* name : {"UTC", "Europe/Berlin", "America/Santiago", "Australia/Lord_Howe"}) {
    absl::TimeZone zone;
    ASSERT_TRUE(absl::LoadTimeZone(name, &zone));
    absl::TimeZone::CivilTransition change;
    for (const char* text :
         {"* * * * *", "*/7 0-3,23 * * *", "10,50 0-2 * * * dst=once", "59 23 * * sat-sun",
          "every 7 minutes", "every 25 minutes from 22:00 to 03:10",
          "every 2 hours synchronized"}) {
      const Schedule schedule = Schedule::Parse(text).value();
      for (int round = 0; round < 20; ++round) {
        Time after = kStart + absl::Hours(24 * 180 * (round % 2));
        if (zone.NextTransition(after, &change)) after = absl::FromCivil(change.to, zone);
        after -= absl::Seconds(random() % 200'000);
        const Time first = *schedule.Next(after, zone);
        const Time through = first + absl::Seconds(random() % 300'000);
        Occurrences expected{first, first, 1};
        for (Time next; (next = *schedule.Next(expected.last, zone)) <= through; ++expected.count)
          expected.last = next;
        ASSERT_EQ(schedule.From(first, through, zone), expected)
            << text << " in " << name << " from " << first << " through " << through;
      }
    }
  }
}

TEST(Schedule, FixedTimesRunOnceWhenTheClocksChangeAndIntervalsKeepTheirPace) {
  absl::TimeZone zone;
  ASSERT_TRUE(absl::LoadTimeZone("Europe/Berlin", &zone));
  struct Case {
    const char* text;
    std::uint64_t in_spring;  // runs on the day that has no hour 2
    std::uint64_t in_autumn;  // runs on the day that has it twice
    bool warns = false;
  };
  for (const Case& each : {Case{"30 2 * * *", 1, 1},
                           {"30 2,14 * * *", 2, 2},
                           {"0 */2 * * *", 12, 12},
                           {"30 1,2 * * *", 2, 2},
                           {"0,30 2,14 * * *", 3, 4},
                           {"0 2,3 * * *", 1, 2},
                           {"0 * * * *", 23, 25},
                           {"*/15 0-23 * * *", 92, 100},
                           {"*/5 1-4 * * *", 36, 60, true},
                           {"*/30 1-2 * * *", 2, 6, true},
                           {"30 1-3 * * *", 2, 4, true},
                           {"0 0,2,22,23 * * *", 3, 5, true},
                           {"*/5 1-4 * * * dst=once", 36, 48}}) {
    Schedule schedule = Schedule::Parse(each.text).value();
    schedule.RunOnceIfFixedTimes();
    const auto runs_on = [&](absl::CivilDay day) {
      const Time first = *schedule.Next(absl::FromCivil(day, zone) - absl::Seconds(1), zone);
      return schedule.From(first, absl::FromCivil(day + 1, zone) - absl::Seconds(1), zone).count;
    };
    EXPECT_EQ(runs_on(absl::CivilDay(2027, 3, 28)), each.in_spring) << each.text;
    EXPECT_EQ(runs_on(absl::CivilDay(2027, 10, 31)), each.in_autumn) << each.text;
    EXPECT_EQ(!schedule.ClockChangeWarning(kStart, zone).empty(), each.warns) << each.text;
  }
}

TEST(Schedule, AcceptsTheSpellingsOfACrontab) {
  for (const auto& [text, plain] : {std::pair("0 9 * * SAT-SUN", "0 9 * * 6-7"),
                                    {"0 9 * * 5-0", "0 9 * * 0,5,6"},
                                    {"0 9 * * sun-sun", "0 9 * * 0"},
                                    {"@Weekly", "0 0 * * 0"},
                                    {"@daily  DST=once", "0 0 * * *"}}) {
    const auto runs = [](const char* each) {
      const Schedule schedule = Schedule::Parse(each).value();
      return schedule.From(*schedule.Next(kStart, {}), kStart + absl::Hours(1000), {});
    };
    EXPECT_EQ(runs(text), runs(plain)) << text;
  }
  for (const auto& [text, cause] : {std::pair("@reboot", "@hourly"),
                                    {"0 9 * * fri-mon", "descends"},
                                    {"0 * * * * dst=once", "fixed hours"},
                                    {"0 2 * * * dst=one", "only option"},
                                    {"CRON_TZ=UTC 0 2 * * *", "time zone"},
                                    {"dst=once", "five fields"}}) {
    EXPECT_THAT(std::string(Message(Schedule::Parse(text).status())), HasSubstr(cause)) << text;
  }
}

TEST(Schedule, WarnsOfAStepThatIsNoInterval) {
  EXPECT_THAT(Schedule::Parse("*/90 * * * *")->step_warning, HasSubstr("\"every 90 minutes\""));
  EXPECT_THAT(Schedule::Parse("0 0 */30 * *")->step_warning, HasSubstr("day 1 and day 31"));
  for (const char* text : {"*/60 * * * *", "*/30 */24 * * *", "*/7 */12 */2 */3 */7"})
    EXPECT_EQ(Schedule::Parse(text)->step_warning, "") << text;
}

}  // namespace
}  // namespace sluice::core::schedule_test
