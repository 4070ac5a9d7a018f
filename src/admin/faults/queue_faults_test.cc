// SPDX-License-Identifier: Apache-2.0
#include "admin/faults/queue_faults.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <variant>

#include "env/virtual_clock.h"

namespace sluice::admin {
namespace {

using ::testing::HasSubstr;

constexpr std::string_view kFaultyQueue = "projects/p/locations/l/queues/q";
constexpr front::Method kCreate{"google.cloud.tasks.v2.CloudTasks", "CreateTask"};

std::string Body(std::string_view more = "") {
  return fmt::format(R"({{"queue":"{}"{}}})", kFaultyQueue, more);
}

Status Ask(FaultInjector& faults, std::string_view resource) {
  std::optional<Status> outcome;
  faults.Before({&kCreate, resource}, [&](Status status) { outcome = std::move(status); });
  return outcome.value();
}

TEST(QueueFaults, DisableQueueSetsTheStateInTheCore) {
  const QueueFault fault = QueueFault::Parse("disable-queue", Body()).value();
  const engine::Command command = fault.Command();
  ASSERT_TRUE(std::holds_alternative<engine::DisableQueue>(command));
  EXPECT_EQ(std::get<engine::DisableQueue>(command).name.ToString(), kFaultyQueue);
}

TEST(QueueFaults, AnIdleQueueReturnsNotFoundFromItsNextCallOnForSomeTime) {
  env::VirtualClock clock(absl::FromUnixSeconds(2'000'000'000));
  FaultInjector faults(&clock, 1);
  const QueueFault fault = QueueFault::Parse("idle-queue", Body(R"(,"lasts":"3m")")).value();
  EXPECT_EQ(fault.Finish(engine::Result(core::Queue{}), faults).status, 200);
  clock.Advance(absl::Hours(1));
  const Status status = Ask(faults, kFaultyQueue);
  EXPECT_TRUE(absl::IsNotFound(status));
  EXPECT_THAT(std::string(Message(status)), HasSubstr(std::string(kFaultyQueue)));
  EXPECT_TRUE(Ask(faults, std::string(kFaultyQueue) + "x").ok());
  clock.Advance(absl::Minutes(2));
  EXPECT_TRUE(absl::IsNotFound(Ask(faults, std::string(kFaultyQueue) + "/tasks/t")));
  clock.Advance(absl::Minutes(1));
  EXPECT_TRUE(Ask(faults, kFaultyQueue).ok());
}

TEST(QueueFaults, AMissingQueueGetsNoRule) {
  env::VirtualClock clock(absl::FromUnixSeconds(2'000'000'000));
  FaultInjector faults(&clock, 1);
  const QueueFault fault = QueueFault::Parse("idle-queue", Body()).value();
  EXPECT_EQ(fault.Finish(NotFound("queue"), faults).status, 404);
  EXPECT_TRUE(faults.List().empty());
}

TEST(QueueFaults, ErrorsNameTheMember) {
  for (const auto& [verb, body, part] :
       {std::tuple("idle-queue", std::string("{}"), "queue: required"),
        std::tuple("idle-queue", std::string(R"({"queue":"q"})"), "queue: "),
        std::tuple("idle-queue", Body(R"(,"lasts":5)"), "lasts: must be a string"),
        std::tuple("idle-queue", Body(R"(,"lasts":"0s")"), "lasts: 0s"),
        std::tuple("disable-queue", Body(R"(,"lasts":"5m")"), "lasts: unknown member"),
        std::tuple("explode", Body(), "disable-queue")}) {
    const Status status = QueueFault::Parse(verb, body).status();
    EXPECT_FALSE(status.ok()) << body;
    EXPECT_THAT(std::string(Message(status)), HasSubstr(part));
  }
}

}  // namespace
}  // namespace sluice::admin
