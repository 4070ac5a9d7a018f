// SPDX-License-Identifier: Apache-2.0

// The task services over gRPC, with the client library of gRPC C++.

#include "front/tasks/grpc.h"

#include <google/protobuf/descriptor.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "front/tasks/testing/service_fixture.h"
#include "google/cloud/tasks/v2/cloudtasks.grpc.pb.h"
#include "google/rpc/error_details.pb.h"
#include "google/rpc/status.pb.h"
#include "listener/request_fields.h"
#include "net/testing/test_server.h"

namespace sluice::front::testing {
namespace {

// More than one, so that calls run on different threads.
constexpr int kServerThreads = 3;

// Drops calls of one method after they took effect.
class DroppingGate final : public CallGate {
 public:
  void Before(const CallInfo&, Continue proceed) override { proceed(absl::OkStatus()); }
  void After(const CallInfo& call, const Status&, Continue finish) override {
    finish(call.method->name == "CreateTask" ? DropCall() : absl::OkStatus());
  }
};

class GrpcV2 : public ::testing::Test {
 protected:
  void Start(CallGate* gate = nullptr) {
    service_ =
        std::make_unique<TasksServiceV2>(TasksDependencies{&engine_, &clock_, gate, nullptr});
    AddTasks(service_.get(), server_.methods());
    net::ServerOptions options;
    options.threads = kServerThreads;
    server_.Start(options);
    stub_ = Connect();
    v2::CreateQueueRequest request;
    request.set_parent(std::string(kLocation));
    request.mutable_queue()->set_name(std::string(kQueue));
    grpc::ClientContext context;
    v2::Queue queue;
    ASSERT_TRUE(stub_->CreateQueue(&context, request, &queue).ok());
  }

  void TearDown() override {
    stub_.reset();  // The server would wait for this idle client.
    server_.Stop();
  }

  /// A client with its own connection.
  std::unique_ptr<v2::CloudTasks::Stub> Connect() {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    return v2::CloudTasks::NewStub(
        grpc::CreateCustomChannel(fmt::format("127.0.0.1:{}", server_.port()),
                                  grpc::InsecureChannelCredentials(), arguments));
  }

  static v2::CreateTaskRequest NewTask(const std::string& task_id) {
    v2::CreateTaskRequest request;
    request.set_parent(std::string(kQueue));
    request.mutable_task()->mutable_http_request()->set_url("http://h/");
    request.mutable_task()->mutable_schedule_time()->set_seconds(2'000'000'500);
    if (!task_id.empty()) {
      request.mutable_task()->set_name(fmt::format("{}/tasks/{}", kQueue, task_id));
    }
    return request;
  }

  grpc::Status CreateTask(const std::string& task_id, v2::Task* response) {
    grpc::ClientContext context;
    return stub_->CreateTask(&context, NewTask(task_id), response);
  }

  int TaskCount() {
    v2::ListTasksRequest request;
    request.set_parent(std::string(kQueue));
    v2::ListTasksResponse response;
    grpc::ClientContext context;
    EXPECT_TRUE(stub_->ListTasks(&context, request, &response).ok());
    return response.tasks_size();
  }

  MachineEngine engine_;
  HarnessClock clock_{engine_};
  std::unique_ptr<TasksServiceV2> service_;
  net::testing::TestServer server_;
  std::unique_ptr<v2::CloudTasks::Stub> stub_;
};

TEST_F(GrpcV2, ACallComesBackWithItsResponse) {
  Start();
  v2::Task task;
  const grpc::Status status = CreateTask("t", &task);
  ASSERT_TRUE(status.ok()) << status.error_message();
  EXPECT_EQ(task.name(), std::string(kQueue) + "/tasks/t");
  EXPECT_EQ(TaskCount(), 1);
}

TEST_F(GrpcV2, ErrorsCarryTheirDetails) {
  Start();
  v2::Task task;
  ASSERT_TRUE(CreateTask("t", &task).ok());
  const grpc::Status status = CreateTask("t", &task);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::ALREADY_EXISTS);
  google::rpc::Status details;
  ASSERT_TRUE(details.ParseFromString(status.error_details()));
  google::rpc::ResourceInfo info;
  ASSERT_EQ(details.details_size(), 1);
  ASSERT_TRUE(details.details(0).UnpackTo(&info));
  EXPECT_EQ(info.resource_name(), std::string(kQueue) + "/tasks/t");
}

TEST_F(GrpcV2, MalformedRequestsAreRefusedWithAReason) {
  Start();
  v2::GetQueueRequest no_text;
  no_text.set_name("\xff");
  v2::Queue queue;
  grpc::ClientContext context;
  const grpc::Status status = stub_->GetQueue(&context, no_text, &queue);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_NE(status.error_message().find("GetQueueRequest"), std::string::npos);

  google::iam::v1::TestIamPermissionsRequest too_many;
  for (int i = 0; i <= listener::kRequestFieldsMax; ++i) too_many.add_permissions("");
  google::iam::v1::TestIamPermissionsResponse response;
  grpc::ClientContext second;
  const grpc::Status refused = stub_->TestIamPermissions(&second, too_many, &response);
  EXPECT_EQ(refused.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_NE(refused.error_message().find("fields"), std::string::npos);
}

TEST_F(GrpcV2, ABatchEndsBeforeItsCallDoes) {
  Start();
  v2::BatchCreateTasksRequest request;
  request.set_parent(std::string(kQueue));
  for (const char* id : {"a", "b"}) *request.add_requests() = NewTask(id);
  google::longrunning::Operation operation;
  grpc::ClientContext context;
  const grpc::Status status = stub_->BatchCreateTasks(&context, request, &operation);
  ASSERT_TRUE(status.ok()) << status.error_message();
  EXPECT_TRUE(operation.done());
  v2::BatchCreateTasksResponse response;
  ASSERT_TRUE(operation.response().UnpackTo(&response));
  EXPECT_EQ(response.tasks_size(), 2);
}

TEST_F(GrpcV2, ADroppedCallFailsAlthoughItTookEffect) {
  DroppingGate gate;
  Start(&gate);
  v2::Task task;
  const grpc::Status status = CreateTask("t", &task);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::CANCELLED);
  EXPECT_EQ(status.error_message().find("task"), std::string::npos);
  EXPECT_EQ(TaskCount(), 1);
}

TEST_F(GrpcV2, OfConcurrentCreatesWithOneNameOneSucceeds) {
  Start();
  constexpr int kClients = 50;
  std::atomic<int> created = 0;
  std::atomic<int> existed = 0;
  std::vector<std::jthread> clients;
  for (int i = 0; i < kClients; ++i) {
    clients.emplace_back([this, &created, &existed] {
      grpc::ClientContext context;
      // gRPC 1.51 can lose the errno of a connect that is in progress, and take it for a failure.
      context.set_wait_for_ready(true);
      v2::Task task;
      const grpc::Status status = Connect()->CreateTask(&context, NewTask("t"), &task);
      ++(status.ok() ? created : existed);
      EXPECT_TRUE(status.ok() || status.error_code() == grpc::StatusCode::ALREADY_EXISTS)
          << status.error_message();
    });
  }
  clients.clear();
  EXPECT_EQ(created, 1);
  EXPECT_EQ(existed, kClients - 1);
}

TEST_F(GrpcV2, CallsThatBeginDuringTheDrainAreRefused) {
  service_ =
      std::make_unique<TasksServiceV2>(TasksDependencies{&engine_, &clock_, nullptr, nullptr});
  AddTasks(service_.get(), server_.methods());
  server_.methods()->BeginDrain();
  server_.Start();
  stub_ = Connect();
  v2::Task task;
  const grpc::Status status = CreateTask("t", &task);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_EQ(status.error_message(), "the server is stopping");
  EXPECT_EQ(engine_.command_count(), 0u);
}

TEST_F(GrpcV2, ACancelledCallStillTakesEffect) {
  Start();
  engine_.HoldReplies();
  const std::size_t before = engine_.command_count();
  grpc::ClientContext context;
  std::jthread client([this, &context] {
    v2::Task task;
    const grpc::Status status = stub_->CreateTask(&context, NewTask("t"), &task);
    EXPECT_EQ(status.error_code(), grpc::StatusCode::CANCELLED);
  });
  while (engine_.command_count() == before) std::this_thread::yield();
  context.TryCancel();
  client.join();
  engine_.ReleaseReplies();
  EXPECT_EQ(TaskCount(), 1);
}

TEST(TasksGrpc, EveryMethodOfTheDefinitionsIsServed) {
  MachineEngine engine;
  HarnessClock clock(engine);
  const TasksDependencies parts{&engine, &clock, nullptr, nullptr};
  TasksServiceV2 tasks(parts);
  TasksServiceV2Beta3 tasks_beta(parts);
  LocationsService locations(parts, {});
  OperationsService operations(parts);
  net::GrpcMethods methods;
  AddTasks(&tasks, &methods);
  AddTasks(&tasks_beta, &methods);
  AddLocations(&locations, &methods);
  AddOperations(&operations, &methods);
  for (const char* name :
       {"google.cloud.tasks.v2.CloudTasks", "google.cloud.tasks.v2beta3.CloudTasks",
        "google.cloud.location.Locations", "google.longrunning.Operations"}) {
    const auto* const service =
        google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(name);
    ASSERT_NE(service, nullptr) << name;
    for (int i = 0; i < service->method_count(); ++i) {
      const std::string path = fmt::format("/{}/{}", name, service->method(i)->name());
      EXPECT_NE(methods.Find(path), nullptr) << path;
    }
  }
}

}  // namespace
}  // namespace sluice::front::testing
