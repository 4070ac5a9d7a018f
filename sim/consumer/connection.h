// SPDX-License-Identifier: Apache-2.0
#pragma once

// A receiver of the simulation. It runs the state of the real subscriber, as gcp::Subscriber does,
// over a simulated network: calls overtake each other and the stream, and all are lost in an
// outage.
//
// Close cannot block here. It returns at once, and the connection ends later (`is_closed`).
//
// Ownership: host and service outlive it, and it outlives the events of the run.

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "sim/consumer/host.h"
#include "sim/consumer/service.h"
#include "sluice/consumer/broker.h"
#include "sluice/gcp/subscriber_settings.h"
#include "subscriber_state.h"

namespace sluice::sim::consumers {

class Connection {
 public:
  Connection(ClientHost* host, Service* service, consumer::ReceiverOptions options);

  /// A receiver that refers to this connection.
  [[nodiscard]] std::unique_ptr<consumer::Receiver> MakeReceiver();
  /// The stream ends, and what is in flight is lost.
  void Break();
  [[nodiscard]] bool is_closed() const { return is_closed_; }

 private:
  class Handle;
  struct Stream {
    core::ReceiverId id = 0;  // at the service; zero before and after
    /// What the service has sent, with the time of its arrival. No response: the end.
    std::deque<std::pair<Time, std::optional<pubsub::StreamingPullResponse>>> responses;
    Time request_arrival;  // of the last one
    bool is_half_closed = false;
    bool is_broken = false;
  };

  void Wake(Time when);
  void Work();
  void Open(std::int64_t limit);
  void HalfClose();
  void Respond(Stream& stream, std::optional<pubsub::StreamingPullResponse> response);
  void Read();
  void Send(gcp::LeaseTable::Call call);
  void ContinueClose();

  ClientHost& host_;
  World& world_;
  Service& service_;
  const gcp::SubscriberSettings settings_;
  gcp::SubscriberState state_;
  std::shared_ptr<Stream> stream_;
  Time open_at_ = absl::InfinitePast();
  Time wake_at_ = absl::InfiniteFuture();
  std::optional<Time> close_by_;
  bool has_returned_all_ = false;
  bool is_closed_ = false;
};

}  // namespace sluice::sim::consumers
