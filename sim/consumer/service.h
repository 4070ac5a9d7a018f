// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messaging service of the simulation: the server's state machine, as LocalBroker has it, at
// the simulated time and with streams.

#include <google/pubsub/v1/pubsub.pb.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "lease_table.h"
#include "local/local_service.h"
#include "sim/consumer/world.h"
#include "sluice/status.h"

namespace sluice::sim::consumers {

namespace pubsub = google::pubsub::v1;

/// The index of a message in its scenario, which is the first number in its data.
[[nodiscard]] inline std::size_t NumberOf(std::string_view data) {
  return std::stoul(std::string(data.substr(data.find_first_of("0123456789"), 9)));
}
[[nodiscard]] inline std::size_t NumberOf(const pubsub::PubsubMessage& message) {
  return NumberOf(message.data());
}

class Service {
 public:
  using Sink = std::function<void(pubsub::StreamingPullResponse)>;

  explicit Service(World* world);
  ~Service();

  /// Calls a function with the LocalService, at the present time.
  template <typename F>
  auto Ask(const F& function) {
    CatchUp();
    auto result = function(local_);
    Proceed();
    return result;
  }

  /// Creates the topic and the subscription of the scenario, and returns the subscription.
  pubsub::Subscription CreateResources(bool has_dead_letters);
  void Publish(std::size_t number);
  void Publish(std::string data, std::string key);

  /// `sink` gets the responses until CloseStream.
  core::ReceiverId OpenStream(int process, core::StreamRequest request, Sink sink);
  void CloseStream(core::ReceiverId id);
  /// Acknowledges, or changes deadlines. The status has Google's details.
  Status Settle(const gcp::LeaseTable::Call& call);

  // --- For an operator, who acts on a message that has been delivered ---

  enum class Change : std::uint8_t { kRetry, kSetAside, kDelete };
  enum class Changed : std::uint8_t { kWaiting, kLeased, kNothing };
  /// Returns the state in which the change found the message.
  Changed ChangeMessage(std::size_t message, Change change);

  // --- For the checker ---

  /// Whether the last delivery of the message went to this process, and its lease is running.
  [[nodiscard]] bool IsLeasedTo(std::size_t message, int process) const;
  [[nodiscard]] core::SubscriptionStats Stats();
  /// Takes all messages that a subscription has. None if it does not exist.
  [[nodiscard]] std::multiset<std::size_t> PullAll(const std::string& subscription);
  [[nodiscard]] std::uint64_t streams() const { return streams_opened_; }
  /// No more events are scheduled.
  void End() { has_ended_ = true; }

 private:
  class Stream;
  struct Lease {
    int process = 0;
    std::string ack_id;
    Time until;
    core::BatchedMessage message;
  };

  void CatchUp();
  void Proceed();

  World& world_;
  consumer::LocalService local_;
  const SubscriptionName name_;
  std::map<core::ReceiverId, std::unique_ptr<Stream>> streams_;
  std::map<std::string, std::pair<core::AckId, std::size_t>, std::less<>> ack_ids_;  // with message
  std::map<std::size_t, Lease> leases_;  // the last of each message
  Time wake_at_ = absl::InfiniteFuture();
  std::uint64_t streams_opened_ = 0;
  bool has_ended_ = false;
};

}  // namespace sluice::sim::consumers
