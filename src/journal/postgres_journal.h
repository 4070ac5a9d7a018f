// SPDX-License-Identifier: Apache-2.0
#pragma once

// The journal in a table of PostgreSQL, over libpq.
//
// Threading: as PolledJournal. One thread of its own appends and reads. Another applies the
// retention over a short-lived connection, since deleting large files takes longer than a lease.
// Failure: a database that is away, full or unfit is waited for, except while the journal is
// opened. A lost tail fails appends and reading with DATA_LOSS.

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "journal/journal.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::journal {

struct PostgresJournalOptions {
  std::string url;            // see postgres/url.h
  std::string password_file;  // empty: there is none
  std::string cluster;        // the table of another cluster is refused
  Duration retention = kDefaultRetention;
  /// The operator vouches for storage that needs neither fsync nor full_page_writes.
  bool skips_storage_check = false;
  Duration open_deadline = absl::Seconds(30);
  /// Gets what the operator should know about the database, from any thread. May be empty.
  std::function<void(std::string_view)> warn;
  /// Gets SQL that the operator should run, because this node lacks the privilege. May be empty.
  std::function<void(std::string_view)> show_script = {};
};

/// Checks the URL and the files without connecting. Errors: as below.
Status CheckPostgresJournal(const PostgresJournalOptions& options);

/// Connects, checks that commits are durable, and creates the table if it is missing. Errors say
/// what to do: INVALID_ARGUMENT for the URL and the files; FAILED_PRECONDITION for credentials and
/// for a server or table that is unfit; UNAVAILABLE when no primary responds within the deadline.
StatusOr<std::unique_ptr<PolledJournal>> OpenPostgresJournal(const PostgresJournalOptions& options);

}  // namespace sluice::journal
