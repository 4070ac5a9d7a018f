// SPDX-License-Identifier: Apache-2.0
#include "pull_stream.h"

#include <algorithm>
#include <utility>

#include "lease_table.h"
#include "net/grpc_message.h"
#include "sluice/gcp/method.h"
#include "sluice/gcp/transient.h"
#include "wire.h"

namespace sluice::gcp {
namespace {

namespace pubsub = google::pubsub::v1;

constexpr Method kStreamingPull{"/google.pubsub.v1.Subscriber/StreamingPull", "subscription"};
// How long to wait for the service to end a stream after our half-close. Unless the subscriber is
// stopping, the time starts again whenever bytes arrive.
constexpr Duration kHalfCloseLimit = absl::Seconds(2);

}  // namespace

class PullStream::Handler final : public net::GrpcResponseHandler {
 public:
  explicit Handler(PullStream* stream) : stream_(stream) {}
  void OnMessage(std::string_view message) override { stream_->OnMessage(message); }
  void OnEnd(const net::GrpcStatus& status) override { stream_->OnEnd(ToStatus(status)); }

 private:
  PullStream* const stream_;
};

PullStream::PullStream(ChannelPool* pool, const SubscriberSettings* settings, Owner* owner)
    : pool_(pool),
      settings_(settings),
      owner_(owner),
      schedule_(clock_.Now(), settings->heartbeat) {}

PullStream::When PullStream::Run(std::optional<std::int64_t> messages_max) {
  const When now = clock_.Now();
  if (call_ == nullptr) {
    if (is_stopping_ || !messages_max) return When::max();
    if (now < schedule_.open_at()) return schedule_.open_at();
    Open(*messages_max);
  }
  if (is_half_closed_) return CancelIfDue(now);
  if (now >= schedule_.heartbeat_at()) {
    call_->Send(net::ToGrpcPayload(pubsub::StreamingPullRequest()));
    schedule_.OnRequest(now);
  }
  return schedule_.heartbeat_at();
}

PullStream::When PullStream::CancelIfDue(When now) {
  const When silent_since = std::max(half_closed_at_, call_->last_data_at());
  const When due = std::min(env::After(silent_since, kHalfCloseLimit), cancel_by_);
  if (now < due) return due;
  Cancel();
  return When::max();
}

void PullStream::Open(std::int64_t messages_max) {
  // Under the same id, a service may carry over the outstanding messages and the ordering keys of
  // the earlier stream. The first would undo a new limit. The second would deliver more messages of
  // a suspended key, or the successors of a message that was lost with its connection.
  if (client_id_.empty() || settings_->flow) {
    client_id_ = fmt::format("{:016x}{:016x}", random_.Bits(), random_.Bits());
  }
  pubsub::StreamingPullRequest first;
  first.set_subscription(settings_->subscription);
  first.set_client_id(client_id_);
  first.set_stream_ack_deadline_seconds(ToSeconds(settings_->lease));
  first.set_max_outstanding_messages(messages_max);
  first.set_max_outstanding_bytes(settings_->bytes_max);
  is_paused_ = false;
  is_half_closed_ = false;
  schedule_.OnOpen(clock_.Now());
  call_ = pool_->transport(0).Open(
      {HeaderOf(kStreamingPull, settings_->subscription, pool_->quota_project()),
       absl::InfiniteDuration()},
      std::make_unique<Handler>(this));
  call_->Send(net::ToGrpcPayload(first));
}

void PullStream::Resume() {
  if (call_ != nullptr && std::exchange(is_paused_, false)) call_->Resume();
}

void PullStream::Stop() {
  is_stopping_ = true;
  Close();
  cancel_by_ = std::min(cancel_by_, env::After(clock_.Now(), kHalfCloseLimit));
}

void PullStream::Close() {
  if (call_ == nullptr || std::exchange(is_half_closed_, true)) return;
  half_closed_at_ = clock_.Now();
  // A service might ignore the half-close. By then, whatever it had sent before has lost its lease.
  cancel_by_ = env::After(half_closed_at_, kAckDeadlineMax);
  call_->HalfClose();
  Resume();  // to read its end
}

void PullStream::Cancel() {
  if (call_ != nullptr) call_->Cancel();
}

void PullStream::OnMessage(std::string_view bytes) {
  response_.Clear();
  if (!response_.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return Cancel();  // it is opened again
  }
  schedule_.OnResponse();
  if (owner_->OnResponse(&response_) || is_half_closed_) return;
  is_paused_ = true;
  call_->Pause();
}

void PullStream::OnEnd(const Status& end) {
  const std::shared_ptr<net::GrpcClientCall> ended = std::move(call_);
  call_ = nullptr;
  if (!is_stopping_ && !end.ok() && !IsTransient(end.code())) {
    schedule_.Stop();
    owner_->OnEnd(WithPrefix(settings_->subscription, end));
    return;
  }
  if (!schedule_.OnEnd(clock_.Now(), random_)) {
    outage_.reset();
  } else if (!outage_) {
    outage_.emplace(settings_->warn);
  }
  if (is_half_closed_) {
    schedule_.OpenNow(clock_.Now());
  } else if (outage_ && !is_stopping_) {
    outage_->Add(
        fmt::format("{} cannot be read; retrying: {}", settings_->subscription, Message(end)),
        clock_.Now());
  }
  owner_->OnEnd(absl::OkStatus());
}

}  // namespace sluice::gcp
