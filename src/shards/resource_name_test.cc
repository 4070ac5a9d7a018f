// SPDX-License-Identifier: Apache-2.0
#include "shards/resource_name.h"

#include <gtest/gtest.h>

namespace sluice::shards {
namespace {

TEST(ResourceIn, IsTheResourceWithoutWhatFollowsIt) {
  EXPECT_EQ(ResourceIn("projects/p/locations/l/queues/q/tasks/t:run"),
            "projects/p/locations/l/queues/q");
  EXPECT_EQ(ResourceIn("projects/p/topics/t:publish"), "projects/p/topics/t");
  EXPECT_EQ(ResourceIn("projects/p/schemas/s@1234"), "projects/p/schemas/s");
  EXPECT_EQ(ResourceIn("projects/p/subscriptions/s/messages/1"), "projects/p/subscriptions/s");
  EXPECT_EQ(ResourceIn("projects/example.com:p/snapshots/s"), "projects/example.com:p/snapshots/s");
}

TEST(ResourceIn, IsEmptyForOtherNames) {
  for (const std::string_view name :
       {"", "projects/p", "projects/p/topics", "projects/p/topics/", "projects/p/locations/l",
        "projects/p/locations/l/operations/o", "projects//topics/t", "_deleted-topic_"}) {
    EXPECT_EQ(ResourceIn(name), "") << name;
  }
}

}  // namespace
}  // namespace sluice::shards
