// SPDX-License-Identifier: Apache-2.0

// Load generator for gRPC: unary calls with a fixed number outstanding, on a few channels, with one
// thread and one completion queue. It is used for CreateTask, Publish and an echo server; the ratio
// of the results is the cost of durability and semantics.
//
//   sluice_bench_create_load --target HOST:PORT --kind unnamed|named|get|publish
//       [--calls N] [--outstanding N] [--channels N] [--body N] [--content same|json|random]
//       [--queue NAME] [--url URL] [--schedule-in SECONDS] [--prefix P]
//       [--topic NAME] [--messages N]
//
// A publish has `messages` messages of `body` bytes.
//
// Prints the line of latency_report.h. Latency is measured from the call of gRPC.

#include <absl/synchronization/mutex.h>
#include <google/cloud/tasks/v2/cloudtasks.pb.h>
#include <google/pubsub/v1/pubsub.pb.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "bench/bodies.h"
#include "bench/latency_report.h"

namespace {

using SteadyClock = sluice::bench::LatencyReport::Clock;
using google::cloud::tasks::v2::CreateTaskRequest;
using google::cloud::tasks::v2::GetTaskRequest;

struct Settings {
  std::string target;
  std::string kind;
  std::uint64_t calls = 50'000;
  std::uint64_t outstanding = 64;
  int channels = 4;
  std::size_t body_bytes = 1024;
  std::string content = "same";
  std::string queue = "projects/p/locations/l/queues/bench";
  std::string url = "http://127.0.0.1:9/";
  std::int64_t schedule_in_seconds = 3600;
  std::string prefix = "n";
  std::string topic = "projects/p/topics/bench";
  int messages = 1;
};

grpc::ByteBuffer ToBuffer(const google::protobuf::MessageLite& message) {
  const std::string bytes = message.SerializeAsString();
  const grpc::Slice slice(bytes);
  return grpc::ByteBuffer(&slice, 1);
}

class Load {
 public:
  explicit Load(const Settings& settings)
      : settings_(settings),
        bodies_(settings.content, settings.body_bytes),
        report_(settings.calls) {
    for (int i = 0; i < settings.channels; ++i) {
      grpc::ChannelArguments arguments;
      arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);  // separate connections
      stubs_.push_back(std::make_unique<grpc::GenericStub>(grpc::CreateCustomChannel(
          settings.target, grpc::InsecureChannelCredentials(), arguments)));
    }
    publish_.set_topic(settings.topic);
    for (int i = 0; i < settings.messages; ++i) {
      publish_.add_messages()->set_data(bodies_.Next());
    }
    request_.set_parent(settings.queue);
    auto* task = request_.mutable_task();
    task->mutable_http_request()->set_url(settings.url);
    task->mutable_http_request()->set_body(bodies_.Next());
    if (settings.schedule_in_seconds != 0) {
      const auto now = std::chrono::duration_cast<std::chrono::seconds>(
          std::chrono::system_clock::now().time_since_epoch());
      task->mutable_schedule_time()->set_seconds(now.count() + settings.schedule_in_seconds);
    }
  }

  int Run() {
    const auto begin = SteadyClock::now();
    for (std::uint64_t i = 0; i < std::min(settings_.outstanding, settings_.calls); ++i) Start();
    while (report_.calls() < settings_.calls) {
      void* tag = nullptr;
      bool is_ok = false;
      if (!queue_.Next(&tag, &is_ok)) break;
      Finish(static_cast<Call*>(tag));
    }
    queue_.Shutdown();
    return report_.Print(settings_.kind, begin);
  }

 private:
  struct Call {
    grpc::ClientContext context;
    grpc::ByteBuffer response;
    grpc::Status status;
    std::unique_ptr<grpc::ClientAsyncResponseReader<grpc::ByteBuffer>> reader;
    SteadyClock::time_point begin;
  };

  std::string Method() const {
    if (settings_.kind == "get") return "/google.cloud.tasks.v2.CloudTasks/GetTask";
    if (settings_.kind == "publish") return "/google.pubsub.v1.Publisher/Publish";
    return "/google.cloud.tasks.v2.CloudTasks/CreateTask";
  }

  void ChangeBodies() {
    if (settings_.kind == "publish") {
      for (auto& message : *publish_.mutable_messages()) message.set_data(bodies_.Next());
    } else {
      request_.mutable_task()->mutable_http_request()->set_body(bodies_.Next());
    }
  }

  grpc::ByteBuffer NextRequest() {
    if (bodies_.are_different()) ChangeBodies();
    if (settings_.kind == "publish") return ToBuffer(publish_);
    const std::string name =
        settings_.queue + "/tasks/" + settings_.prefix + std::to_string(started_);
    if (settings_.kind == "get") {
      GetTaskRequest get;
      get.set_name(name);
      return ToBuffer(get);
    }
    if (settings_.kind == "named") request_.mutable_task()->set_name(name);
    return ToBuffer(request_);
  }

  void Start() {
    auto* call = new Call;
    call->begin = SteadyClock::now();
    call->reader = stubs_[started_ % stubs_.size()]->PrepareUnaryCall(&call->context, Method(),
                                                                      NextRequest(), &queue_);
    ++started_;
    call->reader->StartCall();
    call->reader->Finish(&call->response, &call->status, call);
  }

  void Finish(Call* call) {
    report_.Add(call->begin);
    if (!call->status.ok()) report_.AddError(call->status.error_message());
    delete call;
    if (started_ < settings_.calls) Start();
  }

  const Settings settings_;
  sluice::bench::Bodies bodies_;
  grpc::CompletionQueue queue_;
  std::vector<std::unique_ptr<grpc::GenericStub>> stubs_;
  CreateTaskRequest request_;
  google::pubsub::v1::PublishRequest publish_;
  std::uint64_t started_ = 0;
  sluice::bench::LatencyReport report_;
};

}  // namespace

int main(int argc, char** argv) {
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);  // as in `sluice`
  Settings s;
  CLI::App app{"Unary gRPC load with a fixed number of calls outstanding."};
  app.add_option("--target", s.target)->required();
  app.add_option("--kind", s.kind)
      ->required()
      ->check(CLI::IsMember({"unnamed", "named", "get", "publish"}));
  app.add_option("--calls", s.calls);
  app.add_option("--outstanding", s.outstanding);
  app.add_option("--channels", s.channels);
  app.add_option("--body", s.body_bytes);
  app.add_option("--content", s.content)->check(CLI::IsMember({"same", "json", "random"}));
  app.add_option("--queue", s.queue);
  app.add_option("--url", s.url);
  app.add_option("--schedule-in", s.schedule_in_seconds);
  app.add_option("--prefix", s.prefix);
  app.add_option("--topic", s.topic);
  app.add_option("--messages", s.messages);
  CLI11_PARSE(app, argc, argv);
  return Load(s).Run();
}
