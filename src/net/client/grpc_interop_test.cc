// SPDX-License-Identifier: Apache-2.0

// The channel with servers of gRPC C++, and what our server sends to clients of gRPC C++ only.

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <future>
#include <memory>
#include <string>
#include <vector>

#include "net/client/grpc_channel.h"
#include "net/testing/channel_client.h"
#include "net/testing/test_server.h"

namespace sluice::net {
namespace {

using absl::StatusCode;
using testing::ChannelClient;
using testing::Outcome;
using testing::TestCall;
using testing::TestServer;

constexpr char kDetails[] = "\0\1binary\xff";

// Echoes each message; "/test/Fail" fails, "/test/Gzip" compresses its messages.
class EchoReactor final : public grpc::ServerGenericBidiReactor {
 public:
  explicit EchoReactor(grpc::GenericCallbackServerContext* context) {
    if (context->method() == "/test/Fail") {
      Finish({grpc::StatusCode::NOT_FOUND, "no queue \xc3\xbc",
              std::string(kDetails, sizeof kDetails - 1)});
      return;
    }
    if (context->method() == "/test/Gzip") context->set_compression_algorithm(GRPC_COMPRESS_GZIP);
    StartRead(&message_);
  }
  void OnReadDone(bool is_ok) override {
    if (!is_ok) return Finish(grpc::Status::OK);
    StartWrite(&message_);
  }
  void OnWriteDone(bool is_ok) override {
    if (!is_ok) return Finish(grpc::Status::CANCELLED);
    message_.Clear();
    StartRead(&message_);
  }
  void OnDone() override { delete this; }

 private:
  grpc::ByteBuffer message_;
};

class EchoService final : public grpc::CallbackGenericService {
 public:
  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override {
    return new EchoReactor(context);
  }
};

class GrpcServer {
 public:
  explicit GrpcServer(int streams_max = 100) {
    grpc::ServerBuilder builder;
    builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, streams_max);
    builder.SetMaxReceiveMessageSize(-1);
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    builder.RegisterCallbackGenericService(&service_);
    server_ = builder.BuildAndStart();
  }
  ~GrpcServer() { server_->Shutdown(std::chrono::system_clock::now()); }
  [[nodiscard]] int port() const { return port_; }

 private:
  int port_ = 0;
  EchoService service_;
  std::unique_ptr<grpc::Server> server_;
};

TEST(GrpcInterop, MessagesOfAllSizesComeBack) {
  const GrpcServer server;
  ChannelClient client(server.port());
  for (const std::size_t size : {0, 1, 16'384, 1'000'000, 20'000'000}) {
    const std::string request(size, 'x');
    for (const char* path : {"/test/Echo", "/test/Gzip"}) {
      const Outcome outcome = client.Call(path, request);
      ASSERT_EQ(outcome.status.code, StatusCode::kOk) << size << ": " << outcome.status.message;
      EXPECT_TRUE(outcome.response == request) << path << size;
    }
  }
}

TEST(GrpcInterop, AnErrorHasCodeMessageAndDetails) {
  const GrpcServer server;
  const Outcome outcome = ChannelClient(server.port()).Call("/test/Fail", "");
  EXPECT_EQ(outcome.status.code, StatusCode::kNotFound);
  EXPECT_EQ(outcome.status.message, "no queue \xc3\xbc");
  EXPECT_EQ(outcome.status.details, std::string(kDetails, sizeof kDetails - 1));
}

TEST(GrpcInterop, CallsAboveTheServersLimitWait) {
  const GrpcServer server(2);
  GrpcChannelOptions options;
  options.connections_max = 2;
  ChannelClient client(server.port(), options);
  std::vector<std::future<Outcome>> calls;
  for (int i = 0; i < 500; ++i) {
    calls.push_back(client.Start({"/test/Echo", absl::Seconds(30)}, std::to_string(i)));
  }
  for (int i = 0; i < 500; ++i) {
    EXPECT_EQ(calls[static_cast<std::size_t>(i)].get().response, std::to_string(i));
  }
}

// The list of failed acknowledgements can be long.
TEST(GrpcInterop, LargeErrorDetailsLeaveOurServer) {
  TestServer server;
  const std::string details(1'000'000, 'x');
  server.Add("/test/Fail",
             [&](TestCall& call) { call.Fail({StatusCode::kFailedPrecondition, "", details}); });
  server.Start();
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_MAX_METADATA_SIZE, 4 << 20);
  grpc::GenericStub stub(grpc::CreateCustomChannel("127.0.0.1:" + std::to_string(server.port()),
                                                   grpc::InsecureChannelCredentials(), arguments));
  grpc::ClientContext context;
  const grpc::Slice empty;
  const grpc::ByteBuffer request(&empty, 1);
  grpc::ByteBuffer response;
  std::promise<grpc::Status> end;
  stub.UnaryCall(&context, "/test/Fail", {}, &request, &response,
                 [&](grpc::Status status) { end.set_value(std::move(status)); });
  const grpc::Status status = end.get_future().get();
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION) << status.error_message();
  EXPECT_TRUE(status.error_details() == details);
}

}  // namespace
}  // namespace sluice::net
