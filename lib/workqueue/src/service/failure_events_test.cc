// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/failure_events.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <latch>
#include <mutex>
#include <nlohmann/json.hpp>
#include <vector>

namespace sluice::workqueue::failure_events_test {
namespace {

using nlohmann::json;
using testing::MatchesRegex;

class FailureEventsTest : public testing::Test {
 protected:
  Status Post(const std::string& body) {
    const std::lock_guard lock(mutex_);
    bodies_.push_back(json::parse(body));
    if (failures_ == 0) return absl::OkStatus();
    --failures_;
    return Unavailable("503");
  }
  /// The requests for one event.
  std::vector<json> Send(const FailureEvent& failure) {
    bodies_.clear();
    FailureEvents("my queue", [this](const std::string& body) {
      return Post(body);
    }).Report(failure);
    return bodies_;
  }

  std::mutex mutex_;  // guards the rest
  std::vector<json> bodies_;
  int failures_ = 0;
};

TEST_F(FailureEventsTest, EventHasTheAttributesOfTheGoQueue) {
  const std::vector<json> events = Send(
      {.key = "a/b", .error = "broken", .attempts = 3, .action = FailureEvent::Action::kRequeued});
  ASSERT_EQ(events.size(), 1u);
  const json& event = events.front();
  EXPECT_EQ(event["specversion"], "1.0");
  EXPECT_EQ(event["type"], "dev.chainguard.workqueue.error.v1");
  EXPECT_EQ(event["source"], "my%20queue");
  EXPECT_EQ(event["subject"], "a/b");
  EXPECT_EQ(event["action"], "requeued");
  EXPECT_THAT(event["id"].get<std::string>(),
              MatchesRegex("[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}"));
  const json& data = event["data"];
  EXPECT_EQ(data["key"], "a/b");
  EXPECT_EQ(data["error"], "broken");
  EXPECT_EQ(data["attempts"], 3);
  EXPECT_EQ(data["action"], "requeued");
  EXPECT_EQ(data["occurAt"], event["time"]);
  EXPECT_FALSE(data.contains("nonRetriableReason"));
  EXPECT_FALSE(data.contains("infrastructure"));
}

TEST_F(FailureEventsTest, ReasonsAndFaultsOfTheInfrastructureAreMarked) {
  const std::vector<json> events = Send({.key = "a",
                                         .error = "bad key \xff",
                                         .action = FailureEvent::Action::kDropped,
                                         .is_no_retry = true,
                                         .is_infrastructure = true});
  ASSERT_EQ(events.size(), 1u);
  EXPECT_EQ(events[0]["data"]["nonRetriableReason"], "bad key \xEF\xBF\xBD");
  EXPECT_EQ(events[0]["data"]["infrastructure"], true);
}

TEST_F(FailureEventsTest, RefusedEventIsRetriedThreeTimes) {
  failures_ = 2;
  EXPECT_EQ(Send({.key = "a"}).size(), 3u);
  EXPECT_EQ(bodies_[0]["id"], bodies_[2]["id"]);
  failures_ = 100;
  EXPECT_EQ(Send({.key = "a"}).size(), 4u);
}

TEST_F(FailureEventsTest, EventsBeyondTheLimitAreDiscarded) {
  constexpr std::size_t kMore = 5;
  std::latch go_on(1);
  FailureEvents events("", [&](const std::string& body) {
    go_on.wait();
    return Post(body);
  });
  for (std::size_t i = 0; i < FailureEvents::kPendingMax + kMore; ++i) events.Report({.key = "a"});
  EXPECT_EQ(events.lost(), kMore);
  go_on.count_down();
}

}  // namespace
}  // namespace sluice::workqueue::failure_events_test
