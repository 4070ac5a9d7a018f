// SPDX-License-Identifier: Apache-2.0
#pragma once

// Receives from a LocalService, with the rules of the subscriber of lib/gcp: it extends leases, and
// a redelivery of a message that it still holds is not handed out again.
//
// Threading: any thread. Ownership: `LocalContext` outlives it.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "local/callback_thread.h"
#include "local/local_service.h"
#include "sluice/consumer/broker.h"
#include "sluice/consumer/local_broker.h"

namespace sluice::consumer {

class LocalReceiver;

/// What the receivers of a broker share.
struct LocalContext {
  explicit LocalContext(Time now) : service(now) {}

  std::mutex mutex;  // guards all except `callbacks`
  LocalService service;
  std::map<SubscriptionName, std::vector<LocalDelivery>> deliveries;
  std::set<LocalReceiver*> receivers;
  CallbackThread callbacks;
};

class LocalReceiver final : public Receiver, private Puller {
 public:
  LocalReceiver(LocalContext& context, ReceiverOptions options);
  LocalReceiver(const LocalReceiver&) = delete;
  LocalReceiver& operator=(const LocalReceiver&) = delete;
  ~LocalReceiver() override;

  std::vector<Delivery> Take(std::size_t count_max) override;
  [[nodiscard]] Status status() const override;
  [[nodiscard]] std::optional<SubscriptionProperties> properties() const override;
  void Acknowledge(std::uint64_t lease, Settled settled) override;
  void Return(std::uint64_t lease, Duration delay, Settled settled) override;
  void Stop() override;
  std::size_t Close(Duration limit) override;
  void SetFlow(const FlowLimit& flow) override;
  [[nodiscard]] bool Holds(std::uint64_t lease) override;
  [[nodiscard]] bool SuspendKey(std::uint64_t lease, LaterMessages later) override;
  [[nodiscard]] bool Drain() override;
  [[nodiscard]] bool is_drained() const override;

  /// Calls on_change. Requires the lock of the context, as all below.
  void Notify();
  /// Calls on_expiry if leases have expired since the last call.
  void FindExpired();

 private:
  struct Lease {
    core::AckId id;
    std::size_t bytes = 0;
    Time ends_at;
    std::string key = {};
    bool is_expired = false;                           // and counted in expired_
    std::vector<core::AckId> behind = {};              // after SuspendKey
    std::optional<std::size_t> record = std::nullopt;  // in LocalContext::deliveries, once taken
    Settled settled = nullptr;                         // of an acknowledgement in unsent_
  };
  using Leases = std::map<std::uint64_t, Lease>;
  struct Listener;

  void OnMessages(const core::PulledMessages& pulled) override;
  void OnEnd(const Status& status) override;
  void StartPull();
  void Add(core::AckId id, const core::DeliveredMessage& message);
  void SendAcknowledgements();
  void SendReturn(Leases::iterator lease, Duration delay, Settled settled);
  /// Takes back what follows a returned message of this key, since it must be delivered again
  /// behind it.
  void ReturnArrived(const std::string& key);
  [[nodiscard]] Leases::iterator FindHeld(std::uint64_t lease);
  /// Removes the lease, and reports what the service made of its settlement.
  void Finish(Leases::iterator lease, const StatusOr<core::AckReport>& report,
              LocalDelivery::State state, Settled settled);
  void Forget(Leases::iterator lease);
  void Post(Settled settled, Status status);
  void CancelPull();
  void StopReceiving();
  /// Receives more if there is room now.
  void Continue();

  LocalContext& context_;
  const ReceiverOptions options_;
  const std::shared_ptr<Listener> listener_;
  SubscriptionName name_;
  Status status_;
  bool is_stopped_ = false;
  std::optional<FlowLimit> flow_ = options_.flow;
  std::optional<core::ReceiverId> pull_;
  Leases leases_;
  std::map<core::MessageSequence, std::uint64_t> by_sequence_;
  /// Acknowledged, but refused by the service until earlier messages of the ordering key are.
  std::set<std::uint64_t> unsent_;
  std::deque<Delivery> arrived_;  // not taken yet
  std::int64_t bytes_ = 0;        // of the messages in leases_
  std::int64_t expired_ = 0;      // of these
  std::uint64_t next_lease_ = 1;
};

}  // namespace sluice::consumer
