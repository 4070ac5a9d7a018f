// SPDX-License-Identifier: Apache-2.0
#pragma once

// The requirements that a PostgreSQL server must meet to store a journal.
//
// Threading: any thread; the function is pure.
// Failure: FAILED_PRECONDITION, with a message that says what to do. A read-only server gives
// UNAVAILABLE instead, because it may soon be promoted.

#include <cstdint>
#include <string>

#include "sluice/status.h"

namespace sluice::journal {

/// The server's settings, as the node's session sees them.
struct PostgresSettings {
  std::int64_t version = 0;  // server_version_num
  bool is_read_only = false;
  bool has_fsync = true;
  bool has_full_page_writes = true;
  std::string synchronous_commit = "on";
  bool has_synchronous_standbys = false;
  /// The name of a table of the journal that is unlogged, or empty if there is none.
  std::string unlogged_table;
};

/// Checks all requirements. With `trusts_storage`, fsync and full_page_writes may be off.
Status CheckPostgres(const PostgresSettings& settings, bool trusts_storage);

}  // namespace sluice::journal
