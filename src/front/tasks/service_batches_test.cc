// SPDX-License-Identifier: Apache-2.0

// Batch calls and their operations, in both versions.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "front/tasks/operations.h"
#include "front/tasks/testing/service_fixture.h"

namespace sluice::front::testing {
namespace {

using google::longrunning::Operation;
using ::testing::HasSubstr;

constexpr std::string_view kId = "1b4e28ba-2fa1-41d2-883f-0016d3cca427";

template <typename Api>
class ServiceBatches : public ServiceTest<Api> {
 protected:
  using Service = TasksService<Api>;

  ServiceBatches() { EXPECT_TRUE(this->CreateQueue("q").ok()); }

  // A request of a batch.
  static std::string Request(std::string_view task, std::string_view url = "http://h/") {
    return fmt::format(
        "requests {{ parent: '{}' task {{ http_request {{ url: '{}' }} "
        "schedule_time {{ seconds: 2000000100 }} {} }} }} ",
        kQueue, url, task);
  }
  static std::string Named(std::string_view id) {
    return Request(ServiceBatches::TaskNameField(id));
  }
  Outcome<Operation> Create(const std::string& rest) {
    return this->Invoke(&Service::BatchCreateTasks, fmt::format("parent: '{}' {}", kQueue, rest));
  }
  Outcome<Operation> Delete(const std::vector<std::string>& ids, const std::string& rest = "") {
    std::string text = fmt::format("parent: '{}' {} ", kQueue, rest);
    for (const std::string& id : ids) text += fmt::format("names: '{}/tasks/{}' ", kQueue, id);
    return this->Invoke(&Service::BatchDeleteTasks, text);
  }
  Outcome<Operation> Get(const std::string& name) {
    google::longrunning::GetOperationRequest request;
    request.set_name(name);
    Outcome<Operation> outcome;
    RecordedCall call;
    operations_.GetOperation(request, outcome.response, call);
    EXPECT_TRUE(call.end.has_value());
    if (call.end) outcome.status = *call.end;
    return outcome;
  }
  std::size_t TaskCount() {
    return static_cast<std::size_t>(
        this->Invoke(&Service::ListTasks, fmt::format("parent: '{}'", kQueue))->tasks_size());
  }

  template <typename Message>
  static Message Unpack(const google::protobuf::Any& any) {
    Message message;
    EXPECT_TRUE(any.UnpackTo(&message)) << any.type_url();
    return message;
  }
  static auto Created(const Operation& operation) {
    return Unpack<typename Api::BatchCreateTasksResponse>(operation.response());
  }
  static auto CreateMetadata(const Operation& operation) {
    return Unpack<typename Api::BatchCreateTasksMetadata>(operation.metadata());
  }
  static auto DeleteMetadata(const Operation& operation) {
    return Unpack<typename Api::BatchDeleteTasksMetadata>(operation.metadata());
  }

  OperationsService operations_{{&this->engine_, &this->clock_, nullptr, nullptr}};
};

using Versions = ::testing::Types<ApiV2, ApiV2Beta3>;
TYPED_TEST_SUITE(ServiceBatches, Versions);

TYPED_TEST(ServiceBatches, ABatchReturnsAFinishedOperation) {
  const auto done = this->Create(this->Named("b") + this->Named("a") + this->Request(""));
  ASSERT_TRUE(done.ok()) << Message(done.status);
  EXPECT_TRUE(done->done());
  EXPECT_THAT(done->name(), HasSubstr("projects/p/locations/l/operations/"));
  const auto response = this->Created(done.response);
  ASSERT_EQ(response.tasks_size(), 3);
  EXPECT_EQ(response.tasks(0).name(), fmt::format("{}/tasks/b", kQueue));
  EXPECT_EQ(response.tasks(1).name(), fmt::format("{}/tasks/a", kQueue));
  EXPECT_EQ(response.tasks(2).http_request().url(), "http://h/");
  const auto metadata = this->CreateMetadata(done.response);
  EXPECT_EQ(metadata.state(), TypeParam::BatchCreateTasksMetadata::SUCCEEDED);
  EXPECT_TRUE(metadata.has_start_time() && metadata.has_end_time());
  EXPECT_EQ(this->TaskCount(), 3u);
}

TYPED_TEST(ServiceBatches, EachTaskHasTheViewOfItsRequest) {
  const std::string task = fmt::format(
      "requests {{ parent: '{}' task {{ http_request {{ url: 'http://h/' body: 'b' }} }} ", kQueue);
  const auto done = this->Create(task + "response_view: FULL } " + task + "}");
  ASSERT_TRUE(done.ok()) << Message(done.status);
  EXPECT_EQ(this->Created(done.response).tasks(0).http_request().body(), "b");
  EXPECT_EQ(this->Created(done.response).tasks(1).http_request().body(), "");
}

TYPED_TEST(ServiceBatches, FailuresHaveTheIndexOfTheirRequest) {
  ASSERT_TRUE(this->Create(this->Named("there")).ok());
  const auto done =
      this->Create(this->Named("a") + this->Named("there") + this->Request("", "ftp://h/") +
                   this->Request("") + this->Request("dispatch_deadline { seconds: 5 }"));
  ASSERT_TRUE(done.ok()) << Message(done.status);
  const auto metadata = this->CreateMetadata(done.response);
  EXPECT_EQ(metadata.state(), TypeParam::BatchCreateTasksMetadata::PARTIALLY_SUCCEEDED);
  ASSERT_EQ(metadata.failed_requests_size(), 3);
  EXPECT_EQ(metadata.failed_requests().at(1).code(), 6);
  EXPECT_EQ(metadata.failed_requests().at(2).code(), 3);
  EXPECT_THAT(metadata.failed_requests().at(4).message(), HasSubstr("dispatch_deadline"));
  const auto response = this->Created(done.response);
  ASSERT_EQ(response.tasks_size(), 2);
  EXPECT_EQ(response.tasks(0).name(), fmt::format("{}/tasks/a", kQueue));
  EXPECT_EQ(response.tasks(1).http_request().url(), "http://h/");
}

TYPED_TEST(ServiceBatches, TheCallFailsIfAllNamesAreTaken) {
  ASSERT_TRUE(this->Create(this->Named("a") + this->Named("b")).ok());
  EXPECT_TRUE(absl::IsAlreadyExists(this->Create(this->Named("a") + this->Named("b")).status));
}

TYPED_TEST(ServiceBatches, ABatchForAMissingQueueIsAFailedOperation) {
  const auto done = this->Invoke(
      &TasksService<TypeParam>::BatchCreateTasks,
      fmt::format("parent: '{0}/queues/none' requests {{ parent: '{0}/queues/none' task {{ "
                  "http_request {{ url: 'http://h/' }} retry_config {{ max_attempts: 2 }} }} }}",
                  kLocation));
  ASSERT_TRUE(done.ok()) << Message(done.status);
  EXPECT_TRUE(done->done());
  EXPECT_EQ(done->error().code(), 5);
  const auto metadata = this->CreateMetadata(done.response);
  EXPECT_EQ(metadata.state(), TypeParam::BatchCreateTasksMetadata::FAILED);
  EXPECT_EQ(metadata.failed_requests().at(0).code(), 5);
}

TYPED_TEST(ServiceBatches, InvalidNamesAndParentsFailTheCall) {
  const std::string good = this->Request("");
  for (const std::string& bad :
       {this->Named("not a valid id"),
        this->Request("name: 'projects/p/locations/l/queues/r/tasks/t'"),
        std::string("requests { task { http_request { url: 'http://h/' } } }"),
        std::string("request_id: 'a/b'"), fmt::format("request_id: '{}'", std::string(101, 'a'))}) {
    EXPECT_TRUE(absl::IsInvalidArgument(this->Create(good + bad).status)) << bad;
  }
  EXPECT_TRUE(absl::IsInvalidArgument(this->Create("").status)) << "no request";
  EXPECT_EQ(this->TaskCount(), 0u);
}

TYPED_TEST(ServiceBatches, BatchSizesAreLimited) {
  std::string requests;
  for (int i = 0; i < kBatchCreatesMax; ++i) requests += this->Named(fmt::format("t{}", i));
  EXPECT_TRUE(absl::IsInvalidArgument(this->Create(requests + this->Named("x")).status));
  EXPECT_EQ(this->TaskCount(), 0u);
  EXPECT_TRUE(this->Create(requests).ok());
  EXPECT_EQ(this->TaskCount(), 100u);

  std::vector<std::string> ids;
  for (int i = 0; i < kBatchDeletesMax; ++i) ids.push_back(fmt::format("t{}", i));
  ids.push_back("x");
  EXPECT_TRUE(absl::IsInvalidArgument(this->Delete(ids).status));
  EXPECT_TRUE(absl::IsInvalidArgument(this->Delete({}).status));
  ids.pop_back();
  const auto done = this->Delete(ids);
  ASSERT_TRUE(done.ok()) << Message(done.status);
  EXPECT_EQ(this->DeleteMetadata(done.response).failed_requests_size(), 900);
  EXPECT_EQ(this->TaskCount(), 0u);
}

TYPED_TEST(ServiceBatches, ARepeatedCallReturnsTheFirstOperation) {
  const std::string id = fmt::format("request_id: '{}' ", kId);
  const auto first = this->Create(id + this->Named("a") + this->Request(""));
  ASSERT_TRUE(first.ok()) << Message(first.status);
  EXPECT_EQ(first->name(), fmt::format("{}/operations/{}", kLocation, kId));
  const auto again = this->Create(id + this->Named("a") + this->Request(""));
  ASSERT_TRUE(again.ok()) << Message(again.status);
  EXPECT_EQ(again->name(), first->name());
  EXPECT_EQ(again->metadata().value(), first->metadata().value());
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(this->Created(again.response).tasks(i).name(),
              this->Created(first.response).tasks(i).name());
  }
  EXPECT_EQ(this->TaskCount(), 2u);
  EXPECT_TRUE(absl::IsInvalidArgument(this->Delete({"a"}, id).status)) << "another kind of call";
  EXPECT_EQ(this->TaskCount(), 2u);
}

TYPED_TEST(ServiceBatches, ARepeatedDeleteDeletesNothing) {
  const std::string id = fmt::format("request_id: '{}' ", kId);
  ASSERT_TRUE(this->Create(this->Named("a") + this->Named("b")).ok());
  const auto first = this->Delete({"a"}, id);
  ASSERT_TRUE(first.ok()) << Message(first.status);
  EXPECT_TRUE(first->response().template Is<google::protobuf::Empty>());
  const auto again = this->Delete({"b"}, id);
  EXPECT_EQ(again->DebugString(), first->DebugString());
  EXPECT_EQ(this->TaskCount(), 1u);
}

TYPED_TEST(ServiceBatches, ADeleteReportsMissingTasks) {
  using Metadata = typename TypeParam::BatchDeleteTasksMetadata;
  ASSERT_TRUE(this->Create(this->Named("a")).ok());
  const auto some = this->Delete({"none", "a"});
  ASSERT_TRUE(some.ok()) << Message(some.status);
  EXPECT_EQ(this->DeleteMetadata(some.response).state(), Metadata::PARTIALLY_SUCCEEDED);
  EXPECT_EQ(this->DeleteMetadata(some.response).failed_requests().at(0).code(), 5);
  const auto none = this->Delete({"none", "neither"});
  ASSERT_TRUE(none.ok()) << Message(none.status);
  EXPECT_EQ(none->error().code(), 10) << "ABORTED";
  EXPECT_EQ(this->DeleteMetadata(none.response).state(), Metadata::PARTIALLY_SUCCEEDED);
}

TYPED_TEST(ServiceBatches, AnInvalidNameInADeleteFailsAlone) {
  ASSERT_TRUE(this->Create(this->Named("a")).ok());
  const auto some = this->Delete({"not valid", "a"}, fmt::format("names: '{}x/tasks/a'", kQueue));
  ASSERT_TRUE(some.ok()) << Message(some.status);
  const auto failed = this->DeleteMetadata(some.response).failed_requests();
  ASSERT_EQ(failed.size(), 2u);
  EXPECT_EQ(failed.at(0).code(), 3);
  EXPECT_EQ(failed.at(1).code(), 3);
  EXPECT_EQ(this->TaskCount(), 0u);
  EXPECT_EQ(this->Delete({"not valid"})->error().code(), 10) << "ABORTED";
}

TYPED_TEST(ServiceBatches, ABatchOfInvalidTasksIsAFailedOperation) {
  const auto done = this->Create("request_id: 'import-1' " + this->Request("", "ftp://h/"));
  ASSERT_TRUE(done.ok()) << Message(done.status);
  EXPECT_EQ(done->name(), fmt::format("{}/operations/import-1", kLocation));
  EXPECT_EQ(done->error().code(), 3);
  EXPECT_EQ(this->CreateMetadata(done.response).state(),
            TypeParam::BatchCreateTasksMetadata::FAILED);
}

TEST(BatchResponses, TheOldestAreEvictedByCountAndBySize) {
  BatchResponses responses;
  const auto operation_of = [](std::size_t id) {
    return core::Operation{.operation_id = std::to_string(id), .created = {{}}};
  };
  const auto add = [&](std::size_t id, std::size_t bytes) {
    Operation encoded;
    encoded.mutable_response()->set_value(std::string(bytes, 'x'));
    responses.Add(operation_of(id), encoded);
  };
  const auto bytes_of = [&](std::size_t id) {
    Operation encoded;
    responses.Complete(operation_of(id), &encoded);
    return encoded.response().value().size();
  };
  for (std::size_t id = 0; id <= kBatchResponsesMax; ++id) add(id, 1);
  EXPECT_EQ(bytes_of(0), 0u);
  EXPECT_EQ(bytes_of(1), 1u);
  add(kBatchResponsesMax, kBatchResponseBytesMax);
  EXPECT_EQ(bytes_of(kBatchResponsesMax), kBatchResponseBytesMax);
  EXPECT_EQ(bytes_of(kBatchResponsesMax - 1), 0u);
  add(kBatchResponsesMax, kBatchResponseBytesMax + 1);
  EXPECT_EQ(bytes_of(kBatchResponsesMax), 0u) << "not the response of an earlier call";
}

TYPED_TEST(ServiceBatches, ACancelledDeleteDeletesNothing) {
  ASSERT_TRUE(this->Create(this->Named("a")).ok());
  typename TypeParam::BatchDeleteTasksRequest request;
  request.set_parent(std::string(kQueue));
  request.add_names(fmt::format("{}/tasks/a", kQueue));
  Operation response;
  RecordedCall call;
  call.is_cancelled = true;
  this->service_.BatchDeleteTasks(request, response, call);
  ASSERT_TRUE(call.end.has_value());
  EXPECT_TRUE(absl::IsCancelled(*call.end));
  EXPECT_EQ(this->TaskCount(), 1u);
}

TYPED_TEST(ServiceBatches, UnsetRetryFieldsAreThoseOfTheQueue) {
  const auto done = this->Create(this->Request("retry_config { max_attempts: 7 }") +
                                 this->Request("retry_config { max_attempts: -2 }"));
  ASSERT_TRUE(done.ok()) << Message(done.status);
  const auto response = this->Created(done.response);
  ASSERT_EQ(response.tasks_size(), 1);
  EXPECT_EQ(response.tasks(0).retry_config().max_attempts(), 7);
  EXPECT_EQ(response.tasks(0).retry_config().max_backoff().seconds(), 3600);
}

TYPED_TEST(ServiceBatches, AnOperationIsReturnedInItsApiVersion) {
  const auto done = this->Create(this->Named("a"));
  const auto got = this->Get(done->name());
  ASSERT_TRUE(got.ok()) << Message(got.status);
  EXPECT_EQ(got->metadata().type_url(), done->metadata().type_url());
  EXPECT_EQ(this->Created(got.response).tasks(0).name(), fmt::format("{}/tasks/a", kQueue));
  EXPECT_TRUE(absl::IsNotFound(this->Get(fmt::format("{}/operations/none", kLocation)).status));
  EXPECT_TRUE(absl::IsInvalidArgument(this->Get("operations/none").status));
}

}  // namespace
}  // namespace sluice::front::testing
