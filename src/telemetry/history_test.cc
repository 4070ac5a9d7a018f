// SPDX-License-Identifier: Apache-2.0
#include "telemetry/history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <vector>

#include "engine/testing/fake_engine.h"
#include "env/virtual_clock.h"
#include "responses/json.h"

namespace sluice::telemetry {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using Counts = std::vector<std::uint64_t>;

class HistoryTest : public ::testing::Test {
 protected:
  void Pass(std::uint64_t tasks_created) {
    engine_.metrics.tasks_created += tasks_created;
    clock_.Advance(kHistoryInterval);
    history_.Sample();
  }
  [[nodiscard]] Counts Created() const {
    return responses::ToJson(history_.Read())["series"]["tasks_created"].get<Counts>();
  }

  env::VirtualClock clock_{absl::UnixEpoch()};
  engine::testing::FakeEngine engine_;
  History history_{engine_, clock_};
};

TEST_F(HistoryTest, HasTheCountsOfEachInterval) {
  engine_.metrics.tasks_created = 100;
  EXPECT_THAT(Created(), IsEmpty());
  history_.Sample();
  EXPECT_THAT(Created(), IsEmpty());
  Pass(3);
  Pass(0);
  Pass(7);
  EXPECT_THAT(Created(), ElementsAre(3, 0, 7));
  EXPECT_EQ(responses::ToJson(history_.Read())["step_seconds"], 10);
  EXPECT_EQ(responses::ToJson(history_.Read())["end_time"], "1970-01-01T00:00:30Z");
}

TEST_F(HistoryTest, KeepsTheLastHoursInABoundedNumberOfPoints) {
  for (std::size_t i = 0; i < kHistorySamplesMax + 500; ++i) Pass(1);
  const nlohmann::json json = responses::ToJson(history_.Read());
  const auto created = json["series"]["tasks_created"].get<Counts>();
  EXPECT_EQ(json["step_seconds"], 60);
  EXPECT_THAT(created, SizeIs(kHistorySamplesMax / 6 - 1));
  EXPECT_THAT(created, Each(6));
}

}  // namespace
}  // namespace sluice::telemetry
