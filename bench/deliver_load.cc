// SPDX-License-Identifier: Apache-2.0

// Load generator for StreamingPull: some threads publish batches, with one outstanding call each;
// others read a stream each and acknowledge its messages. Ends when all messages are acknowledged.
//
//   sluice_bench_deliver_load --target HOST:PORT [--messages N] [--batch N] [--body N]
//       [--publishers N] [--streams N] [--rate N] [--topic NAME] [--subscription NAME]
//       [--skip-one-in N] [--keys N] [--one-connection BOOL]
//
// The topic and an empty subscription must exist. `rate` is the number of messages published per
// second; the default is the maximum. Prints the line of latency_report.h, with the time from
// publish_time to the arrival of each message. With `keys`, the messages take turns among that many
// ordering keys.

#include <absl/synchronization/mutex.h>
#include <google/pubsub/v1/pubsub.grpc.pb.h>
#include <grpcpp/grpcpp.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "bench/latency_report.h"

namespace {

namespace pubsub = google::pubsub::v1;
using SteadyClock = sluice::bench::LatencyReport::Clock;

struct Settings {
  std::string target;
  std::string topic = "projects/p/topics/bench";
  std::string subscription = "projects/p/subscriptions/bench";
  std::int64_t messages = 500'000;
  int batch = 100;
  std::size_t body_bytes = 1024;
  int publishers = 8;
  int streams = 4;
  bool has_one_connection = false;  // for all streams, as behind a proxy
  std::int64_t rate = 0;
  std::int64_t skip_one_in = 0;  // one in so many messages is not acknowledged
  std::int64_t keys = 0;
};

std::shared_ptr<grpc::Channel> Connect(const std::string& target) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);  // separate connections
  arguments.SetMaxReceiveMessageSize(-1);
  return grpc::CreateCustomChannel(target, grpc::InsecureChannelCredentials(), arguments);
}

class Load {
 public:
  explicit Load(const Settings& settings)
      : settings_(settings), report_(static_cast<std::uint64_t>(settings.messages)) {}

  int Run() {
    const auto begin = SteadyClock::now();
    std::vector<std::thread> threads;
    std::shared_ptr<grpc::Channel> channel;
    for (int i = 0; i < settings_.streams; ++i) {
      if (i == 0 || !settings_.has_one_connection) channel = Connect(settings_.target);
      threads.emplace_back([this, channel] { Receive(channel); });
    }
    for (int i = 0; i < settings_.publishers; ++i) {
      threads.emplace_back([this, begin] { Publish(begin); });
    }
    for (std::thread& thread : threads) thread.join();
    return report_.Print("deliver", begin);
  }

 private:
  void Publish(SteadyClock::time_point begin) {
    const auto stub = pubsub::Publisher::NewStub(Connect(settings_.target));
    pubsub::PublishRequest request;
    request.set_topic(settings_.topic);
    for (int i = 0; i < settings_.batch; ++i) {
      request.add_messages()->set_data(std::string(settings_.body_bytes, 'x'));
    }
    while (true) {
      const std::int64_t at = published_.fetch_add(settings_.batch);
      if (at >= settings_.messages) return;
      for (int i = 0; settings_.keys > 0 && i < settings_.batch; ++i) {
        request.mutable_messages(i)->set_ordering_key(std::to_string((at + i) % settings_.keys));
      }
      if (settings_.rate > 0) {
        std::this_thread::sleep_until(begin +
                                      std::chrono::microseconds(at * 1'000'000 / settings_.rate));
      }
      grpc::ClientContext context;
      pubsub::PublishResponse response;
      const grpc::Status status = stub->Publish(&context, request, &response);
      if (!status.ok()) return Fail(status.error_message());
    }
  }

  void Receive(const std::shared_ptr<grpc::Channel>& channel) {
    const auto stub = pubsub::Subscriber::NewStub(channel);
    grpc::ClientContext context;
    const auto stream = stub->StreamingPull(&context);
    pubsub::StreamingPullRequest request;
    request.set_subscription(settings_.subscription);
    request.set_stream_ack_deadline_seconds(settings_.skip_one_in > 0 ? 600 : 60);
    stream->Write(request);
    {
      const std::lock_guard lock(mutex_);
      contexts_.push_back(&context);
    }
    pubsub::StreamingPullResponse response;
    std::int64_t received = 0;
    while (stream->Read(&response)) {
      if (response.received_messages().empty()) continue;
      request.Clear();
      for (auto& message : *response.mutable_received_messages()) {
        if (settings_.skip_one_in > 0 && ++received % settings_.skip_one_in == 0) continue;
        request.add_ack_ids(std::move(*message.mutable_ack_id()));
      }
      stream->Write(request);
      if (Count(response)) break;
    }
    {
      const std::lock_guard lock(mutex_);
      std::erase(contexts_, &context);
    }
    stream->WritesDone();
    while (stream->Read(&response)) continue;  // drain the stream
    stream->Finish();
  }

  // Returns true for the last message of all streams.
  bool Count(const pubsub::StreamingPullResponse& response) {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    const auto steady = SteadyClock::now();
    const std::lock_guard lock(mutex_);
    for (const auto& message : response.received_messages()) {
      const auto& time = message.message().publish_time();
      const auto published =
          std::chrono::seconds(time.seconds()) + std::chrono::nanoseconds(time.nanos());
      report_.Add(steady - std::chrono::duration_cast<SteadyClock::duration>(now - published));
    }
    if (static_cast<std::int64_t>(report_.calls()) < settings_.messages) return false;
    for (grpc::ClientContext* context : contexts_) context->TryCancel();
    return true;
  }

  void Fail(const std::string& error) {
    const std::lock_guard lock(mutex_);
    report_.AddError(error);
    for (grpc::ClientContext* context : contexts_) context->TryCancel();
  }

  const Settings settings_;
  std::atomic<std::int64_t> published_ = 0;
  std::mutex mutex_;  // guards the two below
  sluice::bench::LatencyReport report_;
  std::vector<grpc::ClientContext*> contexts_;
};

}  // namespace

int main(int argc, char** argv) {
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);  // as in `sluice`
  Settings s;
  CLI::App app{"Messages from publish to acknowledgement over StreamingPull."};
  app.add_option("--target", s.target)->required();
  app.add_option("--topic", s.topic);
  app.add_option("--subscription", s.subscription);
  app.add_option("--messages", s.messages);
  app.add_option("--batch", s.batch);
  app.add_option("--body", s.body_bytes);
  app.add_option("--publishers", s.publishers);
  app.add_option("--streams", s.streams);
  app.add_option("--rate", s.rate);
  app.add_option("--skip-one-in", s.skip_one_in);
  app.add_option("--one-connection", s.has_one_connection);
  app.add_option("--keys", s.keys);
  CLI11_PARSE(app, argc, argv);
  return Load(s).Run();
}
