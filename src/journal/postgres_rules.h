// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a PostgreSQL server must be like to keep a journal.
//
// Pure functions; any thread. Failure: FAILED_PRECONDITION that says what to do; UNAVAILABLE for a
// read-only server, which may soon be promoted.

#include <cstdint>
#include <string>

#include "sluice/status.h"

namespace sluice::journal {

/// As the node's session sees them.
struct PostgresSettings {
  std::int64_t version = 0;  // server_version_num
  bool is_read_only = false;
  bool has_fsync = true;
  bool has_full_page_writes = true;
  std::string synchronous_commit = "on";
  bool has_synchronous_standbys = false;
  std::string unlogged_table;  // one of the journal's, or empty
};

/// With `trusts_storage`, the operator vouches for fsync and full_page_writes.
Status CheckPostgres(const PostgresSettings& settings, bool trusts_storage);

}  // namespace sluice::journal
