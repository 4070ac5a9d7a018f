// SPDX-License-Identifier: Apache-2.0
#include "server/membership.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include "env/sleep.h"
#include "journal/inspection.h"
#include "journal/kafka_journal.h"
#include "journal/postgres_journal.h"
#include "journal/refusals.h"
#include "kafka/names.h"
#include "kafka/properties.h"
#include "postgres/url.h"
#include "server/backup/archive.h"
#include "server/cluster_mark.h"
#include "server/node_tls.h"
#include "server/restart.h"

namespace sluice::server {
namespace {

journal::MemberOptions MemberOptionsOf(const config::ServerOptions& options) {
  return {.cluster = options.cluster.name,
          .address = config::AdvertisedAddress(options).ToString(),
          .lease = options.cluster.lease,
          .linger = options.cluster.linger,
          .format_max = options.cluster.format,
          .may_adopt = options.cluster.adopt};
}

journal::PostgresJournalOptions PostgresOptionsOf(const config::ClusterOptions& cluster) {
  return {.url = cluster.journal,
          .password_file = cluster.journal_password_file,
          .cluster = cluster.name,
          .retention = cluster.retention.value_or(journal::kDefaultRetention),
          .skips_storage_check = cluster.skip_storage_check};
}

StatusOr<std::unique_ptr<journal::PolledJournal>> OpenJournal(
    const config::ClusterOptions& cluster, std::function<void(std::string_view)> warn,
    bool waits_for_login = false) {
  if (postgres::IsUrl(cluster.journal)) {
    journal::PostgresJournalOptions options = PostgresOptionsOf(cluster);
    if (warn)
      options.show_script = [](std::string_view sql) {
        telemetry::StandardError().Print(std::string(sql));  // in one piece, for copying
      };
    options.warn = std::move(warn);
    options.waits_for_login = waits_for_login;
    return journal::OpenPostgresJournal(options);
  }
  return journal::OpenKafkaJournal({.url = cluster.journal,
                                    .properties_file = cluster.journal_properties,
                                    .skips_topic_check = cluster.skip_topic_check,
                                    .warn = std::move(warn)});
}

StatusOr<front::cluster::LinkOptions> LinkOptionsOf(const config::ServerOptions& options,
                                                    std::string_view version) {
  front::cluster::LinkOptions link;
  link.self = {config::AdvertisedAddress(options).ToString(), std::string(version),
               options.cluster.format};
  link.wait_max = 2 * options.cluster.lease + absl::Seconds(1);  // outlasts a takeover
  SLUICE_ASSIGN_OR_RETURN(link.security, TlsBetweenNodes(options));
  return link;
}

void LogChange(const engine::ClusterView& from, const engine::ClusterView& to,
               telemetry::Logger& log) {
  if (to.epoch != from.epoch || to.owner != from.owner || to.format != from.format) {
    log.Info("cluster_changed", {{"owner", to.owner}, {"epoch", to.epoch}, {"format", to.format}});
  }
  if (from.foreign_records == 0 && to.foreign_records > 0) {
    log.Warn("journal_has_foreign_records",
             {{"effect", "records that this cluster did not write are skipped"}});
  }
  if (to.needs_recovery && !from.needs_recovery) {
    log.Error("journal_lost_records",
              {{"effect", "no node takes over until you choose which data to keep"},
               {"advice", "run `sluice cluster recover`"}});
  }
  if (!from.is_owner || !to.is_owner || from.has_lease == to.has_lease) return;
  if (to.has_lease) return log.Info("lease_back");
  log.Warn("lease_lost",
           {{"effect", "new calls wait briefly and then fail; the server is not ready"}});
}

}  // namespace

Status CheckJournalSettings(const config::ClusterOptions& cluster) {
  if (postgres::IsUrl(cluster.journal)) {
    return journal::CheckPostgresJournal(PostgresOptionsOf(cluster));
  }
  SLUICE_RETURN_IF_ERROR(kafka::ParseUrl(cluster.journal).status());
  return kafka::ReadProperties(cluster.journal_properties, kafka::Access::kReadAndWrite).status();
}

front::cluster::Router* Membership::router() {
  const env::MutexLock lock(mutex_);
  return router_.get();
}

void Membership::DestroyRouter() {
  disk_watch_.Stop();
  const env::MutexLock lock(mutex_);
  router_.reset();
}

std::optional<Failure> Membership::Join(const engine::Options& engine,
                                        engine::ClusterNode::Dependencies dependencies,
                                        log::RecoveryReport* report) {
  auto link = LinkOptionsOf(options_, parts_.version);
  if (!link.ok()) return SettingsFailure(link.status());
  link->on_lease_overdue = [this] { parts_.readiness->DismissClients(); };
  link->on_owner_silent = [parts = parts_](const Status& reason) {
    parts.log_writer->Post([log = parts.log, reason] {
      log->Warn(
          "owner_silent",
          {{"reason", Message(reason)},
           {"effect", "calls to this standby fail, though the owner may still carry some out"},
           {"advice", "check the owner's CPU, and the network between the nodes"}});
    });
  };
  security_ = link->security;
  engine_options_ = engine;
  auto loop = net::LoopThread::Start();
  if (!loop.ok()) return SettingsFailure(loop.status());
  const auto warn = [parts = parts_](std::string_view text) {
    parts.log_writer->Post([log = parts.log, warning = std::string(text)] {
      log->Warn("journal", {{"warning", warning}});
    });
  };
  // After a restart, the login has worked before, so its password is probably being rotated.
  auto journal = OpenJournal(options_.cluster, warn, /*waits_for_login=*/HasRestarted());
  if (!journal.ok()) return SettingsFailure(journal.status());
  parts_.readiness->SetActive(false);
  retention_ = (*journal)->retention();
  const bool is_new = (*journal)->bounds().end == 0 && !options_.cluster.adopt;
  dependencies.journal = *std::move(journal);
  dependencies.listener = this;
  dependencies.random = &random_;
  auto node =
      engine::ClusterNode::Open(MemberOptionsOf(options_), engine, std::move(dependencies), report);
  // The journal has changed during the start, so a supervisor should try again.
  if (journal::refusal::IsMissingRecord(node.status()))
    return Failure{Failure::Kind::kOther, std::string(Message(node.status()))};
  if (!node.ok()) return DataFailure(options_.data_dir, node.status());
  node_ = *std::move(node);
  if (const Status status = is_new ? CheckFounding() : Status(); !status.ok())
    return SettingsFailure(status);
  engine_ = std::make_unique<NodeEngine>(node_.get());
  MakeDonor();

  const env::MutexLock lock(mutex_);
  router_ =
      std::make_unique<front::cluster::Router>(*std::move(link), node_.get(), *std::move(loop));
  api_ = std::make_unique<admin::ClusterApi>(admin::ClusterApi::Dependencies{
      options_.cluster.name, node_.get(), router_.get(),
      [this] { return parts_.process->CheckRestart(); },
      [this](std::string successor) { BeginHandOver(std::move(successor), "hand-over"); },
      parts_.backups});
  return std::nullopt;
}

Status Membership::CheckFounding() const {
  const std::string& name = options_.cluster.name;
  if (options_.backup.to.empty()) return {};
  const StatusOr<BackupArchive> archive = BackupArchive::Open(*parts_.files, options_.backup.to);
  // The first backup creates the folder. If its parent is missing too, a mount may be.
  const std::string& to = options_.backup.to;
  const std::string parent = env::ParentPath(to.substr(0, to.find_last_not_of('/') + 1));
  if (absl::IsNotFound(archive.status()) && parts_.files->Stat(parent).ok()) return {};
  // Shards usually share the place, and may all have the default name.
  std::optional<std::string> shard;
  if (name == config::ClusterOptions().name) shard = options_.shard.name;
  const StatusOr<std::string> backup =
      archive.ok() ? archive->FindCluster(name, shard) : archive.status();
  const auto warn = [this](std::string_view reason) {
    parts_.log->Warn("cluster_may_exist",
                     {{"reason", reason}, {"effect", "this node creates a new, empty cluster"}});
    return Status();
  };
  if (!backup.ok()) return warn(Message(backup.status()));
  if (backup->empty()) {
    // In a folder, the backups of earlier releases do not say which shard has written them.
    const bool is_shard = shard && !shard->empty();
    const std::string unknown = is_shard ? archive->FindCluster(name, "").value_or("") : "";
    return unknown.empty() ? Status() : warn(unknown + " may be a backup of this shard");
  }
  // Another node may have founded the cluster, and backed it up, since this one began to start.
  if (env::PollUntil(absl::Seconds(1), [this] { return node_->view().epoch > 0; })) return {};
  return FailedPrecondition(
      "the journal is empty, but {} is a backup of a cluster named \"{}\". Check the URL of the "
      "journal. If the journal is lost, run `sluice restore` and start once with --cluster-adopt. "
      "For a new, empty cluster, choose another --cluster-name, or start once with --cluster-adopt",
      *backup, name);
}

void Membership::MakeDonor() {
  donor_ = std::make_unique<front::cluster::CopyDonor>(front::cluster::CopyDonor::Dependencies{
      config::AdvertisedAddress(options_).ToString(), parts_.files,
      env::JoinPath(options_.data_dir, "copy.outgoing"),
      [this](const std::string& grant) { return node_->TakeGrant(grant); },
      [this](const std::string& dir, const std::string& peer) {
        parts_.log->Info("copy_requested", {{"peer", peer}});
        return engine_->StageBackup(dir);
      },
      [this](const std::string& peer, const Status& refusal) {
        parts_.refusals->CountDenied({peer.substr(0, peer.rfind(':')),
                                      std::string(front::cluster::kCopyPath),
                                      std::string(Message(refusal))});
      }});
}

void Membership::Begin(std::function<front::cluster::OwnerLink::Settings()> read_settings) {
  router()->link().CompareSettings(std::move(read_settings));
  node_->AllowClaims();
  const auto on_fetched = [this](const Status& status) {
    if (status.ok()) {
      parts_.process->RequestRestart("the copy is ready");
    } else {
      parts_.process->OnFailed(status);
    }
  };
  const auto keep_damaged_data = [this] {
    parts_.process->RequestRestart(
        "no undamaged copy is available, so this node keeps its own data despite the damage and "
        "will try again later");
  };
  fetcher_ = std::make_unique<CopyFetcher>(CopyFetcher::Dependencies{
      options_, engine_options_, *node_, *parts_.files, *parts_.clock, *parts_.log, security_,
      [this] { return OpenJournal(options_.cluster, nullptr); }, on_fetched,
      parts_.damage_mark.damage.ok() ? std::function<void()>() : keep_damaged_data});
}

void Membership::RestartToFetchCopy(const Status& damage) {
  constexpr std::chrono::minutes kRetryAfter{10};
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  if (parts_.damage_mark.was_tried && now < started_ + kRetryAfter) return;
  if (!api_->CheckCanServeOrForward().ok()) return;
  if (router()->is_serving() && !router()->roster().CheckSuccessor("", now).ok()) return;
  const std::string log_dir = env::JoinPath(options_.data_dir, engine::kLogDirName);
  if (WriteDamageMark(*parts_.files, log_dir, damage).ok())
    parts_.process->RequestRestart("its data is damaged");
}

void Membership::OnFailed(const Status& status) {
  if (!journal::refusal::IsMissingRecord(status)) return parts_.process->OnFailed(status);
  // Without a router, Join may not have stored the node yet.
  if (const auto reopened = OpenJournal(options_.cluster, nullptr);
      reopened.ok() && router() != nullptr) {
    env::SystemRandom random;
    IgnoreError(journal::HoldIfAhead(**reopened, MemberOptionsOf(options_), node_->data(),
                                     *parts_.clock, random),
                "the next start does the same, and reports any error");
  }
  parts_.process->OnFailed(Aborted("{}", Message(status)));
}

void Membership::BeginServing() {
  const env::MutexLock lock(mutex_);
  router_->BeginServing();
  router_->SetLease(seen_.has_lease);
  parts_.readiness->SetActive(seen_.has_lease);
  disk_watch_.Post([this] { HandOverWhenDiskIsFull(); });
}

void Membership::BeginHandOver(std::string successor, const char* reason) {
  const env::MutexLock lock(mutex_);
  successor_ = std::move(successor);
  parts_.process->RequestRestart(reason);
}

void Membership::HandOverWhenDiskIsFull() {
  Duration pause = absl::Seconds(1);
  auto successor = parts_.readiness->lacks_space()
                       ? router()->roster().FindSuccessorWithRoom(std::chrono::steady_clock::now())
                       : std::nullopt;
  if (successor) {
    const Status status = parts_.process->CheckRestart();
    if (status.ok())
      return BeginHandOver(*std::move(successor),
                           "its disk is nearly full, and a standby has room");
    parts_.log->Warn("hand_over_refused", {{"reason", Message(status)}});
    pause = absl::Minutes(1);
  }
  disk_watch_.PostAfter(pause, [this] { HandOverWhenDiskIsFull(); });
}

void Membership::PrepareStop() {
  front::cluster::Router& calls = *router();
  calls.link().Withdraw();
  if (!calls.is_serving()) return;
  env::MutexLock lock(mutex_);
  std::string successor = successor_;
  lock.Unlock();
  node_->PrepareHandOver(std::move(successor), options_.shutdown_grace);
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  const auto is_present = [now](const front::cluster::Standby& each) {
    return each.StateAt(now) != front::cluster::Standby::State::kAbsent;
  };
  if (std::ranges::any_of(calls.roster().List(now), is_present)) {
    calls.Leave();
  } else {
    calls.link().BeginDrain();
  }
}

void Membership::OnChanged(const engine::ClusterView& view) {
  const env::MutexLock lock(mutex_);
  const engine::ClusterView before = std::exchange(seen_, view);
  parts_.log_writer->Post([before, view, log = parts_.log] { LogChange(before, view, *log); });
  if (view.cluster_id != before.cluster_id) {
    parts_.log_writer->Post([parts = parts_, dir = options_.data_dir, id = view.cluster_id] {
      const Status status = WriteClusterMark(*parts.files, dir, {id});
      if (!status.ok()) parts.log->Warn("cluster_mark_not_saved", {{"reason", Message(status)}});
    });
  }
  if (view.waits_for_space != before.waits_for_space)
    parts_.readiness->SetWaitsForSpace(Readiness::Waiter::kStandby, view.waits_for_space);
  if (router_ == nullptr) return;
  router_->SetLease(view.has_lease);
  router_->link().Wake();
  parts_.readiness->SetActive(router_->is_serving() && view.has_lease);
  if (view.is_owner && !before.is_owner) parts_.process->OnElected();
  if (view.is_owner && before.is_owner && view.format > before.format)
    parts_.process->OnFormatRaised();
}

}  // namespace sluice::server
