// SPDX-License-Identifier: Apache-2.0
//
// Runs the client against a service in this process, which can delay its responses.

#include "sluice/gcp/unary_client.h"

#include <google/cloud/tasks/v2/cloudtasks.grpc.pb.h>
#include <google/cloud/tasks/v2beta3/cloudtasks.grpc.pb.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <future>
#include <map>
#include <mutex>
#include <set>

#include "net/testing/loopback.h"
#include "sluice/gcp/queue_reader.h"

namespace sluice::gcp::unary_client_test {
namespace {

namespace v2 = google::cloud::tasks::v2;
namespace v2beta3 = google::cloud::tasks::v2beta3;
constexpr const char* kQueue = "projects/p/locations/l/queues/q";

class TasksService : public v2::CloudTasks::CallbackService {
 public:
  grpc::ServerUnaryReactor* CreateTask(grpc::CallbackServerContext* context,
                                       const v2::CreateTaskRequest* request,
                                       v2::Task* /*response*/) override {
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    const std::lock_guard lock(mutex);
    requests.push_back(*request);
    ++peers[context->peer()];
    const auto routing = context->client_metadata().find("x-goog-request-params");
    if (routing != context->client_metadata().end()) {
      routed.insert(std::string(routing->second.data(), routing->second.size()));
    }
    if (is_holding) {
      held.push_back(reactor);
    } else {
      reactor->Finish(result);
    }
    return reactor;
  }

  std::mutex mutex;
  std::vector<v2::CreateTaskRequest> requests;
  std::map<std::string, int> peers;
  std::set<std::string> routed;
  std::vector<grpc::ServerUnaryReactor*> held;
  bool is_holding = false;
  grpc::Status result;
};

class Queues : public v2beta3::CloudTasks::Service {
 public:
  grpc::Status GetQueue(grpc::ServerContext* /*context*/, const v2beta3::GetQueueRequest* request,
                        v2beta3::Queue* response) override {
    if (request->name() != kQueue) return {grpc::StatusCode::NOT_FOUND, "no such queue"};
    response->mutable_tombstone_ttl()->set_seconds(600);
    return {};
  }
};

class UnaryClientTest : public testing::Test {
 protected:
  UnaryClientTest() {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, 100);  // as Google's service
    builder.RegisterService(&service_);
    builder.RegisterService(&queues_);
    server_ = builder.BuildAndStart();
  }
  ~UnaryClientTest() override {
    Release();
    server_->Shutdown();
  }

  std::shared_ptr<ChannelPool> Pool(int channels) {
    return *ChannelPool::Make({.target = "127.0.0.1:" + std::to_string(port_), .credentials = {}},
                              channels);
  }

  void Release() {
    const std::lock_guard lock(service_.mutex);
    for (grpc::ServerUnaryReactor* reactor : service_.held) reactor->Finish(grpc::Status::OK);
    service_.held.clear();
    service_.is_holding = false;
  }

  static v2::CreateTaskRequest Request() {
    v2::CreateTaskRequest request;
    request.set_parent(kQueue);
    request.mutable_task()->mutable_http_request()->set_url("http://h/");
    return request;
  }

  TasksService service_;
  Queues queues_;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

struct Waiting {
  std::promise<Status> promise;
  std::future<Status> status = promise.get_future();
  UnaryClient::Done Done() {
    return [this](Status s) { promise.set_value(std::move(s)); };
  }
};

TEST_F(UnaryClientTest, SendsTheRequestUnchanged) {
  UnaryClient client(Pool(1));
  Waiting call;
  client.Send(kCreateTask, kQueue, Request(), kCreateTimeoutDefault, call.Done());
  EXPECT_TRUE(call.status.get().ok());
  ASSERT_EQ(service_.requests.size(), 1);
  EXPECT_EQ(service_.requests[0].parent(), kQueue);
  EXPECT_EQ(service_.requests[0].task().http_request().url(), "http://h/");
  EXPECT_EQ(service_.routed,
            std::set<std::string>{"parent=projects%2Fp%2Flocations%2Fl%2Fqueues%2Fq"});
}

TEST_F(UnaryClientTest, SendsARequestInPartsAsOneMessage) {
  const std::string bytes = Request().SerializeAsString();
  UnaryClient client(Pool(1));
  for (const std::size_t cut : {std::size_t{1}, bytes.size() / 2}) {
    const std::string_view parts[] = {std::string_view(bytes).substr(0, cut),
                                      std::string_view(bytes).substr(cut)};
    Waiting call;
    client.Send(kCreateTask, kQueue, parts, kCreateTimeoutDefault, call.Done());
    EXPECT_TRUE(call.status.get().ok());
    EXPECT_EQ(service_.requests.back().SerializeAsString(), bytes);
  }
}

TEST_F(UnaryClientTest, FailuresAreReturnedWithoutARetry) {
  service_.result = grpc::Status(grpc::StatusCode::UNAVAILABLE, "try later");
  UnaryClient client(Pool(1));
  Waiting call;
  client.Send(kCreateTask, kQueue, Request(), kCreateTimeoutDefault, call.Done());
  const Status status = call.status.get();
  EXPECT_TRUE(absl::IsUnavailable(status));
  EXPECT_EQ(Message(status), "try later");
  EXPECT_EQ(service_.requests.size(), 1);
}

TEST_F(UnaryClientTest, EachStatusKeepsItsName) {
  UnaryClient client(Pool(1));
  for (int code = 1; code <= 16; ++code) {
    service_.result = grpc::Status(static_cast<grpc::StatusCode>(code), "");
    Waiting call;
    client.Send(kCreateTask, kQueue, Request(), kCreateTimeoutDefault, call.Done());
    const int wanted = code == 1 ? 14 : code;  // not cancelled by us: unavailable
    EXPECT_EQ(call.status.get().raw_code(), wanted);
  }
}

TEST_F(UnaryClientTest, ACallEndsAtItsDeadline) {
  service_.is_holding = true;
  UnaryClient client(Pool(1));
  Waiting call;
  client.Send(kCreateTask, kQueue, Request(), absl::Milliseconds(50), call.Done());
  EXPECT_TRUE(absl::IsDeadlineExceeded(call.status.get()));
}

TEST_F(UnaryClientTest, ACancelledCallEndsOnce) {
  service_.is_holding = true;
  UnaryClient client(Pool(1));
  Waiting call;
  const auto pending =
      client.Send(kCreateTask, kQueue, Request(), kCreateTimeoutDefault, call.Done());
  pending->Cancel();
  EXPECT_TRUE(absl::IsCancelled(call.status.get()));
}

TEST_F(UnaryClientTest, CorkedCallsWaitUntilTheyAreUncorkedOrClosed) {
  const std::shared_ptr<ChannelPool> pool = Pool(1);
  UnaryClient corked(pool);
  UnaryClient other(pool);
  for (const bool is_closed : {false, true}) {
    service_.requests.clear();
    corked.Cork();
    std::vector<Waiting> calls(3);
    for (Waiting& call : calls) {
      corked.Send(kCreateTask, kQueue, Request(), kCreateTimeoutDefault, call.Done());
    }
    Waiting later;  // would arrive last on the same connection
    other.Send(kCreateTask, kQueue, Request(), kCreateTimeoutDefault, later.Done());
    EXPECT_TRUE(later.status.get().ok());
    EXPECT_EQ(service_.requests.size(), 1);
    if (is_closed) {
      EXPECT_EQ(corked.Close(), 0);
    } else {
      corked.Uncork();
    }
    for (Waiting& call : calls) EXPECT_TRUE(call.status.get().ok());
    EXPECT_EQ(service_.requests.size(), 4);
  }
}

TEST_F(UnaryClientTest, CloseIsBoundedAndCountsCancelledCalls) {
  service_.is_holding = true;
  UnaryClient client(Pool(1));
  Waiting call;
  client.Send(kCreateTask, kQueue, Request(), kCreateTimeoutDefault, call.Done());
  EXPECT_EQ(client.Close(absl::Milliseconds(20)), 1);
  EXPECT_TRUE(absl::IsCancelled(call.status.get()));
  Waiting late;
  client.Send(kCreateTask, kQueue, Request(), kCreateTimeoutDefault, late.Done());
  EXPECT_TRUE(absl::IsUnavailable(late.status.get()));
}

TEST_F(UnaryClientTest, EachChannelHasAConnectionAndCallsSpreadEvenly) {
  service_.is_holding = true;
  UnaryClient client(Pool(4));
  std::vector<Waiting> calls(40);
  for (Waiting& call : calls) {
    client.Send(kCreateTask, kQueue, Request(), kCreateTimeoutDefault, call.Done());
  }
  for (;;) {  // until all have arrived, or the timeout of the test
    const std::lock_guard lock(service_.mutex);
    if (service_.held.size() == calls.size()) break;
  }
  Release();
  for (Waiting& call : calls) EXPECT_TRUE(call.status.get().ok());
  ASSERT_EQ(service_.peers.size(), 4);
  for (const auto& [peer, count] : service_.peers) EXPECT_EQ(count, 10) << peer;
}

TEST_F(UnaryClientTest, ThePoolPrefersTheChannelWithFewestCalls) {
  const auto pool = Pool(2);
  const std::size_t busy = pool->Acquire();
  const std::size_t other = pool->Acquire();
  EXPECT_NE(busy, other);
  pool->Release(other);
  EXPECT_EQ(pool->Acquire(), other);
  pool->Release(other);
  EXPECT_EQ(pool->Acquire(), other);
}

TEST(UnaryClient, IsMadeAndClosedWithoutANetwork) {
  std::shared_ptr<ChannelPool> pool = *ChannelPool::Make(
      {.target = "cloudtasks.invalid:443", .credentials = {.kind = Credentials::Kind::kTls}}, 2);
  UnaryClient client(pool);
  EXPECT_EQ(client.Close(), 0);
}

TEST_F(UnaryClientTest, GeneratedStubsUseTheChannelsOfGrpc) {
  const std::shared_ptr<ChannelPool> pool = Pool(2);
  EXPECT_NE(pool->channel(0), pool->channel(1));
  const auto stub = v2beta3::CloudTasks::NewStub(pool->channel(0));
  grpc::ClientContext context;
  v2beta3::GetQueueRequest request;
  request.set_name(kQueue);
  v2beta3::Queue queue;
  EXPECT_TRUE(stub->GetQueue(&context, request, &queue).ok());
  EXPECT_EQ(queue.tombstone_ttl().seconds(), 600);
}

TEST(UnaryClient, CanBeDestroyedImmediatelyAfterTheLastCall) {
  const net::testing::Listening closed = net::testing::BindToLoopback();
  const std::string target = fmt::format("127.0.0.1:{}", closed.port);
  for (int round = 0; round < 100; ++round) {
    Waiting waiting;
    UnaryClient client(*ChannelPool::Make({.target = target, .credentials = {}}, 1));
    client.Send(kCreateTask, kQueue, v2::CreateTaskRequest(), absl::Seconds(5), waiting.Done());
    EXPECT_FALSE(waiting.status.get().ok());
  }
}

TEST_F(UnaryClientTest, TheAddressOfAServiceMayBeAUrl) {
  const auto pool_at = [](const std::string& address, bool is_tls = false) {
    ServiceOptions options;
    options.host_port = address;
    options.is_tls = is_tls;
    return ChannelPool::Make(AddressOf(options, kCloudTasksTarget), 1);
  };
  const std::string url = fmt::format("http://127.0.0.1:{}/", port_);
  EXPECT_EQ(ReadQueue(*pool_at(url).value(), kQueue, absl::Seconds(20)).status(), Status());
  EXPECT_TRUE(absl::IsInvalidArgument(pool_at(url + "v2").status()));
  EXPECT_TRUE(absl::IsInvalidArgument(pool_at(url, /*is_tls=*/true).status()));

  ServiceOptions options = ParseServiceAddress("--server", "https://sluice.example/").value();
  EXPECT_EQ(options.host_port, "sluice.example:443");
  EXPECT_TRUE(options.is_tls);
  options.host_port = "https://europe-west1-pubsub.googleapis.com";
  EXPECT_EQ(AddressOf(options, kPubSubTarget).credentials.kind,
            Credentials::Kind::kApplicationDefault);
  options.is_emulator = true;
  EXPECT_EQ(AddressOf(options, kPubSubTarget).credentials.kind, Credentials::Kind::kTls);
}

TEST_F(UnaryClientTest, APoolWithoutChannelsIsRefused) {
  EXPECT_TRUE(absl::IsInvalidArgument(ChannelPool::Make({}, 0).status()));
}

TEST_F(UnaryClientTest, TheRetentionOfAQueueIsReadThroughV2beta3) {
  const auto pool = Pool(1);
  const auto facts = ReadQueue(*pool, kQueue, absl::Seconds(20));
  ASSERT_TRUE(facts.ok()) << facts.status();
  EXPECT_EQ(facts->tombstone_ttl, absl::Seconds(600));
  EXPECT_TRUE(absl::IsNotFound(
      ReadQueue(*pool, "projects/p/locations/l/queues/other", absl::Seconds(20)).status()));
}

}  // namespace
}  // namespace sluice::gcp::unary_client_test
