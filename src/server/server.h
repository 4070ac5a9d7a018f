// SPDX-License-Identifier: Apache-2.0
#pragma once

// A running server, either on its own or as a node of a cluster. A node starts as a standby, which
// forwards its calls to the cluster's owner until TakeOver makes it the owner. server.cc lists the
// server's parts, such as its storage, engine and port, in the order in which they start. They stop
// in reverse order.
//
// Threading: use it from one thread.
// Ownership: the objects that the Host points to must outlive the server.
// Failure: if Start fails, everything is stopped and only the data directory remains.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "log/log.h"
#include "server/failure.h"
#include "server/part_list.h"
#include "server/parts.h"
#include "server/settings.h"

namespace sluice::server {

class Server {
 public:
  /// Starts a server. Returns once it is ready or, in a cluster, once it runs as a standby.
  static std::variant<std::unique_ptr<Server>, Failure> Start(const Settings& settings,
                                                              const Host& host);
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Lets a standby be elected, or fetch a copy of the cluster's data if it cannot use its own.
  void BeginMembership();
  /// Completes the start of a standby that was elected.
  std::optional<Failure> TakeOver();
  /// Applies the declarations as a takeover does, so that those which the cluster's previous format
  /// refused take effect. Requires: TakeOver has succeeded.
  void ReapplyDeclarations();

  /// Reloads the certificate and key files.
  void ReloadTls();
  /// Applies the resources that `settings` declares. A standby applies them later, when it takes
  /// over. Changes to server options are logged and ignored, since they need a restart.
  void Reload(const Settings& settings);
  /// Applies the shard list of `settings`, which says which shard has which resource, and ignores
  /// all other settings.
  void ReloadShardList(const StatusOr<Settings>& settings);
  /// Reports in the log and the metrics that a reload could not load the settings.
  void RefuseReload(const Status& error);

  /// Stops the server. It accepts no new calls, and gives the calls and attempts in flight
  /// `shutdown_grace` to finish. Attempts that started during that time get up to one more second.
  /// Then everything is made durable, and a server outside a cluster writes a final backup if
  /// backup.to is a bucket. Returns a failure if work is left on a disposable disk because that
  /// backup has failed.
  ///
  /// The owner of a cluster waits for its attempts first, and forwards its last calls to the next
  /// owner.
  ///
  /// Stop may be called again, but no other method may be called after it.
  std::optional<Failure> Stop() {
    parts_.Stop();
    return context_.stop_failure;
  }

  [[nodiscard]] const std::vector<std::string>& addresses() const {
    return context_.port->addresses();
  }
  [[nodiscard]] std::uint16_t port() const { return context_.port->port(); }
  [[nodiscard]] const log::RecoveryReport& recovery() const { return context_.recovery; }
  [[nodiscard]] const std::string& queue_summary() const { return context_.queue_summary; }

 private:
  Server(const Settings& settings, const Host& host) : context_(settings, host) {}

  Context context_;
  PartList<Context> parts_{&context_};
};

}  // namespace sluice::server
