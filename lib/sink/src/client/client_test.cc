// SPDX-License-Identifier: Apache-2.0
// Runs a complete sink against a service in this process.
#include "sluice/sink/client.h"

#include <google/cloud/tasks/v2/cloudtasks.grpc.pb.h>
#include <google/cloud/tasks/v2beta3/cloudtasks.grpc.pb.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <future>
#include <mutex>
#include <optional>
#include <set>
#include <vector>

#include "client/client_address.h"
#include "client/order_check.h"
#include "sluice/env/system.h"
#include "sluice/gcp/credentials.h"
#include "sluice/sink/app_engine_target.h"
#include "sluice/sink/cloud_tasks_sink.h"
#include "sluice/sink/http_target.h"
#include "sluice/sink/staged/committable_collector.h"
#include "testing/fails_with.h"
#include "testing/text_body.h"

namespace sluice::sink {
namespace {

using testing::FailsWith;
using testing::TextBody;
using Kind = gcp::Credentials::Kind;
using Sink = CloudTasksSink<std::string>;
namespace v2beta3 = google::cloud::tasks::v2beta3;

class Tasks : public cloudtasks::CloudTasks::Service {
 public:
  grpc::Status CreateTask(grpc::ServerContext* context,
                          const cloudtasks::CreateTaskRequest* request,
                          cloudtasks::Task*) override {
    most_at_once = std::max(most_at_once.load(), ++at_once);
    Arrive();
    const std::lock_guard lock(mutex);
    --at_once;  // waiting for the lock counts as concurrent
    if (request->task().http_request().body() == fails_once) {
      fails_once.reset();
      return {grpc::StatusCode::UNAVAILABLE, "soon"};
    }
    order += request->task().http_request().body();
    bodies.insert(request->task().http_request().body());
    names.insert(request->task().name());
    parents.insert(request->parent());
    peers.insert(context->peer());
    return {};
  }
  /// Waits until this many calls are in the service at once.
  bool AwaitCalls(int count) {
    std::unique_lock lock(arrival_mutex);
    return arrived.wait_for(lock, std::chrono::seconds(30), [&] { return at_once >= count; });
  }
  void Arrive() {
    const std::lock_guard lock(arrival_mutex);
    arrived.notify_all();
  }
  std::mutex arrival_mutex;
  std::condition_variable arrived;
  std::atomic<int> at_once{0};
  std::atomic<int> most_at_once{0};
  std::mutex mutex;
  std::optional<std::string> fails_once;  // a body
  std::string order;                      // the bodies, as their tasks were created
  std::multiset<std::string> bodies;
  std::multiset<std::string> names;
  std::set<std::string> parents;
  std::set<std::string> peers;
};

class Queues : public v2beta3::CloudTasks::Service {
 public:
  grpc::Status GetQueue(grpc::ServerContext* context, const v2beta3::GetQueueRequest*,
                        v2beta3::Queue* queue) override {
    peer = context->peer();
    if (++reads <= failures) return {failure, "soon"};
    queue->mutable_tombstone_ttl()->set_seconds(tombstone_seconds);
    if (is_ordered) {
      auto* const header = queue->mutable_http_target()->add_header_overrides()->mutable_header();
      header->set_key("Sluice-Flow-Control");
      header->set_value("ordered");
    }
    return {};
  }
  bool is_ordered = false;
  std::string peer;
  int reads = 0;
  int failures = 0;  // number of initial reads that fail
  grpc::StatusCode failure = grpc::StatusCode::UNAVAILABLE;
  std::int64_t tombstone_seconds = 3600;
};

class ClientTest : public ::testing::Test {
 protected:
  ClientTest() {
    grpc::ServerBuilder server;
    int port = 0;
    server.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
    server.RegisterService(&tasks);
    server.RegisterService(&queues);
    server_ = server.BuildAndStart();
    address = "127.0.0.1:" + std::to_string(port);
    builder.queue(*QueueDestination::Of("p", "l", "q"))
        .serializer(std::make_shared<HttpTarget::Schema<std::string>>(
            HttpTarget::To("http://h/").WithBody<std::string>(std::make_shared<TextBody>())));
  }
  ~ClientTest() override { server_->Shutdown(); }

  HostServices Host() {
    return {std::make_shared<ThreadMailbox>(), &metrics, &wall, &steady, &random, 0};
  }
  /// Writes and flushes with a client made from the settings of the sink.
  Status WriteAll(const Sink& sink, const std::vector<std::string>& records) {
    SLUICE_ASSIGN_OR_RETURN(const auto writer,
                            sink.OpenWriter(Host(), MakeClient(sink.settings(), steady)));
    for (const std::string& record : records) {
      SLUICE_RETURN_IF_ERROR(writer->Write(Sink::Erase(record)));
    }
    SLUICE_RETURN_IF_ERROR(writer->Flush(true));
    return writer->Close();
  }

  Tasks tasks;
  Queues queues;
  std::string address;
  MetricRegistry metrics;
  env::SystemClock wall;
  env::SteadyClock steady;
  env::SystemRandom random;
  Sink::Builder builder;

 private:
  std::unique_ptr<grpc::Server> server_;
};

TEST_F(ClientTest, RecordsBecomeTasksOfAnEndpoint) {
  EXPECT_EQ(WriteAll(*builder.endpoint(address).Build(), {"a", "b"}), Status());
  EXPECT_EQ(tasks.bodies, (std::multiset<std::string>{"a", "b"}));
  EXPECT_EQ(tasks.peers.size(), 1U) << "one channel by default";
  EXPECT_GE(queues.reads, 1) << "whether the queue is ordered";
  EXPECT_TRUE(tasks.peers.contains(queues.peer)) << "the question needs no connection of its own";
}

TEST_F(ClientTest, EachWriterAndTheCommitterKeepTheOrderOfAnOrderedQueue) {
  queues.is_ordered = true;
  const std::vector<std::string> records = {"a", "b", "c"};
  const auto expect_order = [this](const char* who, const std::function<Status()>& create) {
    tasks.order.clear();
    tasks.fails_once = "a";
    EXPECT_EQ(create(), Status()) << who;
    EXPECT_EQ(tasks.order, "abc") << who;
  };
  const Sink eager = *builder.endpoint(address).Build();
  expect_order("OpenWriter", [&] { return WriteAll(eager, records); });
  expect_order("Open", [&]() -> Status {
    SLUICE_ASSIGN_OR_RETURN(auto writer, eager.Open());
    for (const std::string& record : records) SLUICE_RETURN_IF_ERROR(writer.Write(record));
    return writer.Close();
  });
  const Sink staged = *builder.delivery_guarantee(DeliveryGuarantee::kExactlyOnce).Build();
  expect_order("OpenCommitter", [&]() -> Status {
    const SinkClient client = MakeClient(staged.settings(), steady);
    SLUICE_ASSIGN_OR_RETURN(const auto writer, staged.OpenWriter(Host(), client));
    SLUICE_ASSIGN_OR_RETURN(const auto committer, staged.OpenCommitter(Host(), client));
    for (const std::string& record : records) {
      SLUICE_RETURN_IF_ERROR(writer->Write(Sink::Erase(record)));
    }
    return CommitBatch(*writer->PrepareCommit(), *committer);
  });
}

TEST(OrderAnswers, OnlyAnAnswerIsRememberedForGood) {
  struct : env::MonotonicClock {
    [[nodiscard]] env::MonotonicTime Now() const override { return now; }
    env::MonotonicTime now;
  } clock;
  StatusOr<gcp::QueueInfo> reply = Unavailable("down");
  int questions = 0;
  int warnings = 0;
  const auto ask = [&](const std::string& /*queue*/) {
    ++questions;
    return reply;
  };
  OrderAnswers answers(ask, clock, [&](std::string_view /*line*/) { ++warnings; });
  const auto read_after = [&](int seconds) {
    clock.now += std::chrono::seconds(seconds);
    const StatusOr<bool> answer = answers.Read("q");
    return fmt::format("{} {}", answer.ok() ? fmt::to_string(*answer) : "error", questions);
  };
  EXPECT_EQ(read_after(0), "error 1");
  EXPECT_EQ(read_after(0), "error 1");
  reply = absl::PermissionDeniedError("no role yet");
  EXPECT_EQ(read_after(1), "false 2");
  EXPECT_EQ(read_after(59), "false 2");
  EXPECT_EQ(read_after(1), "false 3");
  reply = Unavailable("down");
  EXPECT_EQ(read_after(60), "false 4");
  reply = gcp::QueueInfo{{}, {{"sluice-flow-control", "rate=5/s ordered"}}};
  EXPECT_EQ(read_after(60), "true 5");
  EXPECT_EQ(read_after(3600), "true 5");
  EXPECT_EQ(warnings, 1);
}

TEST_F(ClientTest, ThePoolHasTheChannelsAskedFor) {
  builder.writer_options(*WriterOptions::Builder().set_channel_pool_size(3).Build());
  EXPECT_EQ(WriteAll(*builder.endpoint(address).Build(), {"a", "b", "c", "d", "e", "f"}), Status());
  EXPECT_EQ(tasks.bodies.size(), 6U);
  EXPECT_EQ(tasks.peers.size(), 3U);
}

/// Each connection of this service carries two calls.
class NarrowServiceTest : public ::testing::Test {
 protected:
  NarrowServiceTest() {
    grpc::ServerBuilder server;
    int port = 0;
    server.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
    server.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, 2);
    server.RegisterService(&tasks_);
    server_ = server.BuildAndStart();
    settings_.endpoint =
        ServiceEndpoint{.address = *Endpoint::Parse("endpoint", fmt::format("127.0.0.1:{}", port)),
                        .tls_root_file = {}};
  }
  ~NarrowServiceTest() override { server_->Shutdown(); }

  /// Starts 20 creates that the service does not answer, and checks how many of them reach it.
  void ExpectConcurrentCreates(int expected) {
    std::unique_lock blocks_service(tasks_.mutex);
    const auto creator = *MakeClient(settings_, steady_).make_creator();
    cloudtasks::CreateTaskRequest request;
    request.set_parent("projects/p/locations/l/queues/q");
    for (int i = 0; i < 20; ++i) {
      ASSERT_TRUE(creator->Create(request, std::nullopt, [](const CreateOutcome&) {}).ok());
    }
    EXPECT_TRUE(tasks_.AwaitCalls(expected));
    // Until this create times out, the client could open another connection.
    std::promise<void> ended;
    ASSERT_TRUE(creator
                    ->Create(request, steady_.Now() + std::chrono::milliseconds(100),
                             [&ended](const CreateOutcome&) { ended.set_value(); })
                    .ok());
    ended.get_future().wait();
    EXPECT_EQ(tasks_.at_once, expected);
    blocks_service.unlock();
    EXPECT_TRUE(creator->Close().ok());
  }

  SinkSettings settings_;

 private:
  Tasks tasks_;
  env::SteadyClock steady_;
  std::unique_ptr<grpc::Server> server_;
};

TEST_F(NarrowServiceTest, ByDefaultTheClientGrowsToEightConnections) {
  ExpectConcurrentCreates(8 * 2);
}

TEST_F(NarrowServiceTest, APoolOfOneHasOneConnection) {
  settings_.writer_options = *WriterOptions::Builder().set_channel_pool_size(1).Build();
  ExpectConcurrentCreates(2);
}

TEST_F(NarrowServiceTest, APoolOfThreeHasThreeConnections) {
  settings_.writer_options = *WriterOptions::Builder().set_channel_pool_size(3).Build();
  ExpectConcurrentCreates(3 * 2);
}

TEST_F(ClientTest, TheBoundHoldsAtEveryMoment) {
  builder.writer_options(*WriterOptions::Builder().set_max_in_flight_tasks(5).Build());
  const Sink sink = *builder.endpoint(address).Build();
  const auto writer = *sink.OpenWriter(Host(), MakeClient(sink.settings(), steady));
  const auto open = [this] {
    return metrics.Sample("inFlightTasks").value() + metrics.Sample("parkedTasks").value();
  };
  for (int i = 0; i < 50; ++i) {
    const std::string record = std::to_string(i);
    ASSERT_TRUE(writer->Write(Sink::Erase(record)).ok());
    EXPECT_LE(open(), 5);
  }
  ASSERT_TRUE(writer->Flush(true).ok());
  EXPECT_EQ(open(), 0);
  EXPECT_EQ(tasks.bodies.size(), 50U);
  EXPECT_LE(tasks.most_at_once, 5);
  EXPECT_TRUE(writer->Close().ok());
}

TEST_F(ClientTest, AnEmulatorHasOneChannelAndIsAskedForNoRetention) {
  builder.delivery_guarantee(DeliveryGuarantee::kExactlyOnce).emulator_endpoint(address);
  const Sink sink = *builder.Build();
  const SinkClient client = MakeClient(sink.settings(), steady);
  EXPECT_EQ(client.make_reader, nullptr);
  EXPECT_TRUE(sink.OpenCommitter(Host(), client).ok());
  EXPECT_EQ(queues.reads, 0);
  builder.delivery_guarantee(DeliveryGuarantee::kAtLeastOnce);
  EXPECT_EQ(WriteAll(*builder.Build(), {"a", "b", "c"}), Status());
  EXPECT_EQ(tasks.bodies.size(), 3U);
  EXPECT_EQ(tasks.peers.size(), 1U);
}

TEST_F(ClientTest, AClientIsMadeAndClosedWithoutANetwork) {
  const Sink sink = *builder.emulator_endpoint("nowhere.invalid:1").Build();
  const auto creator = MakeClient(sink.settings(), steady).make_creator();
  ASSERT_TRUE(creator.ok()) << creator.status();
  EXPECT_EQ((*creator)->Close(), Status());
}

TEST_F(ClientTest, ExactlyOnceStagesAndItsCommitterCreates) {
  const Sink sink =
      *builder.delivery_guarantee(DeliveryGuarantee::kExactlyOnce).endpoint(address).Build();
  const SinkClient client = MakeClient(sink.settings(), steady);
  const auto writer = *sink.OpenWriter(Host(), client);
  const auto committer = *sink.OpenCommitter(Host(), client);
  EXPECT_EQ(queues.reads, 1);
  const std::string record = "a";
  ASSERT_TRUE(writer->Write(Sink::Erase(record)).ok() && writer->Flush(false).ok());
  const std::vector<Envelope> batch = *writer->PrepareCommit();
  EXPECT_TRUE(tasks.bodies.empty());
  for (int i = 0; i < 2; ++i) EXPECT_EQ(CommitBatch(batch, *committer), Status());
  EXPECT_EQ(tasks.bodies.size(), 2U);  // this service does not deduplicate
  EXPECT_EQ(std::set<std::string>(tasks.names.begin(), tasks.names.end()).size(), 1U);
  EXPECT_EQ(tasks.parents, std::set<std::string>{"projects/p/locations/l/queues/q"});
  EXPECT_TRUE(writer->Close().ok() && committer->Close().ok());
}

TEST_F(ClientTest, OpeningFailsIfTheQueueKeepsNamesTooShortly) {
  queues.tombstone_seconds = 60;
  const Sink sink =
      *builder.delivery_guarantee(DeliveryGuarantee::kExactlyOnce).endpoint(address).Build();
  EXPECT_TRUE(FailsWith(sink.OpenCommitter(Host(), MakeClient(sink.settings(), steady)).status(),
                        "tombstoneTtl is shorter"));
}

TEST_F(ClientTest, RetriesReadingTheRetention) {
  queues.failures = 2;
  const Sink sink =
      *builder.delivery_guarantee(DeliveryGuarantee::kExactlyOnce).endpoint(address).Build();
  EXPECT_TRUE(sink.OpenCommitter(Host(), MakeClient(sink.settings(), steady)).ok());
  EXPECT_EQ(queues.reads, 3);
  queues.reads = 0;
  queues.failure = grpc::StatusCode::INTERNAL;
  EXPECT_TRUE(sink.OpenCommitter(Host(), MakeClient(sink.settings(), steady)).ok());
  EXPECT_EQ(queues.reads, 3);
}

TEST_F(ClientTest, ReadingTheRetentionWaitsForAnInactiveQueue) {
  queues.failures = 2;
  queues.failure = grpc::StatusCode::NOT_FOUND;
  builder.writer_options(*WriterOptions::Builder()
                              .set_not_found_recovery_initial_backoff(std::chrono::milliseconds(1))
                              .Build());
  const Sink sink =
      *builder.delivery_guarantee(DeliveryGuarantee::kExactlyOnce).endpoint(address).Build();
  EXPECT_TRUE(sink.OpenCommitter(Host(), MakeClient(sink.settings(), steady)).ok());
  EXPECT_EQ(queues.reads, 3);
}

TEST_F(ClientTest, RefusesDeadlinesAboveThirtySecondsOnlyForGoogle) {
  const auto open = [&](int seconds, const Sink::Builder& from) {
    const Sink sink = *Sink::Builder(from)
                           .delivery_guarantee(DeliveryGuarantee::kExactlyOnce)
                           .staged_options(*StagedOptions::Builder()
                                                .set_request_timeout(std::chrono::seconds(seconds))
                                                .Build())
                           .Build();
    return MakeClient(sink.settings(), steady).make_creator().status();
  };
  // If the deadline is accepted, the next error is the unreadable key file.
  const auto google = Sink::Builder(builder).service_account_key_file("/nonexistent/key.json");
  EXPECT_TRUE(FailsWith(open(31, google), "sink.staged.request-timeout is 31s"));
  EXPECT_EQ(Message(open(30, google)), gcp::kKeyFileMessage);
  EXPECT_TRUE(
      FailsWith(open(31, Sink::Builder(google).tls_endpoint("r-cloudtasks.googleapis.com:443")),
                "sink.staged.request-timeout"));
  EXPECT_EQ(open(3000, Sink::Builder(builder).endpoint(address)), Status());
  EXPECT_EQ(open(3000, Sink::Builder(builder).emulator_endpoint(address)), Status());
}

TEST_F(ClientTest, ExactlyOnceUsesTheSystemsClocksAndRandomSourceByDefault) {
  queues.failures = 1;  // so that the committer needs a backoff
  queues.failure = grpc::StatusCode::NOT_FOUND;
  builder.writer_options(*WriterOptions::Builder()
                              .set_not_found_recovery_initial_backoff(std::chrono::milliseconds(1))
                              .Build());
  const Sink sink =
      *builder.delivery_guarantee(DeliveryGuarantee::kExactlyOnce).endpoint(address).Build();
  const SinkClient client = MakeClient(sink.settings());
  const HostServices host{.mailbox = std::make_shared<ThreadMailbox>(), .metrics = &metrics};
  const auto committer = *sink.OpenCommitter(host, client);
  const std::int64_t before = absl::ToUnixMillis(env::SystemClock().Now());
  for (int i = 0; i < 2; ++i) {
    const auto writer = *sink.OpenWriter(host, client);
    ASSERT_EQ(writer->Write(Sink::Erase("a")), Status());
    const std::vector<Envelope> batch = *writer->PrepareCommit();
    EXPECT_GE(batch.at(0).origin_millis, before);
    EXPECT_EQ(CommitBatch(batch, *committer), Status());
  }
  EXPECT_EQ(std::set<std::string>(tasks.names.begin(), tasks.names.end()).size(), 2U)
      << "writers must not share their random names";
  EXPECT_EQ(metrics.Sample("oldestStagedTaskAgeMillis"), -1) << "the clock outlives the writers";
}

TEST_F(ClientTest, AnEagerSinkHasNoCommitter) {
  const Sink sink = *builder.endpoint(address).Build();
  EXPECT_TRUE(FailsWith(sink.OpenCommitter(Host(), MakeClient(sink.settings(), steady)).status(),
                        "exactly-once"));
}

class CountingHandler : public FailedTaskHandler {
 public:
  CountingHandler(int* opened, int* closed) : opened_(opened), closed_(closed) {}
  Status Open(const HandlerContext&) override {
    ++*opened_;
    return {};
  }
  Status Handle(const FailedTask&) override { return {}; }
  Status Close() override {
    ++*closed_;
    return {};
  }

 private:
  int* opened_;
  int* closed_;
};

TEST_F(ClientTest, AMissingKeyFileHasAFixedMessageAndClosesTheHandler) {
  int opened = 0;
  int closed = 0;
  builder.service_account_key_file("/nonexistent/key-of-mine.json").failed_task_handler([&] {
    return std::make_unique<CountingHandler>(&opened, &closed);
  });
  const Status status = WriteAll(*builder.Build(), {});
  EXPECT_EQ(Message(status), gcp::kKeyFileMessage);
  EXPECT_EQ(opened, 1);
  EXPECT_EQ(closed, 1);
}

TEST_F(ClientTest, SettingsThatConflictOpenNothing) {
  SinkSettings settings;
  settings.emulator_endpoint = *Endpoint::Parse("emulator_endpoint", address);
  settings.writer_options = *WriterOptions::Builder().set_channel_pool_size(2).Build();
  EXPECT_TRUE(
      FailsWith(MakeClient(settings, steady).make_creator().status(), "sink.channel-pool-size"));
}

TEST_F(ClientTest, AnEndpointMayBeAUrl) {
  const std::string url = "http://" + address + "/";
  EXPECT_EQ(WriteAll(*Sink::Builder(builder).endpoint(url).Build(), {"a"}), Status());
  EXPECT_EQ(WriteAll(*Sink::Builder(builder).emulator_endpoint(url).Build(), {"b"}), Status());

  const auto tls = AddressOf(Sink::Builder(builder).endpoint("https://h").Build()->settings());
  EXPECT_EQ(tls.target, "h:443");
  EXPECT_EQ(tls.credentials.kind, Kind::kTls);
  EXPECT_TRUE(
      Sink::Builder(builder).endpoint("https://h").service_account_key_file("k").Build().ok());
  EXPECT_TRUE(FailsWith(Sink::Builder(builder).tls_endpoint(url).Build().status(), "plaintext"));
  EXPECT_TRUE(FailsWith(builder.endpoint("http://cloudtasks.googleapis.com").Build().status(),
                        "Google requires TLS"));
}

TEST_F(ClientTest, FixedSettingsThatFailEveryTaskAreRefusedBeforeTheFirstRecord) {
  builder.failed_task_handler([] { return LogAndDrop(); });
  for (const char* name :
       {"projects/p/locations/l/queues/my_queue", "projects/${PROJECT}/locations/l/queues/q",
        "projects/p/locations/europe west1/queues/q"}) {
    const auto sink = Sink::Builder(builder).queue(*QueueDestination::Parse(name)).Build();
    EXPECT_TRUE(absl::IsInvalidArgument(sink.status())) << name;
  }
  // Opens the writer by the rules of Google's service or of Sluice, always with the test's server.
  SinkClient client =
      MakeClient(Sink::Builder(builder).endpoint(address).Build()->settings(), steady);
  const auto open = [&](const std::string& url) {
    builder.serializer(
        HttpTarget::To(url).WithBody(std::make_shared<TextBody>()).WithOidcToken("a@b"));
    return builder.Build()->OpenWriter(Host(), client).status();
  };
  EXPECT_TRUE(FailsWith(open("https:///path"), "no host"));
  EXPECT_TRUE(FailsWith(open("https://h/\n"), "control character"));
  EXPECT_TRUE(FailsWith(open("https://h/" + std::string(2083, 'a')), "2083"));
  EXPECT_EQ(open("http://h/"), Status());
  client.is_google = MakeClient(SinkSettings(), steady).is_google;
  EXPECT_TRUE(FailsWith(open("http://h/"), "use https://"));
  EXPECT_EQ(open("https://h/"), Status());

  cloudtasks::AppEngineRouting routing;
  routing.set_service("my service");
  EXPECT_TRUE(FailsWith(AppEngineTarget::To("/").WithRouting(routing).status(), "my service"));
}

TEST_F(ClientTest, EachSettingReachesItsPlace) {
  EXPECT_EQ(AddressOf(builder.Build()->settings()).target, gcp::kCloudTasksTarget);
  EXPECT_EQ(AddressOf(builder.Build()->settings()).credentials.kind, Kind::kApplicationDefault);

  const auto key =
      AddressOf(Sink::Builder(builder).service_account_key_file("k").Build()->settings());
  EXPECT_EQ(key.credentials.kind, Kind::kServiceAccountKey);
  EXPECT_EQ(key.credentials.key_file, "k");
  EXPECT_EQ(key.target, gcp::kCloudTasksTarget);

  const auto emulator =
      AddressOf(Sink::Builder(builder).emulator_endpoint("h:1").Build()->settings());
  EXPECT_EQ(emulator.credentials.kind, Kind::kPlaintext);
  EXPECT_EQ(emulator.target, "h:1");
  const auto odd = AddressOf(Sink::Builder(builder)
                                 .emulator_endpoint("cloudtasks.googleapis.com:443")
                                 .Build()
                                 ->settings());
  EXPECT_EQ(odd.credentials.kind, Kind::kPlaintext) << "no token leaves for an invalid address";

  const auto tls =
      AddressOf(Sink::Builder(builder).tls_endpoint("h:2", "roots.pem").Build()->settings());
  EXPECT_EQ(tls.credentials.kind, Kind::kTls);
  EXPECT_EQ(tls.credentials.tls_root_file, "roots.pem");
  EXPECT_EQ(tls.target, "h:2");

  const auto regional = AddressOf(
      Sink::Builder(builder).endpoint("r-cloudtasks.googleapis.com:443").Build()->settings());
  EXPECT_EQ(regional.credentials.kind, Kind::kApplicationDefault);
  EXPECT_EQ(regional.target, "r-cloudtasks.googleapis.com:443");
}

}  // namespace
}  // namespace sluice::sink
