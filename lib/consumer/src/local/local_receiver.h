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
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "local/local_context.h"
#include "local/local_service.h"
#include "sluice/consumer/broker.h"
#include "sluice/consumer/local_broker.h"
#include "sluice/env/mutex.h"

namespace sluice::consumer {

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
  [[nodiscard]] bool Park(std::uint64_t lease) override;
  void Unpark(std::uint64_t lease) override;
  [[nodiscard]] bool Drain() override;
  [[nodiscard]] bool is_drained() const override;

  /// Posts on_change.
  void Notify();
  /// Posts on_expiry if leases have expired since the last call. Requires the context's lock.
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
  /// A parked message, once it is returned.
  struct ParkedReturn {
    std::vector<core::AckId> ids = {};  // with those that wait for it
    Time due;
  };
  struct Listener;

  void OnMessages(const core::PulledMessages& pulled) override
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  void OnEnd(const Status& status) override ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  void StartPull() ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  void Add(core::AckId id, const core::DeliveredMessage& message)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  void SendAcknowledgements() ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  void SendReturn(Leases::iterator lease, Duration delay, Settled settled)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  /// Returns the key's messages that were not taken, since they must follow a returned one.
  void ReturnArrived(const std::string& key) ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  [[nodiscard]] Leases::iterator FindHeld(std::uint64_t lease)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  /// Removes the lease, and reports the result of its settlement.
  void Finish(Leases::iterator lease, const StatusOr<core::AckReport>& report,
              LocalDelivery::State state, Settled settled)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  void EndParking(std::uint64_t lease) ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  void Forget(Leases::iterator lease) ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  void Post(Settled settled, Status status);
  void CancelPull() ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  void StopReceiving() ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);
  /// Receives more if there is room now.
  void Continue() ABSL_EXCLUSIVE_LOCKS_REQUIRED(context_.mutex);

  LocalContext& context_;
  const ReceiverOptions options_;
  const std::shared_ptr<Listener> listener_;
  SubscriptionName name_;
  Status status_ ABSL_GUARDED_BY(context_.mutex);
  bool is_stopped_ ABSL_GUARDED_BY(context_.mutex) = false;
  std::optional<FlowLimit> flow_ ABSL_GUARDED_BY(context_.mutex) = options_.flow;
  std::optional<core::ReceiverId> pull_ ABSL_GUARDED_BY(context_.mutex);
  Leases leases_ ABSL_GUARDED_BY(context_.mutex);
  std::map<core::MessageSequence, std::uint64_t> by_sequence_ ABSL_GUARDED_BY(context_.mutex);
  /// Acknowledged, but rejected by the service until earlier messages of the ordering key are.
  std::set<std::uint64_t> unsent_ ABSL_GUARDED_BY(context_.mutex);
  /// Leases that are parked and in leases_, with the bytes that they do not add to bytes_.
  std::map<std::uint64_t, std::size_t> parked_ ABSL_GUARDED_BY(context_.mutex);
  std::map<std::uint64_t, ParkedReturn> parked_returns_ ABSL_GUARDED_BY(context_.mutex);
  std::deque<Delivery> arrived_ ABSL_GUARDED_BY(context_.mutex);  // not taken yet
  std::int64_t bytes_ ABSL_GUARDED_BY(context_.mutex) = 0;        // of the messages in leases_
  std::int64_t expired_ ABSL_GUARDED_BY(context_.mutex) = 0;      // of these
  std::uint64_t next_lease_ ABSL_GUARDED_BY(context_.mutex) = 1;
};

}  // namespace sluice::consumer
