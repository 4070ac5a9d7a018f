// SPDX-License-Identifier: Apache-2.0
#include "journal/postgres_rules.h"

#include <gtest/gtest.h>

namespace sluice::journal {
namespace {

constexpr std::int64_t kOldest = 140'000;

TEST(PostgresRules, VersionFourteenIsTheOldest) {
  EXPECT_TRUE(CheckPostgres({.version = kOldest}, false).ok());
  EXPECT_FALSE(CheckPostgres({.version = kOldest - 1}, false).ok());
}

TEST(PostgresRules, ALocalCommitIsEnoughOnlyWithoutSynchronousStandbys) {
  PostgresSettings settings{.version = kOldest, .synchronous_commit = "local"};
  EXPECT_TRUE(CheckPostgres(settings, false).ok());
  settings.has_synchronous_standbys = true;
  EXPECT_FALSE(CheckPostgres(settings, false).ok());
  for (const char* level : {"remote_write", "on", "remote_apply"}) {
    settings.synchronous_commit = level;
    EXPECT_TRUE(CheckPostgres(settings, false).ok()) << level;
  }
}

TEST(PostgresRules, TrustedStorageExcusesOnlyItsOwnSettings) {
  for (const PostgresSettings& settings :
       {PostgresSettings{.version = kOldest, .has_fsync = false},
        PostgresSettings{.version = kOldest, .has_full_page_writes = false}}) {
    EXPECT_FALSE(CheckPostgres(settings, false).ok());
    EXPECT_TRUE(CheckPostgres(settings, true).ok());
  }
  EXPECT_FALSE(CheckPostgres({.version = kOldest, .is_read_only = true}, true).ok());
  EXPECT_FALSE(CheckPostgres({.version = kOldest, .synchronous_commit = "off"}, true).ok());
  EXPECT_FALSE(CheckPostgres({.version = kOldest, .unlogged_table = "t"}, true).ok());
}

}  // namespace
}  // namespace sluice::journal
