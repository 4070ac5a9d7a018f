// SPDX-License-Identifier: Apache-2.0
#pragma once

// A journal that is stored in a PostgreSQL table, and accessed with libpq.
//
// Threading: see PolledJournal. One internal thread appends and reads. A second thread deletes
// expired records over a short-lived connection, so that appends need not wait. Deleting large
// files can take longer than the owner's lease.
// Failure: once it is open, the journal waits for a database that is unreachable, full or
// unsuitable. If the database has lost its last records, appends and reads fail with DATA_LOSS.

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "journal/journal.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::journal {

struct PostgresJournalOptions {
  std::string url;  // a libpq URI with the extra parameter `table` (see postgres/url.h)
  /// The path of a file with the password, or empty if there is none.
  std::string password_file;
  /// The name of the cluster. A table that belongs to another cluster is refused.
  std::string cluster;
  Duration retention = kDefaultRetention;
  /// Skips the checks of fsync and full_page_writes, because the operator vouches that the storage
  /// needs neither.
  bool skips_storage_check = false;
  /// Treats a refused login like an unreachable database, so that opening waits for a password file
  /// that is updated later than the database.
  bool waits_for_login = false;
  Duration open_deadline = absl::Seconds(30);
  /// An optional callback that receives warnings about the database. Any thread may call it.
  std::function<void(std::string_view)> warn;
  /// An optional callback that receives SQL which the operator should run, because this node lacks
  /// the privilege to do so.
  std::function<void(std::string_view)> show_script = {};
};

/// Checks the URL and the files without connecting.
/// Errors: those that OpenPostgresJournal returns for the URL and the files.
Status CheckPostgresJournal(const PostgresJournalOptions& options);

/// Connects, checks that commits are durable, and creates the table if it is missing.
/// Errors: INVALID_ARGUMENT for a bad URL or file. FAILED_PRECONDITION for rejected credentials, or
/// for an unsuitable server or table. UNAVAILABLE if no primary responds within the deadline. The
/// messages say what to do.
StatusOr<std::unique_ptr<PolledJournal>> OpenPostgresJournal(const PostgresJournalOptions& options);

}  // namespace sluice::journal
