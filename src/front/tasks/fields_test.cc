// SPDX-License-Identifier: Apache-2.0

// Compares docs/reference/fields-tasks.md with both versions of the task service, see
// front/testing/field_walk.h.

#include <gtest/gtest.h>

#include <string>
#include <type_traits>

#include "front/tasks/methods.h"
#include "front/tasks/testing/service_fixture.h"
#include "front/testing/field_walk.h"

namespace sluice::front::testing::fields_test {
namespace {

using google::protobuf::Message;
using google::protobuf::MethodDescriptor;

const FieldWalk::NonDefaultValues kNonDefaultValues = {
    {"Task.schedule_time", "schedule_time { seconds: 2000000700 }"},
    {"Queue.type", "type: PULL"},
    {"BatchCreateTasksRequest.request_id", "request_id: '1b4e28ba-2fa1-41d2-883f-0016d3cca427'"},
    {"BatchDeleteTasksRequest.request_id", "request_id: '1b4e28ba-2fa1-41d2-883f-0016d3cca427'"},
    {"google.iam.v1.TestIamPermissionsRequest.permissions", "permissions: 'cloudtasks.tasks.run'"},
    // With the other fields that these require.
    {"google.iam.v1.Binding.role", "role: 'roles/viewer' members: 'user:a@b'"},
    {"google.iam.v1.Binding.members", "role: 'roles/viewer' members: 'user:a@b'"},
    {"google.iam.v1.Binding.condition",
     "role: 'roles/viewer' members: 'user:a@b' condition { expression: 'true' }"},
    {"OAuthToken.scope", "service_account_email: 'a@b' scope: 's'"},
    {"OidcToken.audience", "service_account_email: 'a@b' audience: 's'"},
    {"HttpTarget.Header.value", "key: 'k' value: 'x'"},
    {"AppEngineHttpRequest.relative_uri", "relative_uri: '/x'"},
};

template <typename Api>
class Fields : public ServiceTest<Api> {
 protected:
  using Service = TasksService<Api>;

  Fields() {
    walk_.AddService(Api::kService);
    const std::string resource = fmt::format("resource: '{}'", kQueue);
    const std::string cmek = fmt::format("name: '{}/cmekConfig'", kLocation);
    const std::string task = this->TaskNameField("t");
    AddCall("ListQueues", &Service::ListQueues, fmt::format("parent: '{}'", kLocation));
    AddCall("GetQueue", &Service::GetQueue, name_);
    AddCall("CreateQueue", &Service::CreateQueue,
            fmt::format("parent: '{0}' queue {{ name: '{0}/queues/new' }}", kLocation));
    AddCall("UpdateQueue", &Service::UpdateQueue, fmt::format("queue {{ {} }}", name_));
    AddCall("DeleteQueue", &Service::DeleteQueue, name_);
    AddCall("PurgeQueue", &Service::PurgeQueue, name_);
    AddCall("PauseQueue", &Service::PauseQueue, name_);
    AddCall("ResumeQueue", &Service::ResumeQueue, name_);
    AddCall("GetIamPolicy", &Service::GetIamPolicy, resource);
    AddCall("SetIamPolicy", &Service::SetIamPolicy,
            resource + "policy {} update_mask { paths: '*' }");
    AddCall("TestIamPermissions", &Service::TestIamPermissions, resource);
    AddCall("ListTasks", &Service::ListTasks, fmt::format("parent: '{}'", kQueue));
    AddCall("GetTask", &Service::GetTask, task);
    AddCall("CreateTask", &Service::CreateTask,
            fmt::format("parent: '{}' task {{ http_request {{ url: 'http://h/' }} }}", kQueue));
    AddCall("BatchCreateTasks", &Service::BatchCreateTasks,
            fmt::format("parent: '{0}' requests {{ parent: '{0}' "
                        "task {{ http_request {{ url: 'http://h/' }} }} }}",
                        kQueue));
    AddCall("DeleteTask", &Service::DeleteTask, task);
    AddCall("BatchDeleteTasks", &Service::BatchDeleteTasks,
            fmt::format("parent: '{0}' names: '{0}/tasks/t'", kQueue));
    AddCall("RunTask", &Service::RunTask, task);
    AddCall("UpdateCmekConfig", &Service::UpdateCmekConfig,
            fmt::format("cmek_config {{ {} }}", cmek));
    AddCall("GetCmekConfig", &Service::GetCmekConfig, cmek);
  }

  // `valid` is a request that succeeds.
  template <typename Request, typename Response>
  void AddCall(const std::string& name, void (Service::*method)(Request&, Response&, Call&),
               const std::string& valid) {
    walk_.AddCall(name, [this, method, valid](const FieldWalk::Change& change) {
      // A fresh engine, so that calls do not affect each other.
      this->engine_.DeleteAllState();
      for (const char* queue : {"q", "r", "s"}) EXPECT_TRUE(this->CreateQueue(queue).ok());
      for (const char* task : {"t", "u", "v"}) {
        EXPECT_TRUE(
            this->CreateTask(this->TaskNameField(task) + " schedule_time { seconds: 2000000100 }",
                             "body: 'b'")
                .ok());
      }
      Request request;
      EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(valid, &request)) << valid;
      change(&request);
      auto outcome = this->Invoke(method, std::move(request));
      if constexpr (std::is_same_v<Request, typename Api::BatchCreateTasksRequest>) {
        // The refusal of a batch's only task is the error of its operation.
        const auto& error = outcome.response.error();
        outcome.status.Update({static_cast<absl::StatusCode>(error.code()), error.message()});
      }
      const auto queue = this->Invoke(&Service::GetQueue, name_);
      const auto tasks = this->Invoke(&Service::ListTasks,
                                      fmt::format("parent: '{}' response_view: FULL", kQueue));
      return FieldWalk::Result{
          outcome.status, fmt::format("{}\n{}\n{}\n{}", sluice::Message(outcome.status),
                                      outcome.response.DebugString(), queue.response.DebugString(),
                                      tasks.response.DebugString())};
    });
  }

  const std::string name_ = fmt::format("name: '{}'", kQueue);
  FieldWalk walk_{"docs/reference/fields-tasks.md",
                  fmt::format("google.cloud.tasks.{}.", Api::kVersion), kNonDefaultValues};
};

using Versions = ::testing::Types<ApiV2, ApiV2Beta3>;
TYPED_TEST_SUITE(Fields, Versions);

TYPED_TEST(Fields, EveryPublishedMethodHasARowAndAMethodObject) {
  this->walk_.CheckMethods();
  const auto& methods = this->walk_.methods();
  ASSERT_EQ(methods.size(), std::size_t{kBufferTask}) << "BufferTask is not published";
  for (std::size_t i = 0; i < methods.size(); ++i) {
    EXPECT_EQ(methods[i]->name(), kTasksMethods<TypeParam>[i].name);
  }
}

TYPED_TEST(Fields, EveryFieldHasARowAndEveryRowAField) { this->walk_.CheckRowsMatchFields(); }

TYPED_TEST(Fields, ValidRequestsSucceedAndRefusedMethodsAreRefused) {
  for (const MethodDescriptor* method : this->walk_.methods()) {
    EXPECT_TRUE(this->walk_.call(method->name()) != nullptr) << method->name();
  }
  this->walk_.CheckValidRequests();
}

TYPED_TEST(Fields, RefusedFieldsAreRefusedByName) { this->walk_.CheckRefusedFields(); }

TYPED_TEST(Fields, IgnoredFieldsChangeNothing) { this->walk_.CheckIgnoredFields(); }

TYPED_TEST(Fields, FieldsActedOnMakeADifference) { this->walk_.CheckFieldsActedOn(); }

TYPED_TEST(Fields, UnknownFieldsOfNewerClientsAreIgnored) {
  constexpr int kUnusedNumber = 4711;
  const Status status =
      this->walk_
          .call("CreateTask")([](Message* request) {
            auto* typed = dynamic_cast<typename TypeParam::CreateTaskRequest*>(request);
            for (Message* message : std::initializer_list<Message*>{
                     typed, typed->mutable_task(), typed->mutable_task()->mutable_http_request()}) {
              message->GetReflection()->MutableUnknownFields(message)->AddLengthDelimited(
                  kUnusedNumber, "new");
            }
          })
          .status;
  EXPECT_TRUE(status.ok()) << sluice::Message(status);
}

}  // namespace
}  // namespace sluice::front::testing::fields_test
