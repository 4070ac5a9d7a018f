// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides when the clients of a topic's first partition must be replaced to reach its leader.
//
// librdkafka refreshes its metadata over the connection that it used last, which is that to the
// leader. A leader that is partitioned from the other brokers keeps naming itself, so its clients
// never learn of the election. While they are stalled, this class asks every replica over a new
// connection.
//
// Threading: one thread. Surveys run on threads of their own; the destructor waits for them, for up
// to 3 s.
// Failure: brokers that do not respond are left out.

#include <future>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kafka/client.h"
#include "kafka/leadership.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::kafka {

class LeaderWatch {
 public:
  /// `options.warnings` must not be shared with a client.
  explicit LeaderWatch(ClientOptions options);

  /// Surveys the replicas in `known`, which may be stale. Blocks until most have responded, or
  /// for about 10 s. Returns the brokers through which the first clients should connect, as
  /// HOST:PORT,...
  [[nodiscard]] std::string Start(const Leadership& known);

  /// To be called several times a second. Does not block. Returns brokers if the clients should be
  /// replaced by new ones that connect through these.
  [[nodiscard]] std::optional<std::string> Check(bool is_stalled, env::MonotonicTime now);
  /// The clients could not be replaced, so Check will ask for it again.
  void OnReconnectFailed() { leader_ = kNoBroker; }

 private:
  using Reports = std::vector<Leadership>;

  [[nodiscard]] std::vector<std::string> SurveyAddresses() const;
  void Learn(std::span<const Leadership> reports);
  std::optional<std::string> Decide(const Reports& reports, env::MonotonicTime now);
  void Warn(const std::string& cause, env::MonotonicTime now) const;

  const ClientOptions options_;
  std::map<BrokerId, std::string> replicas_;  // their addresses; empty: ask the user's brokers
  BrokerId leader_ = kNoBroker;               // when the clients were made
  env::MonotonicTime next_survey_at_;
  env::MonotonicTime keep_clients_until_;  // unless the leader changes
  std::future<Reports> survey_;
};

}  // namespace sluice::kafka
