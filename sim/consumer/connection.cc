// SPDX-License-Identifier: Apache-2.0
#include "sim/consumer/connection.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace sluice::sim::consumers {
namespace {

constexpr Duration kReconnectAfter = absl::Milliseconds(500);

gcp::SubscriberSettings SettingsOf(consumer::ReceiverOptions options, Sabotage sabotage) {
  if (sabotage == Sabotage::kHoard) options.flow = {.messages = options.messages_max};
  if (sabotage == Sabotage::kIgnoreExpiry) options.on_expiry = nullptr;
  return {.subscription = std::move(options.subscription),
          .lease = options.lease,
          .held_max = options.held_max,
          .messages_max = options.messages_max,
          .bytes_max = options.bytes_max,
          .on_change = std::move(options.on_change),
          .flow = options.flow,
          .on_expiry = std::move(options.on_expiry)};
}

}  // namespace

class Connection::Handle final : public consumer::Receiver {
 public:
  explicit Handle(Connection* connection) : connection_(*connection) {}

  std::vector<gcp::Delivery> Take(std::size_t count_max) override {
    return connection_.state_.inbox().Take(count_max);
  }
  [[nodiscard]] Status status() const override { return absl::OkStatus(); }
  [[nodiscard]] std::optional<gcp::SubscriptionProperties> properties() const override {
    return connection_.state_.properties();
  }
  void Acknowledge(std::uint64_t lease, Settled settled) override {
    if (Change().leases().Acknowledge(lease, settled) || !settled) return;
    settled(FailedPrecondition("the message is not held"));
  }
  void Return(std::uint64_t lease, Duration delay, Settled settled) override {
    Status status = Change().leases().Return(lease, delay, settled, connection_.host_.Now());
    if (!status.ok() && settled) settled(std::move(status));
  }
  void Stop() override { Change().Stop(connection_.host_.Now()); }
  std::size_t Close(Duration limit) override {
    Stop();
    if (!connection_.close_by_) connection_.close_by_ = connection_.world_.now() + limit;
    return 0;
  }
  void SetFlow(const gcp::FlowLimit& flow) override {
    if (connection_.world_.sabotage != Sabotage::kHoard) Change().SetFlow(flow);
  }
  [[nodiscard]] bool Holds(std::uint64_t lease) override {
    return connection_.state_.leases().Holds(lease, connection_.host_.Now());
  }
  [[nodiscard]] bool SuspendKey(std::uint64_t lease, gcp::LaterMessages later) override {
    if (connection_.world_.sabotage == Sabotage::kIgnoreKey) return false;
    Change().leases().SuspendKey(lease, later);
    return true;
  }
  [[nodiscard]] bool Park(std::uint64_t lease) override {
    return Change().leases().Park(lease, connection_.host_.Now());
  }
  void Unpark(std::uint64_t lease) override {
    Change().leases().Unpark(lease, connection_.host_.Now());
  }
  [[nodiscard]] bool Drain() override {
    Change().Drain();
    return true;
  }
  [[nodiscard]] bool is_drained() const override { return connection_.state_.is_drained(); }

 private:
  gcp::SubscriberState& Change() {
    connection_.Wake(connection_.world_.now());
    return connection_.state_;
  }

  Connection& connection_;
};

Connection::Connection(ClientHost* host, Service* service, consumer::ReceiverOptions options)
    : host_(*host),
      world_(host->world()),
      service_(*service),
      settings_(SettingsOf(std::move(options), world_.sabotage)),
      state_(&settings_, host) {
  Wake(world_.now());
}

std::unique_ptr<consumer::Receiver> Connection::MakeReceiver() {
  return std::make_unique<Handle>(this);
}

void Connection::Wake(Time when) {
  when = std::max(when, world_.now());
  if (when >= wake_at_ || is_closed_) return;
  wake_at_ = when;
  host_.Run(when, [this, when] {
    if (wake_at_ != when) return;
    wake_at_ = absl::InfiniteFuture();
    Work();
  });
}

void Connection::Work() {
  if (is_closed_) return;
  ContinueClose();
  for (gcp::LeaseTable::Call& call : state_.Advance(host_.Now())) Send(std::move(call));
  const Status verified = state_.leases().Verify();
  SLUICE_CHECK(verified.ok(), Message(verified));
  if (state_.is_stream_closing()) HalfClose();
  if (const std::optional<std::int64_t> limit = state_.NextStreamLimit()) {
    world_.now() >= open_at_ ? Open(*limit) : Wake(open_at_);
  }
  if (stream_ != nullptr && !stream_->responses.empty()) {
    host_.Run(stream_->responses.front().first, [this] { Read(); });  // there may be room again
  }
  const gcp::SubscriberState::Events events = state_.TakeEvents();
  if (const auto next = state_.next_time(); next != env::MonotonicTime::max()) {
    Wake(World::TimeOf(next));
  }
  if (close_by_) return Wake(*close_by_);
  if (events.has_expiry && settings_.on_expiry) settings_.on_expiry();
  if (events.has_changed) settings_.on_change();
}

void Connection::ContinueClose() {
  if (!close_by_) return;
  const bool is_late = world_.now() >= *close_by_;
  if (!state_.has_stream() && !std::exchange(has_returned_all_, true)) state_.leases().ReturnAll();
  if (!is_late && !(has_returned_all_ && state_.leases().is_empty())) return;
  Break();
  is_closed_ = true;
  gcp::LeaseTable::PendingCallbacks callbacks;
  state_.leases().FailPending(Unavailable("closed"), &callbacks);
  for (auto& [settled, status] : callbacks) settled(std::move(status));
}

// --- The stream ---

void Connection::Open(std::int64_t limit) {
  state_.OnStreamOpen(limit, host_.Now());
  stream_ = std::make_shared<Stream>();
  if (!host_.is_online()) return Break();
  stream_->request_arrival = world_.Arrival();
  world_.At(stream_->request_arrival, [this, limit, stream = stream_] {
    if (stream->is_broken) return;
    stream->id = service_.OpenStream(
        host_.id(), {.lease = settings_.lease, .outstanding_max = limit},
        [this, stream](pubsub::StreamingPullResponse sent) { Respond(*stream, std::move(sent)); });
  });
}

void Connection::HalfClose() {
  if (std::exchange(stream_->is_half_closed, true)) return;
  world_.At(std::max(world_.Arrival(), stream_->request_arrival), [this, stream = stream_] {
    if (stream->is_broken) return;
    world_.Trace("service: p{} closes its stream", host_.id());
    service_.CloseStream(std::exchange(stream->id, 0));
    Respond(*stream, std::nullopt);
  });
}

void Connection::Break() {
  if (stream_ == nullptr || std::exchange(stream_->is_broken, true)) return;
  if (stream_->id != 0) service_.CloseStream(std::exchange(stream_->id, 0));
  stream_->responses.clear();
  open_at_ = world_.now() + kReconnectAfter;
  Respond(*stream_, std::nullopt);
}

void Connection::Respond(Stream& stream, std::optional<pubsub::StreamingPullResponse> response) {
  stream.responses.emplace_back(world_.Arrival(), std::move(response));
  host_.Run(stream.responses.back().first, [this] { Read(); });
}

void Connection::Read() {
  if (is_closed_ || stream_ == nullptr || stream_->responses.empty()) return;
  if (stream_->responses.front().first > world_.now()) return;
  if (!state_.HasRoom() && !stream_->is_half_closed) return;
  auto response = std::move(stream_->responses.front().second);
  stream_->responses.pop_front();
  if (response) {
    state_.OnStreamResponse(&*response, host_.Now());
  } else {
    stream_ = nullptr;
    state_.OnStreamEnd();
  }
  Work();
}

// --- Calls ---

void Connection::Send(gcp::LeaseTable::Call call) {
  const bool is_sent = host_.is_online();
  world_.At(world_.Arrival(), [this, is_sent, call = std::move(call)]() mutable {
    Status status = is_sent ? service_.Settle(call) : absl::OkStatus();
    if (!is_sent || !host_.is_online()) status = Unavailable("no connection");
    host_.Run(world_.Arrival(), [this, call = std::move(call), status = std::move(status)] {
      if (is_closed_) return;
      gcp::LeaseTable::PendingCallbacks callbacks;
      state_.leases().OnResponse(call, status, host_.Now(), &callbacks);
      for (auto& [settled, outcome] : callbacks) settled(std::move(outcome));
      Work();
    });
  });
}

}  // namespace sluice::sim::consumers
