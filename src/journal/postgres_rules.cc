// SPDX-License-Identifier: Apache-2.0
#include "journal/postgres_rules.h"

#include <string_view>

namespace sluice::journal {
namespace {

constexpr std::int64_t kMajorVersionMin = 14;
constexpr std::int64_t kVersionsPerMajor = 10'000;

Status RefuseStorage(std::string_view name) {
  return FailedPrecondition(
      "PostgreSQL has {0}=off, so a power failure can lose or corrupt acknowledged records. Change "
      "it: ALTER SYSTEM SET {0} = on; SELECT pg_reload_conf(). If its storage makes this "
      "unnecessary, start with --cluster-skip-storage-check",
      name);
}

Status RefuseCommitLevel(std::string_view level, std::string_view event) {
  return FailedPrecondition(
      "PostgreSQL has synchronous_commit={}, so {} can lose acknowledged records. Change it for "
      "this user: ALTER ROLE CURRENT_USER SET synchronous_commit = on",
      level, event);
}

}  // namespace

Status CheckPostgres(const PostgresSettings& settings, bool trusts_storage) {
  if (const std::int64_t major = settings.version / kVersionsPerMajor; major < kMajorVersionMin) {
    return FailedPrecondition("PostgreSQL {} is too old: a journal needs version {} or later",
                              major, kMajorVersionMin);
  }
  if (settings.is_read_only) {
    return Unavailable(
        "PostgreSQL is read-only: unless a failover is in progress, name the primary in --journal, "
        "and check default_transaction_read_only");
  }
  if (!trusts_storage && !settings.has_fsync) return RefuseStorage("fsync");
  if (!trusts_storage && !settings.has_full_page_writes) return RefuseStorage("full_page_writes");
  const std::string_view level = settings.synchronous_commit;
  if (level == "off") return RefuseCommitLevel(level, "a crash");
  if (level == "local" && settings.has_synchronous_standbys) {
    return RefuseCommitLevel(level, "a failover");
  }
  if (settings.unlogged_table.empty()) return {};
  return FailedPrecondition(
      "the table {0} is unlogged, so a crash of PostgreSQL empties it. Change it: ALTER TABLE {0} "
      "SET LOGGED",
      settings.unlogged_table);
}

}  // namespace sluice::journal
