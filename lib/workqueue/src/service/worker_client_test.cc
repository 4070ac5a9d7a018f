// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/worker_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <stop_token>

#include "net/testing/raw_server.h"
#include "net/testing/test_server.h"
#include "service/outcome_wire.h"
#include "sluice/env/system.h"

namespace sluice::workqueue {
namespace {

using net::testing::RawConnection;
using net::testing::RawServer;
using net::testing::TestCall;
using net::testing::TestServer;
using testing::HasSubstr;

std::string UrlOf(int port) { return fmt::format("http://127.0.0.1:{}", port); }

std::unique_ptr<WorkerClient> ClientOf(int port, WorkerClientOptions options = {}) {
  options.url = UrlOf(port);
  options.now = [] { return absl::FromUnixSeconds(1'800'000'000); };
  auto client = WorkerClient::Make(options);
  SLUICE_CHECK(client.ok(), Message(client.status()));
  return *std::move(client);
}

/// A run of the key "a" on another thread, and its stops.
struct StartedRun {
  explicit StartedRun(WorkerClient* client)
      : outcome(std::async(std::launch::async, [this, client] {
          return client->Process({.key = "a", .stop = stop.get_token(), .lost = lost.get_token()});
        })) {}

  std::stop_source stop;
  std::stop_source lost;
  std::future<Outcome> outcome;
};

TEST(WorkerClient, DelaysOfNextKeysCountFromTheSystemClockByDefault) {
  wire::ProcessResponse response;
  response.add_queue_keys()->set_delay_seconds(3600);
  TestServer server;
  server.Add(kProcessPath, [&](TestCall& call) { call.Reply(response.SerializeAsString()); });
  server.Start();
  const auto client = WorkerClient::Make({.url = UrlOf(server.port())});
  ASSERT_TRUE(client.ok()) << client.status();
  const Outcome outcome = client.value()->Process({.key = "a"});
  ASSERT_EQ(outcome.next_keys.size(), 1U);
  const Time due = outcome.next_keys[0].options.not_before.value_or(absl::InfinitePast());
  EXPECT_LT(absl::AbsDuration(due - env::SystemClock().Now() - absl::Hours(1)), absl::Minutes(10));
}

TEST(WorkerClient, CallHasTheKeyAndItsAttempt) {
  wire::ProcessRequest seen;
  TestServer server;
  server.Add(kProcessPath, [&](TestCall& call) {
    EXPECT_TRUE(seen.ParseFromString(call.request()));
    call.Reply("");
  });
  server.Start();
  const workqueue::Run run{.key = "a/b", .priority = 3, .attempt = 2, .attempts_max = 100};
  EXPECT_EQ(ClientOf(server.port())->Process(run).kind, Outcome::Kind::kDone);
  EXPECT_EQ(seen.key(), "a/b");
  EXPECT_EQ(seen.priority(), 3);
  EXPECT_EQ(seen.attempts(), 2);
  EXPECT_EQ(seen.max_attempts(), 100);
  EXPECT_EQ(seen.delay_seconds(), 0);
}

TEST(WorkerClient, CallHasTheFencingTokenAndNoIdentityInPlaintext) {
  std::string token;
  RawServer server([&](RawConnection& connection) {
    connection.Begin();
    while (const std::int32_t stream = connection.ReadRequest()) {
      token = connection.Field(kFencingTokenHeader);
      EXPECT_EQ(connection.Field("authorization"), "");
      connection.Respond(stream, "");
    }
  });
  const auto client = ClientOf(server.port());
  EXPECT_EQ(client->Process({.key = "a", .fencing_token = 1'800'000'000'000}).kind,
            Outcome::Kind::kDone);
  EXPECT_EQ(token, "1800000000000");
}

TEST(WorkerClient, KeyWaitsUntilAWorkerCanBeReached) {
  RawServer server([](RawConnection& connection) {
    if (connection.number() < 2) return;  // closes it at once
    connection.Begin();
    while (const std::int32_t stream = connection.ReadRequest()) connection.Respond(stream, "");
  });
  const auto client = ClientOf(server.port());
  const Outcome outcome = client->Process({.key = "a"});
  EXPECT_EQ(outcome.kind, Outcome::Kind::kDone) << outcome.reason;
  EXPECT_GE(server.connections(), 3);
}

TEST(WorkerClient, WorkerThatStaysAwayIsAFailureOfTheInfrastructure) {
  RawServer server([](RawConnection& /*connection*/) {});
  const auto client = ClientOf(server.port(), {.unreachable_max = absl::ZeroDuration()});
  const Outcome outcome = client->Process({.key = "a"});
  EXPECT_EQ(outcome.kind, Outcome::Kind::kFailed);
  EXPECT_TRUE(outcome.is_infrastructure);
  EXPECT_THAT(outcome.reason, HasSubstr("UNAVAILABLE"));
}

TEST(WorkerClient, OutcomeIsUnknownWhenTheConnectionEndsDuringTheRun) {
  RawServer server([](RawConnection& connection) {
    connection.Begin();
    connection.ReadRequest();
  });
  const auto client = ClientOf(server.port());
  const Outcome outcome = client->Process({.key = "a"});
  EXPECT_EQ(outcome.kind, Outcome::Kind::kUnknown);
  EXPECT_THAT(outcome.reason, HasSubstr("was lost"));
}

TEST(WorkerClient, RunMayEndWithinTheGrace) {
  std::promise<TestCall*> begun;
  TestServer server;
  server.Add(kProcessPath, [&](TestCall& call) { begun.set_value(&call); });
  server.Start();
  const auto client = ClientOf(server.port(), {.grace = absl::Minutes(1)});
  StartedRun run(client.get());
  TestCall* const call = begun.get_future().get();
  run.stop.request_stop();
  call->Reply("");
  EXPECT_EQ(run.outcome.get().kind, Outcome::Kind::kDone);
}

TEST(WorkerClient, RunIsCancelledAfterTheGraceAndAtOnceWhenItIsLost) {
  for (const bool is_lost : {false, true}) {
    std::promise<void> begun;
    std::promise<bool> reset;
    RawServer server([&](RawConnection& connection) {
      connection.Begin();
      connection.ReadRequest();
      begun.set_value();
      reset.set_value(connection.ReadUntil(NGHTTP2_RST_STREAM).has_value());
    });
    const auto client =
        ClientOf(server.port(), {.grace = is_lost ? absl::Hours(1) : absl::Milliseconds(1)});
    StartedRun run(client.get());
    begun.get_future().wait();
    run.stop.request_stop();
    if (is_lost) run.lost.request_stop();
    EXPECT_TRUE(reset.get_future().get());
    const Outcome outcome = run.outcome.get();
    EXPECT_EQ(outcome.kind, Outcome::Kind::kFailed);
    EXPECT_FALSE(outcome.is_unrelated_to_stop);
  }
}

TEST(WorkerClient, RunThatTakesTooLongHasFailed) {
  std::promise<TestCall*> begun;
  TestServer server;
  server.Add(kProcessPath, [&](TestCall& call) { begun.set_value(&call); });
  server.Start();
  const auto client = ClientOf(server.port(), {.timeout = absl::Milliseconds(50)});
  const Outcome outcome = client->Process({.key = "a"});
  EXPECT_EQ(outcome.kind, Outcome::Kind::kFailed);
  EXPECT_EQ(outcome.reason, "timed out after 50ms (DEADLINE_EXCEEDED)");
  EXPECT_TRUE(outcome.is_unrelated_to_stop);
  begun.get_future().get()->Reply("");
}

TEST(WorkerClient, UrlMustNameAServerAndNoMore) {
  for (const char* const url : {"", "127.0.0.1:80", "ftp://a", "http://a/path", "http://u@a"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(WorkerClient::Make({.url = url}).status())) << url;
  }
}

}  // namespace
}  // namespace sluice::workqueue
