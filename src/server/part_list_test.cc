// SPDX-License-Identifier: Apache-2.0
#include "server/part_list.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace sluice::server {
namespace {

using ::testing::ElementsAre;
using Events = std::vector<std::string>;

class TracedObject {
 public:
  TracedObject(Events* events, std::string name) : events_(*events), name_(std::move(name)) {}
  ~TracedObject() { events_.push_back("destroy " + name_); }

 private:
  Events& events_;
  const std::string name_;
};

template <char Name, bool Fails = false>
Part<Events> TracedPart(bool is_enabled = true) {
  Part<Events> part{.is_enabled = is_enabled};
  part.start = [](Events& events, PartObjects& objects) -> std::optional<Failure> {
    events.push_back(fmt::format("start {}", Name));
    objects.Make<TracedObject>(&events, fmt::format("{}1", Name));
    objects.Make<TracedObject>(&events, fmt::format("{}2", Name));
    if (Fails) return Failure{Failure::Kind::kDataInUse, "in use"};
    return std::nullopt;
  };
  part.stop = [](Events& events) { events.push_back(fmt::format("stop {}", Name)); };
  part.before_destroy = [](Events& events) { events.push_back(fmt::format("before {}", Name)); };
  return part;
}

TEST(PartList, AllPartsStopInReverseOrderBeforeAnyIsDestroyed) {
  Events events;
  PartList<Events> parts(&events);
  ASSERT_FALSE(parts.Start(std::vector{TracedPart<'a'>(), TracedPart<'b'>()}).has_value());
  EXPECT_THAT(std::exchange(events, {}), ElementsAre("start a", "start b"));
  parts.Stop();
  parts.Stop();
  EXPECT_THAT(events, ElementsAre("stop b", "stop a", "before b", "destroy b2", "destroy b1",
                                  "before a", "destroy a2", "destroy a1"));
}

TEST(PartList, AFailedStartShutsDownTheEarlierPartsInReverseOrder) {
  Events events;
  PartList<Events> parts(&events);
  const std::optional<Failure> failure = parts.Start(std::vector{
      TracedPart<'a'>(), TracedPart<'b'>(), TracedPart<'c', true>(), TracedPart<'d'>()});
  EXPECT_EQ(failure.value_or(Failure()).kind, Failure::Kind::kDataInUse);
  EXPECT_EQ(events, (Events{"start a", "start b", "start c", "stop b", "stop a", "destroy c2",
                            "destroy c1", "before b", "destroy b2", "destroy b1", "before a",
                            "destroy a2", "destroy a1"}));
}

TEST(PartList, DestructorStopsTheEnabledParts) {
  Events events;
  {
    PartList<Events> parts(&events);
    const std::vector list = {TracedPart<'a'>(/*is_enabled=*/false), Part<Events>(),
                              TracedPart<'b'>()};
    ASSERT_FALSE(parts.Start(list).has_value());
  }
  EXPECT_THAT(events, ElementsAre("start b", "stop b", "before b", "destroy b2", "destroy b1"));
}

}  // namespace
}  // namespace sluice::server
