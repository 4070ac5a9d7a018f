// SPDX-License-Identifier: Apache-2.0
#include "server/upkeep.h"

#include <sys/stat.h>

#include "engine/records/erasure_records.h"
#include "listener/port_server.h"
#include "net/certificate_expiry.h"
#include "server/access_control.h"
#include "server/backup/schedule.h"
#include "server/backup/verify.h"
#include "server/data_directory.h"
#include "server/scrubber.h"
#include "server/signing_file.h"

namespace sluice::server {
namespace {

std::string BackupMarkPath(const Context& context) {
  return env::JoinPath(context.data->path(), "last-backup");
}

/// The store gets an erasure a moment after it was acknowledged, so the engine is asked too.
std::optional<Time> PendingErasure(const Context& context) {
  const bool has_engine = context.router == nullptr || context.router->is_serving();
  const engine::Erasures latest =
      has_engine ? context.engine->Metrics().erasures : engine::Erasures();
  return engine::ReadPendingErasure(*context.store, latest).value_or(std::nullopt);
}

}  // namespace

void RecordBackup(const Context& context) {
  if (context.data == nullptr) return;
  const Status status = env::WriteFileAtomically(*context.host.files, BackupMarkPath(context), "");
  if (!status.ok()) context.host.log->Warn("backup_time_not_saved", {{"reason", Message(status)}});
}

std::optional<Time> LastBackupTime(const Context& context) {
  struct stat mark = {};
  if (context.data == nullptr || ::stat(BackupMarkPath(context).c_str(), &mark) != 0)
    return std::nullopt;
  return absl::FromTimeT(mark.st_mtime);
}

StatusOr<std::string> WriteBackupToBucket(const Context& context, const std::string& url) {
  if (env::JoinPath(url, "") != env::JoinPath(context.options.backup.to, "") ||
      context.backup_schedule == nullptr) {
    return FailedPrecondition(
        "{} is not the server's backup.to; the server writes only to the bucket in that setting",
        url);
  }
  return context.backup_schedule->WriteNow();
}

Status CheckKeyFile(const Context& context) {
  // A node of a cluster has the keys in its store, and writes the file when it takes over.
  return context.options.cluster.is_on() ? Status() : context.keys->CheckFile();
}

Status VerifyRequestedBackup(const Context& context, const std::string& dir) {
  Status status = VerifyBackup(*context.host.files, dir, [&context](std::uint64_t) {
    return context.backup_worker->is_stopping() ? Unavailable("the server is stopping") : Status();
  });
  if (!absl::IsDataLoss(status)) return status;
  if (context.scrubber != nullptr) context.scrubber->CheckSoon();
  return DataLoss("the backup was written, but it is damaged: {}", Message(status));
}

std::optional<Time> NextSweepTime(const Context& context) {
  if (context.store == nullptr) return std::nullopt;
  // The engine is asked first, because a sweep that ends stores its progress before it forgets it.
  const engine::EngineMetrics metrics = context.engine->Metrics();
  const StatusOr<engine::ErasureProgress> stored = engine::ReadErasureProgress(*context.store);
  if (!stored.ok()) return std::nullopt;
  const bool is_sweeping = metrics.running_sweep.swept_count > stored->swept_count;
  return engine::SweepDueTime(metrics.erasures, is_sweeping ? metrics.running_sweep : *stored,
                              {.delay = context.options.sweep_delay}, context.clock->Now());
}

telemetry::UpkeepStats ReadUpkeep(const Context& context, bool may_use_disk) {
  telemetry::UpkeepStats stats;
  stats.reload_failed = {
      {"config", context.has_config_reload_failed || context.has_refused_entries},
      {"tls", context.port->has_tls_failed()},
      {"access", context.access != nullptr && context.access->has_failed_source()},
      {"signing_secrets", context.signing_file->has_failed()}};
  stats.log_lines_dropped = context.host.log->lines_dropped();
  stats.waits_for_space = context.readiness->waits_for_space();
  if (context.backup_schedule != nullptr) {
    stats.backup_failed = context.backup_schedule->has_failed();
    stats.backup_removal_failed = context.backup_schedule->has_removal_failed();
    stats.has_started_empty = context.backup_schedule->has_started_empty();
    if (const Takeover* takeover = context.backup_schedule->takeover())
      stats.work_missing_since = takeover->ReportedLoss(context.clock->Now());
  }
  if (context.scrubber != nullptr) stats.is_data_damaged = context.scrubber->has_found_damage();
  if (const auto tls = context.port->tls_context(); tls != nullptr && tls->expiry()) {
    stats.certificate_expiry["server"] = *tls->expiry();
  }
  if (!may_use_disk) return stats;
  if (context.store != nullptr) stats.erasure_pending_since = PendingErasure(context);
  stats.last_backup = LastBackupTime(context).value_or(absl::UnixEpoch());
  if (context.client_certificate != nullptr) {
    const net::CertificateFiles::Snapshot own = context.client_certificate->Current();
    stats.reload_failed["client_cert"] = !own.status.ok();
    stats.certificate_expiry["dispatch"] =
        net::CertificateExpiry(own.pair->chain_pem).value_or(absl::UnixEpoch());
  }
  return stats;
}

}  // namespace sluice::server
