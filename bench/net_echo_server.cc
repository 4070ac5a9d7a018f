// SPDX-License-Identifier: Apache-2.0

// What sluice_bench_echo does, on the transport of src/net: the difference between the two is what
// gRPC C++ costs.
//
//   sluice_bench_net_echo [--threads N]
//
// Prints `port N` and serves until its input ends.

#include <CLI/CLI.hpp>
#include <cstdio>
#include <utility>

#include "google/cloud/tasks/v2/cloudtasks.pb.h"
#include "net/acceptor.h"
#include "net/grpc_message.h"
#include "net/grpc_unary_call.h"
#include "net/server.h"
#include "net/testing/loopback.h"

namespace {

namespace net = sluice::net;
namespace tasks = google::cloud::tasks::v2;

class EchoCall final : public net::GrpcUnaryCall {
 public:
  explicit EchoCall(net::GrpcCall* call) : GrpcUnaryCall(call) {}

 private:
  net::GrpcStatus Parse(std::string_view request) override {
    if (request_.ParseFromArray(request.data(), static_cast<int>(request.size()))) return {};
    return {absl::StatusCode::kInvalidArgument, "the request is not a valid CreateTaskRequest"};
  }
  void Work() override {
    response_ = request_.task();
    Done();
  }
  void Respond(net::GrpcCall* call) override {
    call->Send(net::ToGrpcPayload(response_));
    call->Finish({});
  }

  tasks::CreateTaskRequest request_;
  tasks::Task response_;
};

class EchoMethod final : public net::GrpcMethod {
 public:
  net::GrpcHandler* Begin(net::GrpcCall* call) override { return new EchoCall(call); }
};

}  // namespace

int main(int argc, char** argv) {
  net::ServerOptions options;
  CLI::App app("Answers CreateTask at once, without gRPC C++.");
  app.add_option("--threads", options.threads);
  CLI11_PARSE(app, argc, argv);

  net::GrpcMethods methods;
  methods.Add("/google.cloud.tasks.v2.CloudTasks/CreateTask", std::make_unique<EchoMethod>());
  const auto server = net::Server::Start(options, std::move(methods), nullptr);
  const auto accepting = net::EventLoop::Make();
  if (!server.ok() || !accepting.ok()) return 1;
  net::testing::Listening listening = net::testing::ListenOnLoopback();
  net::Acceptor acceptor(accepting->get(), std::move(listening.socket), [&](net::UniqueFd socket) {
    (*server)->Serve({std::make_unique<net::SocketStream>(std::move(socket))});
  });
  if (!acceptor.Start()) return 1;
  std::thread thread([&] { (*accepting)->Run(); });
  std::printf("port %d\n", listening.port);
  std::fflush(stdout);
  while (std::getchar() != EOF) {
  }
  (*accepting)->Stop();
  thread.join();
  return 0;
}
