// SPDX-License-Identifier: Apache-2.0

// The clients with a service that holds Google's limits.

#include "strict_service.h"

#include <gmock/gmock.h>
#include <google/cloud/tasks/v2/cloudtasks.pb.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <future>
#include <string>
#include <vector>

#include "sluice/gcp/subscriber.h"
#include "sluice/gcp/unary_client.h"

namespace sluice::gcp::strict_service_test {
namespace {

using ::testing::IsEmpty;

constexpr const char* kSubscription = "projects/p/subscriptions/s";
constexpr const char* kStrictQueue = "projects/p/locations/l/queues/q";
constexpr Duration kStrictTimeout = absl::Seconds(60);

TEST(StrictService, ThousandsOfMessagesAreSettledInRequestsThatFit) {
  constexpr int kHalf = 3000;
  StrictService service({.messages = 2 * kHalf});
  Subscriber subscriber(service.MakePool(), {.subscription = kSubscription, .messages_max = kHalf});
  std::atomic<int> failures = 0;
  for (int i = 0; i < 2 * kHalf; ++i) {
    const auto delivery = subscriber.Next(kStrictTimeout);
    ASSERT_TRUE(delivery.ok() && delivery->has_value()) << delivery.status();
    if (i >= kHalf) continue;
    subscriber.Acknowledge((*delivery)->lease,
                           [&](const Status& status) { failures += status.ok() ? 0 : 1; });
  }
  // Returns the others, all of them at the same time.
  EXPECT_EQ(subscriber.Close(kStrictTimeout), 0U);
  EXPECT_EQ(failures, 0);
  const StrictService::Seen seen = service.seen();
  EXPECT_EQ(seen.acknowledged, kHalf);
  EXPECT_EQ(seen.returned, kHalf);
  EXPECT_THAT(seen.refusals, IsEmpty());
  EXPECT_GT(seen.largest_request_bytes, 250'000U) << "ids are sent together";
}

TEST(StrictService, DelayedMessagesDoNotBlockTheOthers) {
  constexpr int kMessages = 50;
  StrictService service({.messages = kMessages});
  Subscriber subscriber(service.MakePool(), {.subscription = kSubscription, .messages_max = 4});
  std::atomic<int> failures = 0;
  for (int i = 0; i < kMessages; ++i) {
    const auto delivery = subscriber.Next(kStrictTimeout);
    ASSERT_TRUE(delivery.ok() && delivery->has_value()) << delivery.status();
    subscriber.Return((*delivery)->lease, absl::Minutes(5),
                      [&](const Status& status) { failures += status.ok() ? 0 : 1; });
  }
  EXPECT_EQ(subscriber.Close(kStrictTimeout), 0U);
  EXPECT_EQ(failures, 0);
  EXPECT_EQ(service.seen().returned, 0) << "they keep their delay";
  EXPECT_EQ(service.seen().longest_deadline, 310);
}

TEST(StrictService, StreamsThatEndForSilenceAreNotFailures) {
  StrictService service(
      {.messages = 1, .silent_streams = 4, .silence_max = absl::Milliseconds(20)});
  std::atomic<int> warnings = 0;
  Subscriber subscriber(service.MakePool(), {.subscription = kSubscription,
                                             .warn = [&](std::string_view) { ++warnings; }});
  const auto delivery = subscriber.Next(kStrictTimeout);
  ASSERT_TRUE(delivery.ok() && delivery->has_value()) << delivery.status();
  EXPECT_EQ((*delivery)->message.message_id(), "1");
  EXPECT_GE(service.seen().silent_ends, 4);
  EXPECT_EQ(warnings, 0);
}

TEST(StrictService, CallsTakeAsManyConnectionsAsTheyNeed) {
  constexpr int kCalls = 250;
  StrictService service({.held_tasks = kCalls});
  UnaryClient client(service.MakePool());
  google::cloud::tasks::v2::CreateTaskRequest request;
  request.set_parent(kStrictQueue);
  std::vector<std::promise<Status>> outcomes(kCalls);
  for (std::promise<Status>& outcome : outcomes) {
    client.Send(kCreateTask, kStrictQueue, request, kStrictTimeout,
                [&](Status status) { outcome.set_value(std::move(status)); });
  }
  for (std::promise<Status>& outcome : outcomes) EXPECT_EQ(outcome.get_future().get(), Status());
  int calls = 0;
  for (const auto& [connection, count] : service.seen().tasks) {
    EXPECT_LE(count, 100) << connection;
    calls += count;
  }
  EXPECT_EQ(calls, kCalls) << "none was sent twice";
}

}  // namespace
}  // namespace sluice::gcp::strict_service_test
