// SPDX-License-Identifier: Apache-2.0
#pragma once

// A running server: a single one, or a node of a cluster, which forwards its calls until TakeOver.
// server.cc lists its parts in the order in which they start; they stop in reverse.
//
// Threading: one thread.
// Ownership: what the host points to outlives it.
// Failure: if Start fails, everything is stopped and only the data directory remains.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "config/queue_apply.h"
#include "log/log.h"
#include "server/failure.h"
#include "server/part_list.h"
#include "server/parts.h"
#include "server/settings.h"

namespace sluice::server {

class Server {
 public:
  /// Returns when the server is ready, or is a standby.
  static std::variant<std::unique_ptr<Server>, Failure> Start(const Settings& settings,
                                                              const Host& host);
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Lets a standby be elected, or fetch a copy of the data.
  void BeginMembership();
  /// Completes the start of a standby that was elected.
  std::optional<Failure> TakeOver();

  /// Reloads the certificate and key files.
  void ReloadTls();
  /// Applies the declared resources; a standby does so when it takes over. Changed server options
  /// are logged and ignored.
  void Reload(const Settings& settings);
  /// Applies only the shard list.
  void ReloadShardList(const StatusOr<Settings>& settings);
  /// Reports settings that could not be loaded.
  void RefuseReload(const Status& error);

  /// Accepts no new calls, gives calls and attempts in flight `shutdown_grace` to finish and the
  /// last attempts up to one more second, then makes everything durable. A single server then
  /// writes a last backup to its bucket. An owner waits for its attempts first, and passes its last
  /// calls to its successor. Idempotent; no other method may follow.
  void Stop() { parts_.Stop(); }

  [[nodiscard]] const std::vector<std::string>& addresses() const {
    return context_.port->addresses();
  }
  [[nodiscard]] std::uint16_t port() const { return context_.port->port(); }
  [[nodiscard]] const log::RecoveryReport& recovery() const { return context_.recovery; }
  [[nodiscard]] const config::ApplyReport& applied() const { return context_.applied; }

 private:
  Server(const Settings& settings, const Host& host) : context_(settings, host) {}

  Context context_;
  PartList<Context> parts_{&context_};
};

}  // namespace sluice::server
