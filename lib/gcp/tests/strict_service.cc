// SPDX-License-Identifier: Apache-2.0
#include "strict_service.h"

#include <google/pubsub/v1/pubsub.pb.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <utility>

#include "net/event_loop.h"
#include "net/grpc_message.h"

namespace sluice::gcp {
namespace {

namespace pubsub = google::pubsub::v1;
using absl::StatusCode;
using net::testing::TestCall;

constexpr std::uint32_t kStreamsMax = 100;
constexpr std::size_t kServiceAckBytesMax = 524'288;
constexpr std::size_t kAckIdChars = 250;
constexpr int kMessagesPerResponse = 100;

}  // namespace

// A streaming pull. The service notices silence of both sides together.
class StrictService::Stream final : public net::GrpcHandler, private net::Timer {
 public:
  Stream(StrictService* service, net::GrpcCall* call)
      : service_(service), call_(call), loop_(call->context().loop) {
    ++service->streams_;
  }
  ~Stream() override {
    loop_->timers().Clear(this);
    if (service_->stream_ == this) service_->stream_ = nullptr;
  }

  /// Sends what the client has room for.
  void Deliver() {
    while (service_->delivered_ < service_->options_.messages &&
           service_->outstanding_ < outstanding_max_) {
      pubsub::StreamingPullResponse response;
      for (int i = 0;
           i < kMessagesPerResponse && service_->delivered_ < service_->options_.messages &&
           service_->outstanding_ < outstanding_max_;
           ++i) {
        const std::string number = std::to_string(++service_->delivered_);
        ++service_->outstanding_;
        pubsub::ReceivedMessage& message = *response.add_received_messages();
        message.set_ack_id(std::string(kAckIdChars - number.size(), '0') + number);
        message.mutable_message()->set_message_id(number);
      }
      Send(response);
    }
  }

 private:
  void OnMessage(std::string_view bytes) override {
    pubsub::StreamingPullRequest request;
    request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
    if (const net::GrpcStatus status = service_->Check(bytes); status.code != StatusCode::kOk) {
      return End(status);
    }
    Hear();
    if (request.subscription().empty()) return;
    outstanding_max_ = static_cast<int>(request.max_outstanding_messages());
    service_->outstanding_ = 0;
    service_->delivered_before_ = service_->delivered_;
    pubsub::StreamingPullResponse properties;
    properties.mutable_subscription_properties();
    Send(properties);
    if (service_->streams_ <= service_->options_.silent_streams) return;
    service_->stream_ = this;
    Deliver();
  }
  void OnHalfClose() override { End({}); }
  void OnCancel() override { delete this; }

  void OnTimer() override {
    {
      const env::MutexLock lock(service_->mutex_);
      ++service_->seen_.silent_ends;
    }
    End({StatusCode::kUnavailable, "the stream was silent"});
  }

  void Hear() {
    loop_->timers().Set(this, env::After(loop_->now(), service_->options_.silence_max));
  }
  void Send(const pubsub::StreamingPullResponse& response) {
    Hear();
    call_->Send(net::ToGrpcPayload(response));
  }
  void End(const net::GrpcStatus& status) {
    call_->Finish(status);
    delete this;
  }

  StrictService* const service_;
  net::GrpcCall* const call_;
  net::EventLoop* const loop_;
  int outstanding_max_ = 0;
};

class StrictService::PullMethod final : public net::GrpcMethod {
 public:
  explicit PullMethod(StrictService* service) : service_(service) {}
  net::GrpcHandler* Begin(net::GrpcCall* call) override { return new Stream(service_, call); }

 private:
  StrictService* const service_;
};

// Notes from which connection each call comes.
class StrictService::TaskMethod final : public net::GrpcMethod {
 public:
  explicit TaskMethod(StrictService* service) : service_(service) {}
  net::GrpcHandler* Begin(net::GrpcCall* call) override {
    const env::MutexLock lock(service_->mutex_);
    ++service_->seen_.tasks[call->peer().address];
    return new TestCall(call, &work_);
  }

 private:
  StrictService* const service_;
  const TestCall::Function work_ = [this](TestCall& call) { service_->CreateTask(call); };
};

StrictService::StrictService(const Options& options) : options_(options) {
  const std::string subscriber = "/google.pubsub.v1.Subscriber/";
  server_.Add(subscriber + "StreamingPull", std::make_unique<PullMethod>(this));
  server_.Add(subscriber + "Acknowledge", [this](TestCall& call) { Acknowledge(call); });
  server_.Add(subscriber + "ModifyAckDeadline", [this](TestCall& call) { Extend(call); });
  server_.Add("/google.cloud.tasks.v2.CloudTasks/CreateTask", std::make_unique<TaskMethod>(this));
  server_.Start({.threads = 1, .http2 = {.streams_max = kStreamsMax}});
}

std::shared_ptr<ChannelPool> StrictService::MakePool() const {
  return *ChannelPool::Make({.target = address(), .credentials = {}}, 1);
}

StrictService::Seen StrictService::seen() const {
  const env::MutexLock lock(mutex_);
  return seen_;
}

net::GrpcStatus StrictService::Check(std::string_view request) {
  {
    const env::MutexLock lock(mutex_);
    seen_.largest_request_bytes = std::max(seen_.largest_request_bytes, request.size());
  }
  if (request.size() <= kServiceAckBytesMax) return {};
  return Refuse(
      fmt::format("Request payload size exceeds the limit: {} bytes.", kServiceAckBytesMax));
}

net::GrpcStatus StrictService::Refuse(std::string reason) {
  const env::MutexLock lock(mutex_);
  seen_.refusals.push_back(reason);
  return {StatusCode::kInvalidArgument, std::move(reason)};
}

void StrictService::Acknowledge(TestCall& call) {
  net::GrpcStatus status = Check(call.request());
  pubsub::AcknowledgeRequest request;
  request.ParseFromString(call.request());
  int outstanding = outstanding_;
  for (const std::string& id : request.ack_ids()) {
    if (id.size() != kAckIdChars) status = Refuse("an id was changed");
    if (std::atoi(id.c_str()) > delivered_before_) --outstanding;
  }
  if (status.code != StatusCode::kOk) return call.Fail(std::move(status));
  {
    const env::MutexLock lock(mutex_);
    seen_.acknowledged += request.ack_ids_size();
  }
  outstanding_ = outstanding;
  if (stream_ != nullptr) stream_->Deliver();
  call.Reply("");
}

void StrictService::Extend(TestCall& call) {
  net::GrpcStatus status = Check(call.request());
  if (status.code != StatusCode::kOk) return call.Fail(std::move(status));
  pubsub::ModifyAckDeadlineRequest request;
  request.ParseFromString(call.request());
  const env::MutexLock lock(mutex_);
  if (request.ack_deadline_seconds() == 0) seen_.returned += request.ack_ids_size();
  seen_.longest_deadline = std::max(seen_.longest_deadline, request.ack_deadline_seconds());
  call.Reply("");
}

void StrictService::CreateTask(TestCall& call) {
  held_.push_back(&call);
  if (held_.size() < static_cast<std::size_t>(options_.held_tasks)) return;
  for (TestCall* const held : std::exchange(held_, {})) held->Reply("");
}

}  // namespace sluice::gcp
