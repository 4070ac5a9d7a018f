// SPDX-License-Identifier: Apache-2.0
#include "cli/server.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <random>
#include <utility>

#include "admin/attempt_log.h"
#include "admin/faults.h"
#include "cli/part_options.h"
#include "cli/process_stats.h"
#include "cli/shared_issuer.h"
#include "cli/version.h"
#include "env/memory/file_system.h"
#include "front/pubsub/methods.h"
#include "front/pubsub/rest.h"
#include "front/rest/tasks_rest.h"
#include "front/tasks/grpc.h"
#include "store/model_store.h"
#include "store/rocksdb_store.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kMemoryLogDir = "log";
/// A first start waits until the segment is filled with zeros. The next ones are prepared while the
/// server runs.
constexpr std::uint64_t kFirstSegmentBytes = std::uint64_t{1} << 20;
/// For attempts at a stop if calls have used up the grace period; the engine has sent attempts
/// meanwhile.
constexpr Duration kLastAttemptsGrace = absl::Seconds(1);
/// For the calls that are on their way to the engine of an owner that hands over.
constexpr auto kHandOverDrain = std::chrono::milliseconds(50);

/// For names that must never repeat.
std::uint64_t UnpredictableNumber() {
  std::random_device device;
  return (std::uint64_t{device()} << 32) | device();
}

void LogApplied(const admin::ApplyReport& report, admin::Logger& log) {
  for (const admin::QueueChange& change : report.changes) {
    const bool is_new = change.kind == admin::QueueChange::Kind::kCreated;
    log.Info(is_new ? "queue_created" : "queue_updated",
             {{"queue", change.name.ToString()},
              {"changes", fmt::format("{}", fmt::join(change.details, ", "))}});
  }
  for (const std::string& failure : report.failures) {
    log.Error("queue_not_applied", {{"reason", failure}});
  }
}

/// Only a warning: the author of the file decides on both, and such files have always started.
void WarnOfUnlistedAccounts(const admin::Config& config, const admin::ServerOptions& options,
                            admin::Logger& log) {
  for (const auto& [name, account] : UnlistedAccounts(config, options.tokens_service_accounts)) {
    log.Warn(
        "service_account_not_listed",
        {{"name", name}, {"account", account}, {"advice", "add it to tokens.service_accounts"}});
  }
}

}  // namespace

Server::Server(const Settings& settings, int connections_max, admin::Logger& log,
               env::Clock& system_clock, env::FileSystem& files)
    : options_(settings.options),
      delivery_(settings.delivery),
      connections_max_(connections_max),
      log_(log),
      system_clock_(system_clock),
      files_(files),
      start_time_(system_clock.Now()),
      clock_(&system_clock),
      rpc_recorder_({front::TasksServiceV2::Methods(), front::TasksServiceV2Beta3::Methods(),
                     front::LocationsService::Methods(), front::OperationsService::Methods()},
                    front::method::kPubsubMethods) {}

Server::~Server() { Stop(); }

std::variant<std::unique_ptr<Server>, Failure> Server::Start(
    const Settings& settings, int connections_max, admin::Logger& log, env::Clock& system_clock,
    env::FileSystem& files, NodeProcess& process) {
  std::unique_ptr<Server> server(new Server(settings, connections_max, log, system_clock, files));
  if (auto failure = server->OpenEngine(process)) return *std::move(failure);
  if (settings.options.cluster.is_on()) {
    server->unapplied_ = settings.config;
  } else if (auto failure = server->ApplyDeclaredQueues(settings.config)) {
    return *std::move(failure);
  }
  WarnOfUnlistedAccounts(settings.config, settings.options, log);
  if (auto failure = server->OpenAccess(settings)) return *std::move(failure);
  if (auto failure = server->OpenFront()) return *std::move(failure);
  return server;
}

std::optional<Failure> Server::OpenData(engine::Engine::Dependencies* dependencies) {
  if (options_.in_memory) {
    memory_files_ = std::make_unique<env::MemoryFileSystem>();
    dependencies->files = memory_files_.get();
    dependencies->log_dir = std::string(kMemoryLogDir);
    dependencies->store = std::make_unique<store::ModelStore>();
    const Status status = memory_files_->CreateDirectory(dependencies->log_dir);
    SLUICE_CHECK(status.ok(), Message(status));
    return std::nullopt;
  }
  auto opened = DataDirectory::Open(files_, options_.data_dir);
  if (auto* failure = std::get_if<Failure>(&opened)) return std::move(*failure);
  data_.emplace(std::get<DataDirectory>(std::move(opened)));
  if (const Status status = data_->RestrictToOwner(); !status.ok()) {
    log_.Warn("data_open_to_others", {{"reason", Message(status)}});
  }
  StatusOr<std::unique_ptr<store::Store>> store = store::OpenRocksDb({.path = data_->store_dir()});
  if (!store.ok()) {
    const ExitCode code = absl::IsFailedPrecondition(store.status()) ? ExitCode::kDataInUse
                                                                     : DataExitCode(store.status());
    return Failure{code, fmt::format("store {}: {}", data_->store_dir(), Message(store.status()))};
  }
  dependencies->files = &files_;
  dependencies->log_dir = data_->log_dir();
  dependencies->store = *std::move(store);
  return std::nullopt;
}

std::optional<Failure> Server::OpenTokens() {
  dispatch::KeyRing::Options keys;
  keys.life_time = options_.tokens_key_lifetime;
  if (data_.has_value()) {
    keys.files = &files_;
    keys.path = data_->signing_keys_path();
  }
  if (options_.cluster.is_on()) {
    keys.share = [this](std::string text) {
      return ShareSigningKeys(membership_->node(), std::move(text));
    };
  }
  StatusOr<std::unique_ptr<dispatch::KeyRing>> ring = dispatch::KeyRing::Open(std::move(keys));
  if (!ring.ok()) return Failure{DataExitCode(ring.status()), std::string(Message(ring.status()))};
  keys_ = ring->get();
  issuer_ = std::make_unique<dispatch::TokenIssuer>(
      dispatch::TokenIssuer::Dependencies{*std::move(ring), &system_clock_});
  token_worker_ = std::make_unique<env::ThreadPool>(env::ThreadPool::Options{.name = "tokens"});
  // The first job blocks the others until the issuer's address is known.
  token_worker_->Post([known = issuer_known_.get_future().share()] { known.wait(); });
  return std::nullopt;
}

void Server::ReleaseTokenWorker() {
  if (!std::exchange(is_issuer_known_, true)) issuer_known_.set_value();
}

engine::Options Server::EngineOptions() const {
  engine::Options engine;
  engine.is_dispatching = false;  // until the port is bound
  engine.is_time_virtual = options_.virtual_time;
  engine.limits = options_.limits;
  engine.message_limits = options_.message_limits;
  engine.log.durability = options_.durability;
  engine.log.segment_bytes_first = kFirstSegmentBytes;
  engine.log.executor = log_executor_.get();
  engine.log.clock = &system_clock_;
  engine.log.new_log_id = UnpredictableNumber();
  engine.log.accept_loss_at = options_.accept_log_loss;
  return engine;
}

std::optional<Failure> Server::OpenEngine(NodeProcess& process) {
  engine::Engine::Dependencies dependencies;
  if (auto failure = OpenData(&dependencies)) return failure;
  if (auto failure = OpenTokens()) return failure;
  if (options_.virtual_time) {
    virtual_clock_ = std::make_unique<env::VirtualClock>(start_time_);
    clock_ = virtual_clock_.get();
  }
  log_executor_ = std::make_unique<env::ThreadPool>(env::ThreadPool::Options{.name = "log-zeros"});
  dispatcher_ = std::make_unique<dispatch::TaskDispatcher>(
      DispatchOptions(delivery_, static_cast<std::size_t>(options_.limits.in_flight_max) +
                                     core::kForcedAttemptsMax),
      TargetOptions(options_), dispatch::DispatchTokens{issuer_.get(), token_worker_.get()});
  push_sender_ = std::make_unique<dispatch::PushSender>(
      DispatchOptions(delivery_, options_.message_limits.pushes_max),
      dispatch::DispatchTokens{issuer_.get(), token_worker_.get()});
  dependencies.push_dispatcher = push_sender_.get();
  if (data_.has_value()) dependencies.backup_files.push_back(data_->signing_keys_path());
  dependencies.clock = clock_;
  log_writer_ = std::make_unique<env::ThreadPool>(env::ThreadPool::Options{.name = "log-writer"});
  readiness_ = std::make_unique<Readiness>(log_, *log_writer_);
  dependencies.listener = readiness_.get();
  attempt_log_ = std::make_unique<admin::AttemptLog>(dispatcher_.get(), log_writer_.get(), &log_);
  dependencies.dispatcher = attempt_log_.get();
  dependencies.random_seed = UnpredictableNumber();

  if (options_.cluster.is_on()) {
    auto membership = std::make_unique<Membership>(
        options_, Membership::Dependencies{&process, readiness_.get(), &log_, log_writer_.get()});
    if (auto failure = membership->Join(EngineOptions(), std::move(dependencies), &recovery_)) {
      return failure;
    }
    membership_ = std::move(membership);
    engine_ = &membership_->engine();
    return std::nullopt;
  }
  const auto open = options_.cluster.detach ? engine::OpenDetached : engine::Engine::Open;
  auto opened = open(EngineOptions(), std::move(dependencies), &recovery_);
  if (!opened.ok()) {
    return DataFailure(options_.in_memory ? "memory" : options_.data_dir, opened.status());
  }
  own_engine_ = *std::move(opened);
  engine_ = own_engine_.get();
  if (virtual_clock_ != nullptr) {
    clock_registration_ = virtual_clock_->OnAdvance([this] { engine_->ClockMoved(); });
  }
  return std::nullopt;
}

std::optional<Failure> Server::ApplyDeclaredQueues(const admin::Config& config) {
  applied_ = admin::ApplyQueues(config, *engine_);
  LogApplied(applied_, log_);
  if (!applied_.failures.empty()) {
    return Failure{ExitCode::kFailure, fmt::format("{}", fmt::join(applied_.failures, "\n"))};
  }
  // These errors do not stop the start: API calls may have changed a resource so that its
  // declaration no longer fits, and only a running server can be repaired.
  ApplyMessaging(config);
  return std::nullopt;
}

void Server::ApplyMessaging(const admin::Config& config) {
  const admin::MessagingReport report = admin::ApplyMessaging(config.messaging, *engine_);
  for (const std::string& name : report.created) log_.Info("resource_created", {{"name", name}});
  for (const std::string& name : report.updated) log_.Info("resource_updated", {{"name", name}});
  for (const std::string& failure : report.failures) {
    log_.Error("resource_refused", {{"reason", failure}});
  }
}

void Server::MakeAdminApi() {
  if (options_.enable_fault_injection) {
    faults_ =
        std::make_unique<admin::FaultInjector>(clock_, options_.fault_seed, FaultMethodNames());
  }
  schema_worker_ = std::make_unique<env::ThreadPool>(env::ThreadPool::Options{.name = "schemas"});
  backup_worker_ = std::make_unique<env::ThreadPool>(env::ThreadPool::Options{.name = "backup"});

  history_ = std::make_unique<admin::History>(*engine_, system_clock_);
  admin::HttpApi::Dependencies api;
  api.engine = engine_;
  api.clock = clock_;
  api.virtual_clock = virtual_clock_.get();
  api.faults = faults_.get();
  api.collect_stats = [this] { return CollectStats(); };
  api.history = history_.get();
  api.worker = worker_.get();
  api.backup_worker = backup_worker_.get();
  api.log = &log_;
  api.outbound_policy = delivery_.policy;
  if (membership_ != nullptr) api.cluster = &membership_->api();
  api_ = std::make_unique<admin::HttpApi>(std::move(api));
}

std::optional<Failure> Server::OpenAccess(const Settings& settings) {
  worker_ = std::make_unique<env::ThreadPool>(
      env::ThreadPool::Options{.name = "worker"});  // of all services
  StatusOr<std::unique_ptr<AccessControl>> access = AccessControl::Start(
      settings, {engine_, &system_clock_, &files_, &log_, log_writer_.get(), worker_.get()});
  if (!access.ok()) return Failure{ExitCode::kUsage, std::string(Message(access.status()))};
  access_ = *std::move(access);
  return std::nullopt;
}

void Server::MakeServices(std::size_t request_bytes_max) {
  front::CallAccess* const access = access_ == nullptr ? nullptr : access_->calls();
  const front::TasksDependencies tasks{
      engine_, clock_, faults_.get(), &rpc_recorder_, options_.tokens_service_accounts, access};
  tasks_ = std::make_unique<front::TasksServiceV2>(tasks);
  tasks_beta_ = std::make_unique<front::TasksServiceV2Beta3>(tasks);
  locations_ = std::make_unique<front::LocationsService>(tasks, options_.locations);
  operations_ = std::make_unique<front::OperationsService>(tasks);
  ack_ids_.emplace(membership_ == nullptr ? engine_->identity_key() : 0);  // see TakeOver
  front::PubsubOptions pubsub = options_.pubsub;
  // Virtual time does not advance while a pull waits.
  if (options_.virtual_time) pubsub.pull_wait = absl::ZeroDuration();
  pubsub_ = std::make_unique<front::PubsubServices>(front::PubsubDependencies{
      engine_, clock_, schema_worker_.get(), faults_.get(), &rpc_recorder_, &*ack_ids_, pubsub,
      access, options_.tokens_service_accounts});
  firebase_ = std::make_unique<front::FirebaseTasks>(tasks_.get(), options_.firebase_functions_url);
  issuer_api_ = std::make_unique<admin::IssuerApi>(issuer_.get(), worker_.get());
  if (options_.ui != admin::UiMode::kOff) {
    pages_ = std::make_unique<pages::Pages>(kVersion, options_.ui == admin::UiMode::kReadOnly);
  }
  routes_ = std::make_unique<HttpRoutes>(
      options_.web, [this, request_bytes_max] { return MakeRest(request_bytes_max); },
      issuer_api_.get(), api_.get(), access_ == nullptr ? nullptr : access_->guard(), pages_.get(),
      membership_ == nullptr ? nullptr : &membership_->router());
}

std::unique_ptr<front::RestApi> Server::MakeRest(std::size_t request_bytes_max) const {
  auto rest = std::make_unique<front::RestApi>(worker_.get(), request_bytes_max);
  front::AddPubsub(pubsub_.get(), rest.get());
  front::AddTasks(tasks_.get(), rest.get());
  front::AddTasks(tasks_beta_.get(), rest.get());
  front::AddLocations(locations_.get(), rest.get());
  firebase_->AddTo(rest.get());
  front::AddOperations(operations_.get(), rest.get());
  return rest;
}

net::GrpcMethods Server::ApiMethods() {
  net::GrpcMethods methods;
  front::AddTasks(tasks_.get(), &methods);
  front::AddTasks(tasks_beta_.get(), &methods);
  front::AddLocations(locations_.get(), &methods);
  front::AddOperations(operations_.get(), &methods);
  front::AddPubsub(pubsub_.get(), &methods);
  if (access_ != nullptr) methods.SetGuard(access_->guard());
  if (membership_ == nullptr) return methods;
  return membership_->router().Wrap(std::move(methods),
                                    std::bind_front(&HttpRoutes::HandleForwarded, routes_.get()));
}

std::optional<Failure> Server::OpenFront() {
  const front::net::ServerOptions net = NetOptions(options_, connections_max_);
  MakeAdminApi();
  MakeServices(net.http.body_bytes_max);
  StatusOr<std::unique_ptr<front::net::Server>> started =
      front::net::Server::Start(net, ApiMethods(), routes_.get());
  if (!started.ok()) return SettingsFailure(started.status());
  net_ = *std::move(started);
  if (membership_ == nullptr) BeginWork(admin::IssuerUrl(options_, net_->port()));
  readiness_->Begin(api_.get(), net_.get());
  return std::nullopt;
}

void Server::BeginWork(std::string issuer_url) {
  history_->Start();
  issuer_->SetIssuer(std::move(issuer_url));
  ReleaseTokenWorker();
  engine_->StartDispatch();
}

std::optional<Failure> Server::TakeOver() {
  engine::ClusterNode& node = membership_->node();
  Status status = membership_->engine().TakeOver();
  if (status.ok()) status = SyncSigningKeys(node, files_, data_->signing_keys_path());
  if (status.ok()) status = keys_->Load();
  if (!status.ok()) return DataFailure(options_.data_dir, status);
  StatusOr<std::string> issuer_url = SharedIssuerUrl(node, options_);
  if (!issuer_url.ok()) return SettingsFailure(issuer_url.status());
  ack_ids_.emplace(engine_->identity_key());  // in place; no call has reached a service yet
  // A declaration that does not fit is only logged: it would end one node after the other.
  LogApplied(admin::ApplyQueues(*unapplied_, *engine_), log_);
  ApplyMessaging(*unapplied_);
  unapplied_.reset();
  BeginWork(*std::move(issuer_url));
  membership_->BeginServing();
  return std::nullopt;
}

admin::MetricsInput Server::CollectStats() const {
  admin::MetricsInput input;
  input.dispatch = dispatcher_->stats();
  input.connections = net_->stats();
  if (access_ != nullptr) input.refusals = access_->stats();
  input.rpcs = rpc_recorder_.Read();
  input.rpcs_open = rpc_recorder_.open_count();
  if (faults_ != nullptr) input.fault_calls_held = faults_->held_count();
  if (membership_ != nullptr) input.cluster = membership_->api().stats();
  input.process = ReadProcessStats(start_time_);
  input.version = kVersion;
  return input;
}

void Server::ReloadTls() {
  if (options_.tls_cert.empty()) return;
  const Status status = net_->ReloadTls();
  if (status.ok()) log_.Info("tls_reloaded", {{"certificate", options_.tls_cert}});
  if (!status.ok()) log_.Error("tls_reload_refused", {{"reason", Message(status)}});
}

void Server::Reload(const Settings& settings) {
  for (const std::string& key : Differences(options_, settings.options)) {
    log_.Warn("option_needs_restart", {{"key", key}});
  }
  WarnOfUnlistedAccounts(settings.config, options_, log_);
  if (unapplied_.has_value()) {
    unapplied_ = settings.config;
    log_.Info("queues_reloaded", {{"summary", "they are applied when this standby takes over"}});
  } else {
    const admin::ApplyReport report = admin::ApplyQueues(settings.config, *engine_);
    LogApplied(report, log_);
    log_.Info("queues_reloaded", {{"summary", admin::Summary(report)}});
    ApplyMessaging(settings.config);
  }
  if (settings.is_access_controlled() != (access_ != nullptr)) {
    log_.Warn("option_needs_restart", {{"key", "access.bindings"}});
  } else if (access_ != nullptr) {
    access_->Reload(settings);
  }
}

void Server::DrainAndStopEngine() {
  if (membership_ != nullptr && membership_->router().is_serving()) {
    // Nobody serves until the engine has stopped, so that does not wait for slow clients.
    const std::future<void> drained = std::async(std::launch::async, [this] { net_->Stop(); });
    drained.wait_for(kHandOverDrain);
    engine_->Stop(absl::ZeroDuration());
    return drained.wait();
  }
  const auto begin = std::chrono::steady_clock::now();
  if (net_ != nullptr) net_->Stop();
  clock_registration_.Reset();
  if (engine_ == nullptr) return;
  const Duration grace = options_.shutdown_grace;
  const Duration spent = absl::FromChrono(std::chrono::steady_clock::now() - begin);
  engine_->Stop(std::max(grace - spent, std::min(grace, kLastAttemptsGrace)));
}

void Server::Stop() {
  if (std::exchange(is_stopped_, true)) return;
  if (membership_ != nullptr) membership_->PrepareStop(options_.shutdown_grace);
  if (readiness_ != nullptr) readiness_->End();
  // Calls that are delayed by faults would use up the grace period.
  if (faults_ != nullptr) faults_->Stop();
  DrainAndStopEngine();
  backup_worker_.reset();  // the engine's stop has ended its work
  // Render the responses to the last commands before the server that sends them is destroyed.
  schema_worker_.reset();  // passes its responses to worker_
  worker_.reset();
  // No outcome may be reported to a destroyed engine.
  if (dispatcher_ != nullptr) dispatcher_->Stop(absl::ZeroDuration());
  if (push_sender_ != nullptr) push_sender_->Stop(absl::ZeroDuration());
  net_.reset();
  routes_.reset();
  issuer_api_.reset();
  firebase_.reset();
  pubsub_.reset();
  locations_.reset();
  operations_.reset();
  tasks_beta_.reset();
  tasks_.reset();
  access_.reset();
  history_.reset();
  // Attempts that still wait for a token are dropped by the stopped dispatcher.
  if (token_worker_ != nullptr) ReleaseTokenWorker();
  token_worker_.reset();
  membership_.reset();  // ends the calls to the owner, for which api_ may wait
  api_.reset();
  own_engine_.reset();
  dispatcher_.reset();
  push_sender_.reset();
  issuer_.reset();
  if (readiness_ != nullptr) readiness_->EndWarnings();
  log_writer_.reset();  // after it has written the last lines
  readiness_.reset();
  attempt_log_.reset();
  log_executor_.reset();
}

}  // namespace sluice::cli
