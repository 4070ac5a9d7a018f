// SPDX-License-Identifier: Apache-2.0
#pragma once

// Creates the parts of the server from its settings, connects them, and stops them in the order
// that loses no data. A node of a cluster has the same parts, but forwards its calls until
// TakeOver.
//
// Threading: one thread.
// Ownership: logger, clock, file system and process outlive it.
// Failure: if Start fails, everything is stopped and only the data directory remains.

#include <future>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "admin/history.h"
#include "admin/http_api.h"
#include "admin/logging.h"
#include "admin/queue_apply.h"
#include "admin/rpc_recorder.h"
#include "cli/access_control.h"
#include "cli/data_directory.h"
#include "cli/exit_code.h"
#include "cli/http_routes.h"
#include "cli/membership.h"
#include "cli/readiness.h"
#include "cli/settings.h"
#include "dispatch/push_sender.h"
#include "dispatch/task_dispatcher.h"
#include "dispatch/tokens/token_issuer.h"
#include "engine/engine.h"
#include "env/posix/file_system.h"
#include "env/thread_pool.h"
#include "env/virtual_clock.h"
#include "front/net/server.h"
#include "front/pubsub/grpc.h"
#include "front/rest/firebase_rest.h"
#include "front/tasks/locations.h"
#include "front/tasks/operations.h"
#include "front/tasks/service.h"
#include "net/grpc_handler.h"
#include "pages/pages.h"

namespace sluice::admin {
class AttemptLog;
class FaultInjector;
}  // namespace sluice::admin
namespace sluice::env {
class MemoryFileSystem;
}  // namespace sluice::env

namespace sluice::cli {

class Server {
 public:
  /// Returns when the server is ready, or a standby. It accepts up to `connections_max`
  /// connections. Failures: kUsage for invalid settings, kDataInUse, kDataDamaged, otherwise
  /// kFailure.
  static std::variant<std::unique_ptr<Server>, Failure> Start(
      const Settings& settings, int connections_max, admin::Logger& log, env::Clock& system_clock,
      env::FileSystem& files, NodeProcess& process);
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;
  ~Server();

  /// Lets a standby be elected.
  void AllowClaims() { membership_->node().AllowClaims(); }
  /// Finishes the start of a standby that was elected. Failures: as Start.
  std::optional<Failure> TakeOver();

  /// Reloads the certificate and key files.
  void ReloadTls();
  /// Applies the declared resources, on a standby when it takes over. Changed server options are
  /// logged and ignored.
  void Reload(const Settings& settings);

  /// Accepts no new calls, gives open calls and attempts `shutdown_grace` to finish and the last
  /// attempts up to one more second, then makes everything durable. An owner waits for its attempts
  /// first, and only briefly for calls. Idempotent.
  void Stop();

  [[nodiscard]] const std::vector<std::string>& addresses() const { return net_->addresses(); }
  [[nodiscard]] std::uint16_t port() const { return net_->port(); }
  [[nodiscard]] const log::RecoveryReport& recovery() const { return recovery_; }
  [[nodiscard]] const admin::ApplyReport& applied() const { return applied_; }
  [[nodiscard]] bool is_access_controlled() const { return access_ != nullptr; }

 private:
  Server(const Settings& settings, int connections_max, admin::Logger& log,
         env::Clock& system_clock, env::FileSystem& files);

  std::optional<Failure> OpenEngine(NodeProcess& process);
  [[nodiscard]] engine::Options EngineOptions() const;
  std::optional<Failure> OpenTokens();
  std::optional<Failure> OpenData(engine::Engine::Dependencies* dependencies);
  std::optional<Failure> ApplyDeclaredQueues(const admin::Config& config);
  void ApplyMessaging(const admin::Config& config);
  void MakeAdminApi();
  void MakeServices(std::size_t request_bytes_max);
  [[nodiscard]] std::unique_ptr<front::RestApi> MakeRest(std::size_t request_bytes_max) const;
  [[nodiscard]] net::GrpcMethods ApiMethods();
  std::optional<Failure> OpenAccess(const Settings& settings);
  std::optional<Failure> OpenFront();
  /// Starts what needs both the engine and the port.
  void BeginWork(std::string issuer_url);
  void DrainAndStopEngine();
  /// Lets the token worker start, once the issuer is known or the server stops.
  void ReleaseTokenWorker();
  admin::MetricsInput CollectStats() const;

  const admin::ServerOptions options_;
  const dispatch::HttpClient::Options delivery_;
  const int connections_max_;
  admin::Logger& log_;
  env::Clock& system_clock_;
  env::FileSystem& files_;
  const Time start_time_;
  log::RecoveryReport recovery_;
  admin::ApplyReport applied_;
  std::optional<admin::Config> unapplied_;  // while this is a standby
  bool is_stopped_ = false;

  // In the order of creation; each may use those above it.
  std::unique_ptr<env::MemoryFileSystem> memory_files_;  // with in_memory
  std::optional<DataDirectory> data_;                    // without
  std::unique_ptr<env::VirtualClock> virtual_clock_;     // with virtual_time
  env::Clock* clock_;                                    // of the engine and the front
  std::unique_ptr<env::ThreadPool> log_executor_;
  std::unique_ptr<env::ThreadPool> log_writer_;
  std::unique_ptr<Readiness> readiness_;
  std::unique_ptr<dispatch::TokenIssuer> issuer_;
  dispatch::KeyRing* keys_ = nullptr;  // of the issuer
  std::promise<void> issuer_known_;
  bool is_issuer_known_ = false;
  std::unique_ptr<dispatch::TaskDispatcher> dispatcher_;
  std::unique_ptr<dispatch::PushSender> push_sender_;
  std::unique_ptr<env::ThreadPool> token_worker_;
  std::unique_ptr<admin::AttemptLog> attempt_log_;
  std::unique_ptr<Membership> membership_;      // with a journal
  std::unique_ptr<engine::Engine> own_engine_;  // without
  engine::Engine* engine_ = nullptr;            // of one of the two
  env::VirtualClock::Registration clock_registration_;
  std::unique_ptr<admin::FaultInjector> faults_;
  admin::RpcRecorder rpc_recorder_;
  std::unique_ptr<env::ThreadPool> worker_;
  std::unique_ptr<env::ThreadPool> schema_worker_;  // a large publish takes seconds
  std::unique_ptr<env::ThreadPool> backup_worker_;
  std::unique_ptr<admin::History> history_;
  std::unique_ptr<admin::HttpApi> api_;
  std::unique_ptr<AccessControl> access_;  // null: everyone may do everything
  std::unique_ptr<front::TasksServiceV2> tasks_;
  std::unique_ptr<front::LocationsService> locations_;
  std::unique_ptr<front::OperationsService> operations_;
  std::unique_ptr<front::TasksServiceV2Beta3> tasks_beta_;
  std::optional<front::AckIdSealer> ack_ids_;
  std::unique_ptr<front::PubsubServices> pubsub_;
  std::unique_ptr<front::FirebaseTasks> firebase_;
  std::unique_ptr<admin::IssuerApi> issuer_api_;
  std::unique_ptr<pages::Pages> pages_;
  std::unique_ptr<HttpRoutes> routes_;
  std::unique_ptr<front::net::Server> net_;
};

}  // namespace sluice::cli
