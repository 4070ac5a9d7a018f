// SPDX-License-Identifier: Apache-2.0
#include "listener/grpc_reflection.h"

#include <google/cloud/tasks/v2/cloudtasks.pb.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/descriptor_database.h>
#include <grpc/reflection/v1/reflection.pb.h>
#include <grpc/reflection/v1alpha/reflection.pb.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/grpc_message.h"
#include "net/testing/raw_client.h"
#include "net/testing/test_server.h"

namespace sluice::listener {
namespace {

using google::protobuf::DescriptorPool;
using google::protobuf::FileDescriptorProto;
using Request = grpc::reflection::v1::ServerReflectionRequest;
using Response = grpc::reflection::v1::ServerReflectionResponse;
using net::testing::Frame;
using net::testing::RawClient;
using net::testing::RawResponse;
using net::testing::TestCall;
using net::testing::TestServer;

constexpr char kTasks[] = "google.cloud.tasks.v2.CloudTasks";
constexpr char kV1[] = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo";
constexpr char kV1Alpha[] = "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo";
constexpr int kNotFound = 5;

// The messages in the body of a response.
std::vector<Response> Responses(std::string_view data) {
  std::vector<Response> responses;
  net::GrpcMessageReader reader(data.size());
  while (reader.Next(&data) == net::GrpcMessageReader::Result::kMessage) {
    EXPECT_TRUE(responses.emplace_back().ParseFromString(std::string(reader.message())));
  }
  return responses;
}

class GrpcReflectionTest : public ::testing::Test {
 protected:
  GrpcReflectionTest() {
    google::cloud::tasks::v2::CreateTaskRequest::descriptor();  // links the file
    server_.Add(std::string("/") + kTasks + "/GetQueue", [](TestCall& call) { call.Reply(""); });
    AddReflection(server_.methods());
    server_.Start();
    client_.emplace(server_.port());
    client_->Begin();
    OpenWindow(0);
  }

  // Allows the server to send more than the 64 KiB that it may at first.
  void OpenWindow(std::int32_t stream) {
    client_->WriteFrame(NGHTTP2_WINDOW_UPDATE, 0, stream, std::string_view("\x10\0\0\0", 4));
  }

  // Sends the requests in one call and returns its answer.
  RawResponse Call(const std::vector<Request>& requests, std::string_view path = kV1) {
    const std::int32_t stream = next_stream_;
    next_stream_ += 2;
    client_->Open(stream, path);
    OpenWindow(stream);
    for (const Request& request : requests) {
      client_->Data(stream, net::ToGrpcPayload(request).view(), false);
    }
    client_->Data(stream, "", true);
    return client_->ReadResponse(stream);
  }

  Response Ask(const Request& request, std::string_view path = kV1) {
    RawResponse answer = Call({request}, path);
    EXPECT_EQ(answer.fields["grpc-status"], "0");
    std::vector<Response> responses = Responses(answer.data);
    EXPECT_EQ(responses.size(), 1u);
    if (responses.empty()) return {};
    EXPECT_EQ(responses[0].original_request().SerializeAsString(), request.SerializeAsString());
    return responses[0];
  }

  static Request ForSymbol(const std::string& name) {
    Request request;
    request.set_file_containing_symbol(name);
    return request;
  }

  TestServer server_;
  std::optional<RawClient> client_;
  std::int32_t next_stream_ = 1;
};

TEST_F(GrpcReflectionTest, BothVersionsListExactlyTheServicesOfTheServer) {
  Request request;
  request.set_list_services("*");
  for (const char* path : {kV1, kV1Alpha}) {
    std::vector<std::string> names;
    const Response response = Ask(request, path);
    for (const auto& service : response.list_services_response().service()) {
      names.push_back(service.name());
    }
    EXPECT_EQ(names,
              (std::vector<std::string>{kTasks, "grpc.reflection.v1.ServerReflection",
                                        "grpc.reflection.v1alpha.ServerReflection", "test"}));
  }
}

TEST_F(GrpcReflectionTest, AServiceIsDescribedWithAllThatItNeeds) {
  const Response response = Ask(ForSymbol(kTasks));
  const auto& files = response.file_descriptor_response().file_descriptor_proto();
  ASSERT_GT(files.size(), 1);
  // The imports follow their file, so that the last can be built first.
  google::protobuf::SimpleDescriptorDatabase database;
  for (const std::string& file : files) {
    FileDescriptorProto proto;
    ASSERT_TRUE(proto.ParseFromString(file));
    EXPECT_TRUE(database.Add(proto)) << "sent twice: " << proto.name();
  }
  const DescriptorPool pool(&database);
  const auto* const service = pool.FindServiceByName(kTasks);
  ASSERT_NE(service, nullptr);
  EXPECT_NE(service->FindMethodByName("CreateTask"), nullptr);

  Request by_name;
  by_name.set_file_by_filename(service->file()->name());
  EXPECT_EQ(Ask(by_name).file_descriptor_response().SerializeAsString(),
            response.file_descriptor_response().SerializeAsString());
}

TEST_F(GrpcReflectionTest, MethodsAndMessagesAreSymbolsToo) {
  for (const char* name : {"CloudTasks.CreateTask", "Task", "Task.View"}) {
    const Response response = Ask(ForSymbol(std::string("google.cloud.tasks.v2.") + name));
    EXPECT_GT(response.file_descriptor_response().file_descriptor_proto_size(), 0) << name;
  }
}

TEST_F(GrpcReflectionTest, ExtensionsAreFoundByTypeAndNumber) {
  constexpr int kHttpRule = 72295728;  // google.api.http
  Request request;
  request.set_all_extension_numbers_of_type("google.protobuf.MethodOptions");
  const Response numbers = Ask(request);
  const auto& found = numbers.all_extension_numbers_response().extension_number();
  EXPECT_NE(std::find(found.begin(), found.end(), kHttpRule), found.end());

  request.mutable_file_containing_extension()->set_containing_type("google.protobuf.MethodOptions");
  request.mutable_file_containing_extension()->set_extension_number(kHttpRule);
  FileDescriptorProto file;
  ASSERT_TRUE(
      file.ParseFromString(Ask(request).file_descriptor_response().file_descriptor_proto(0)));
  EXPECT_EQ(file.name(), "google/api/annotations.proto");
}

TEST_F(GrpcReflectionTest, WhatIsNotThereIsAnErrorWithinTheCall) {
  std::vector<Request> requests(6);
  requests[0].set_file_by_filename("other.proto");
  requests[1].set_file_containing_symbol("other.Symbol");
  requests[2].mutable_file_containing_extension()->set_containing_type("other.Type");
  requests[3].mutable_file_containing_extension()->set_containing_type(
      "google.protobuf.MethodOptions");
  requests[4].set_all_extension_numbers_of_type("other.Type");
  RawResponse answer = Call(requests);
  EXPECT_EQ(answer.fields["grpc-status"], "0");
  const std::vector<Response> responses = Responses(answer.data);
  ASSERT_EQ(responses.size(), 6u);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(responses[i].error_response().error_code(), kNotFound) << i;
  EXPECT_EQ(responses[5].error_response().error_code(), 3);  // it asked for nothing
}

TEST_F(GrpcReflectionTest, RequestsWaitWhileTheClientDoesNotRead) {
  constexpr int kRequests = 50;
  const std::string request(net::ToGrpcPayload(ForSymbol(kTasks)).view());
  client_->Open(1, kV1);
  for (int i = 0; i < kRequests; ++i) client_->Data(1, request, false);
  client_->Data(1, "", true);
  // The first 64 KiB come without our doing. Then the window opens.
  std::string data;
  while (data.size() < 65'535) {
    const std::optional<Frame> frame = client_->ReadUntil(NGHTTP2_DATA);
    ASSERT_TRUE(frame);
    data += frame->payload;
  }
  EXPECT_LT(server_.server().memory_bytes(), 2'000'000u);
  OpenWindow(1);
  RawResponse answer = client_->ReadResponse(1);
  EXPECT_EQ(answer.fields["grpc-status"], "0");
  EXPECT_EQ(Responses(data + answer.data).size(), kRequests);
}

TEST_F(GrpcReflectionTest, TooManyWaitingRequestsEndTheCall) {
  const std::string request(net::ToGrpcPayload(ForSymbol(kTasks)).view());
  std::string many;
  for (int i = 0; i < 1000; ++i) many += request;
  client_->Open(1, kV1);
  client_->Data(1, many, false);
  OpenWindow(1);
  EXPECT_EQ(client_->ReadResponse(1).fields["grpc-status"], "8");
}

TEST_F(GrpcReflectionTest, ALargeRequestIsRefusedUnparsed) {
  EXPECT_EQ(Call({ForSymbol(std::string(17'000, 's'))}).fields["grpc-status"], "3");
}

// The server relies on it.
TEST(GrpcReflection, BothVersionsAreTheSameOnTheWire) {
  namespace v1 = grpc::reflection::v1;
  namespace v1alpha = grpc::reflection::v1alpha;
  const auto* const one = v1::ServerReflectionRequest::descriptor()->file();
  const auto* const other = v1alpha::ServerReflectionRequest::descriptor()->file();
  ASSERT_EQ(one->message_type_count(), other->message_type_count());
  for (int i = 0; i < one->message_type_count(); ++i) {
    const auto* const type = one->message_type(i);
    const auto* const same = other->FindMessageTypeByName(type->name());
    ASSERT_NE(same, nullptr) << type->name();
    ASSERT_EQ(type->field_count(), same->field_count()) << type->name();
    for (int k = 0; k < type->field_count(); ++k) {
      const auto* const field = same->FindFieldByNumber(type->field(k)->number());
      ASSERT_NE(field, nullptr) << type->field(k)->full_name();
      EXPECT_EQ(field->type(), type->field(k)->type()) << field->full_name();
      EXPECT_EQ(field->is_repeated(), type->field(k)->is_repeated()) << field->full_name();
    }
  }
}

}  // namespace
}  // namespace sluice::listener
