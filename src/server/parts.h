// SPDX-License-Identifier: Apache-2.0
#pragma once

// The functions that start the parts of a server, and the context through which they find each
// other. server.cc has their order.
//
// Threading: the server's thread.

#include <atomic>
#include <functional>
#include <future>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "admin/cluster_api.h"
#include "admin/faults/injector.h"
#include "admin/http_api.h"
#include "admin/resource_history.h"
#include "base/compatibility.h"
#include "config/queue_apply.h"
#include "dispatch/client_certificate.h"
#include "dispatch/push_sender.h"
#include "dispatch/task_dispatcher.h"
#include "dispatch/tokens/token_issuer.h"
#include "engine/engine.h"
#include "env/thread_pool.h"
#include "env/virtual_clock.h"
#include "front/cluster/router.h"
#include "listener/port_server.h"
#include "net/grpc_handler.h"
#include "server/access_control.h"
#include "server/damage_mark.h"
#include "server/data_directory.h"
#include "server/failure.h"
#include "server/http_routes.h"
#include "server/membership.h"
#include "server/memory_engine.h"
#include "server/part_list.h"
#include "server/readiness.h"
#include "server/settings.h"
#include "server/shard_member.h"
#include "server/signing_file.h"
#include "sluice/env/mutex.h"
#include "telemetry/audit_log.h"
#include "telemetry/history.h"
#include "telemetry/rpc_recorder.h"

namespace sluice::server {

class BackupSchedule;
class Scrubber;

/// What the process provides to a server.
struct Host {
  telemetry::Logger* log = nullptr;
  env::Clock* clock = nullptr;  // real time
  env::FileSystem* files = nullptr;
  NodeProcess* process = nullptr;  // only a node of a cluster needs it
  const char* version = "";
  int connections_max = 0;
  /// Makes the process call Server::Stop and exit. Called on any thread; must not block.
  std::function<void()> request_stop = nullptr;
  /// Ends a start that waits, as for the bucket of a restore.
  std::stop_token stop = {};
};

/// Each pointer is set by the part that owns the object, and is valid until the server has stopped.
struct Context {
  Context(Settings initial, const Host& provided) : settings(std::move(initial)), host(provided) {}

  Settings settings;              // a reload replaces its declarations
  env::Mutex declarations_mutex;  // held by a reload and by a reset, which has another thread
  const config::ServerOptions& options = settings.options;
  const Host host;
  const Time start_time = host.clock->Now();
  Time declarations_read_at = start_time;
  bool is_standby = options.cluster.is_on();
  log::RecoveryReport recovery;
  config::ApplyReport applied;
  std::vector<std::string> declaration_failures;  // of the last start, takeover or reload
  std::atomic<bool> has_config_reload_failed = false;
  std::atomic<bool> has_tls_reload_failed = false;

  DataDirectory* data = nullptr;                                // null with in_memory
  engine::Engine::Dependencies* engine_dependencies = nullptr;  // filled until the engine opens
  std::uint64_t cluster_id = 0;  // by the mark in the data directory; 0 unless this is a node
  Status damage;                 // of data with such a mark, which a copy can replace
  DamageMark damage_mark;
  const store::Store* store =
      nullptr;  // which the engine or the node owns; null with in_memory or damage
  env::ThreadPool* log_preallocator = nullptr;

  env::Clock* clock = host.clock;              // of the engine and the APIs
  env::VirtualClock* virtual_clock = nullptr;  // null without virtual_time
  admin::FaultInjector* faults = nullptr;      // null without enable_fault_injection
  telemetry::RpcRecorder* rpc_recorder = nullptr;

  telemetry::AuditLog* audit_log = nullptr;
  SigningFile* signing_file = nullptr;
  dispatch::KeyRing* keys = nullptr;
  dispatch::TokenIssuer* issuer = nullptr;
  env::ThreadPool* token_worker = nullptr;
  dispatch::ClientCertificate* client_certificate = nullptr;  // null without dispatch.client_cert
  dispatch::TaskDispatcher* dispatcher = nullptr;
  dispatch::PushSender* push_sender = nullptr;

  env::ThreadPool* log_writer = nullptr;
  Readiness* readiness = nullptr;
  Compatibility compatibility{options.strict};  // reports to the log once that exists

  env::ThreadPool* worker = nullptr;          // of all services
  env::ThreadPool* schema_worker = nullptr;   // a large publish takes seconds
  env::ThreadPool* backup_worker = nullptr;   // also runs resets
  BackupSchedule* backup_schedule = nullptr;  // null without backup.to
  Scrubber* scrubber = nullptr;               // null without `store`

  engine::Engine* engine = nullptr;
  MemoryEngine* memory_engine = nullptr;  // the same, or null without in_memory
  env::VirtualClock::Registration clock_registration;
  Membership* membership = nullptr;  // these three are null without a cluster
  front::cluster::Router* router = nullptr;
  const admin::ClusterApi* cluster_api = nullptr;
  ShardMember* shard = nullptr;  // null without shards

  telemetry::History* history = nullptr;
  admin::ResourceHistory* resource_history = nullptr;
  admin::HttpApi* admin_api = nullptr;
  AccessControl* access = nullptr;  // null: all requests are allowed
  HttpRoutes* routes = nullptr;
  net::GrpcMethods* methods = nullptr;  // until the port takes them
  listener::PortServer* port = nullptr;

  // From the stop of the port to that of the engine.
  Duration attempts_grace = options.shutdown_grace;
  std::future<void> background_drain;
};

// --- server.cc ---
/// In a cluster, leaves the resources alone whose declarations it has applied before. Logs
/// failures, and returns them.
std::vector<std::string> ApplyChangedDeclarations(const Context& context, config::Config declared,
                                                  engine::Engine& engine);

// --- engine_parts.cc ---
std::optional<Failure> OpenStorage(Context& context, PartObjects& objects);
std::optional<Failure> MakeInstruments(Context& context, PartObjects& objects);
std::optional<Failure> OpenTokenIssuer(Context& context, PartObjects& objects);
std::optional<Failure> LoadSigningSecrets(Context& context, PartObjects& objects);
std::optional<Failure> MakeLogWriter(Context& context, PartObjects& objects);
std::optional<Failure> MakeDispatchers(Context& context, PartObjects& objects);
std::optional<Failure> MakeEventLog(Context& context, PartObjects& objects);
std::optional<Failure> MakeWorkers(Context& context, PartObjects& objects);
std::optional<Failure> OpenEngine(Context& context, PartObjects& objects);
std::optional<Failure> JoinCluster(Context& context, PartObjects& objects);

// --- shard_parts.cc ---
std::optional<Failure> JoinShards(Context& context, PartObjects& objects);
/// Once the engine is open. Without shards, forgets the state of a last shard.
std::optional<Failure> OpenShardState(Context& context);
/// The configuration with the declared resources that this server has.
[[nodiscard]] config::Config OwnDeclarations(const Context& context);

// --- front_parts.cc ---
std::optional<Failure> MakeAdminApi(Context& context, PartObjects& objects);
std::optional<Failure> StartAccessControl(Context& context, PartObjects& objects);
std::optional<Failure> MakeApis(Context& context, PartObjects& objects);
std::optional<Failure> OpenPort(Context& context, PartObjects& objects);

}  // namespace sluice::server
