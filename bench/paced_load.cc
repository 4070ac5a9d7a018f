// SPDX-License-Identifier: Apache-2.0

// Creates tasks at a given rate, however slowly the server responds. Each caller has a deadline of
// ten seconds and tries three times, as clients do that overload a server.
//
//   sluice_bench_paced_load PORT --rates R,R,...
//
// Each rate is the number of new callers in one second. For each second until the last caller has
// ended, it prints a line of JSON: the creates that were confirmed in that second, and the longest
// time that one of the callers who began in that second took.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "env/thread_pool.h"
#include "google/cloud/tasks/v2/cloudtasks.pb.h"
#include "net/client/grpc_channel.h"
#include "net/grpc_message.h"
#include "sluice/env/mutex.h"

namespace {

namespace env = sluice::env;
namespace net = sluice::net;
using SteadyClock = std::chrono::steady_clock;

constexpr absl::Duration kDeadline = absl::Seconds(10);
constexpr int kTries = 3;
constexpr absl::Duration kRetryDelay = absl::Milliseconds(100);
constexpr int kStepsPerSecond = 100;
constexpr std::size_t kConnections = 8;

class PacedLoad {
 public:
  PacedLoad(const std::shared_ptr<net::LoopThread>& thread, int port) {
    google::cloud::tasks::v2::CreateTaskRequest request;
    request.set_parent("projects/p/locations/l/queues/bench");
    request.mutable_task()->mutable_http_request()->set_url("http://127.0.0.1:9/");
    request.mutable_task()->mutable_http_request()->set_body(std::string(100, 'x'));
    request_ = net::ToGrpcPayload(request);
    for (std::size_t i = 0; i < kConnections; ++i) {
      channels_.push_back(std::make_unique<net::GrpcChannel>(
          thread, net::GrpcChannelOptions{.target = "127.0.0.1:" + std::to_string(port)}));
    }
  }

  void Run(const std::vector<int>& rates) {
    std::size_t callers = 0;
    SteadyClock::time_point next = begin_;
    for (const int rate : rates) {
      for (int step = 0, begun = 0; step < kStepsPerSecond; ++step) {
        std::this_thread::sleep_until(next);
        for (; begun < rate * (step + 1) / kStepsPerSecond; ++begun)
          Try({channels_[callers++ % kConnections].get(), next, kTries});
        next += std::chrono::milliseconds(1000 / kStepsPerSecond);
      }
    }
    const env::MutexLock lock(mutex_);
    while (ended_callers_ < callers) caller_ended_.Wait(mutex_);
    for (const Second& second : seconds_)
      std::printf("{\"confirmed\": %d, \"wait_max\": %.3f}\n", second.confirmed, second.wait_max);
  }

 private:
  struct Caller {
    net::GrpcChannel* channel;
    SteadyClock::time_point began;
    int tries_left;
  };
  struct Second {
    int confirmed = 0;
    double wait_max = 0;
  };

  void Try(Caller caller) {
    --caller.tries_left;
    caller.channel->Call({"/google.cloud.tasks.v2.CloudTasks/CreateTask", kDeadline}, request_,
                         [this, caller](const net::GrpcStatus& status) {
                           const bool is_ok = status.code == absl::StatusCode::kOk;
                           if (is_ok || caller.tries_left == 0) return End(caller, is_ok);
                           retries_.PostAfter(kRetryDelay, [this, caller] { Try(caller); });
                         });
  }

  void End(const Caller& caller, bool is_confirmed) {
    const auto second_of = [this](SteadyClock::time_point time) {
      return static_cast<std::size_t>((time - begin_) / std::chrono::seconds(1));
    };
    const SteadyClock::time_point now = SteadyClock::now();
    const env::MutexLock lock(mutex_);
    seconds_.resize(std::max(seconds_.size(), second_of(now) + 1));
    if (is_confirmed) ++seconds_[second_of(now)].confirmed;
    double& wait_max = seconds_[second_of(caller.began)].wait_max;
    wait_max = std::max(wait_max, std::chrono::duration<double>(now - caller.began).count());
    ++ended_callers_;
    caller_ended_.NotifyOne();
  }

  const SteadyClock::time_point begin_ = SteadyClock::now();
  net::Payload request_;
  env::Mutex mutex_;
  env::CondVar caller_ended_;
  std::vector<Second> seconds_ ABSL_GUARDED_BY(mutex_);
  std::size_t ended_callers_ ABSL_GUARDED_BY(mutex_) = 0;
  std::vector<std::unique_ptr<net::GrpcChannel>> channels_;
  env::ThreadPool retries_{{.name = "retries"}};
};

}  // namespace

int main(int argc, char** argv) {
  int port = 0;
  std::vector<int> rates;
  CLI::App app("Creates tasks at a given rate, with deadlines and retries.");
  app.add_option("port", port)->required();
  app.add_option("--rates", rates)->required()->delimiter(',');
  CLI11_PARSE(app, argc, argv);

  const auto thread = net::LoopThread::Start();
  if (!thread.ok()) return 1;
  PacedLoad(*thread, port).Run(rates);
  return 0;
}
