// SPDX-License-Identifier: Apache-2.0
#include "journal/postgres_layout.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

namespace sluice::journal {
namespace {

constexpr int kSegments = 8;

// Rows are never updated or deleted, so autovacuum has nothing to do, and would block TRUNCATE.
constexpr std::string_view kTables = R"sql(
SET LOCAL search_path = {s};
CREATE TABLE "{t}_state" (
  layout bigint PRIMARY KEY,
  cluster_name bytea NOT NULL,
  open_segment integer NOT NULL);
INSERT INTO "{t}_state" VALUES ({layout}, decode('{cluster_hex}', 'hex'), 0);

CREATE TABLE "{t}" (
  record_offset bigint NOT NULL,
  appended_at timestamptz NOT NULL,
  segment integer NOT NULL,
  record bytea NOT NULL,
  PRIMARY KEY (record_offset, segment)) PARTITION BY LIST (segment);

DO $$
BEGIN
  BEGIN
    ALTER TABLE "{t}" ALTER record SET COMPRESSION lz4;
  EXCEPTION WHEN feature_not_supported THEN
    ALTER TABLE "{t}" ALTER record SET STORAGE EXTERNAL;  -- pglz is too slow
  END;
  FOR i IN 0 .. {segments} - 1 LOOP
    EXECUTE format('CREATE TABLE %I PARTITION OF "{t}" FOR VALUES IN (%s) WITH '
        '(autovacuum_enabled = off, toast.autovacuum_enabled = off)', '{t}_segment_' || i, i);
  END LOOP;
END $$;
)sql";

// The advisory lock is released only when its holder's commit is visible. So the next holder sees
// the last record, and offsets follow the order of commits without a counter. The table lock
// excludes calls of revision 1, which take SHARE ROW EXCLUSIVE, but not VACUUM or REINDEX
// CONCURRENTLY. The first key is "SLJ" in ASCII.
constexpr std::string_view kWriterLock = R"sql(LOCK TABLE "{0}_state" IN ROW EXCLUSIVE MODE;
  PERFORM pg_advisory_xact_lock(5459018, '"{0}_state"'::regclass::oid::integer);)sql";

constexpr std::string_view kRoutines = R"sql(
CREATE OR REPLACE PROCEDURE {s}."{t}_begin"() LANGUAGE plpgsql AS $$
{revision}
BEGIN
  COMMIT;
  SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
  -- Another client of a connection pooler may have changed the path of the session.
  PERFORM set_config('search_path', {path}, true);
  -- Plans are cached, and must not depend on how large a segment was at the time.
  PERFORM set_config('plan_cache_mode', 'force_generic_plan', true),
      set_config('enable_seqscan', 'off', true), set_config('enable_sort', 'off', true),
      set_config('jit', 'off', true), set_config('lock_timeout', '2s', true),
      set_config('client_min_messages', 'warning', true);
END $$;

-- Takes the last record that the caller knows of, and returns the last one of the journal.
-- Fails if the former is gone for another reason than retention.
CREATE OR REPLACE FUNCTION {s}."{t}_tail"(INOUT tail_offset bigint, INOUT tail_at timestamptz)
LANGUAGE plpgsql AS $$
DECLARE
  known_offset bigint := tail_offset;
  known_at timestamptz := tail_at;
BEGIN
  SELECT record_offset, appended_at INTO tail_offset, tail_at
      FROM "{t}" ORDER BY record_offset DESC LIMIT 1;
  tail_offset := coalesce(tail_offset, -1);
  IF known_offset < 0 OR (tail_offset = known_offset AND tail_at = known_at) THEN
    RETURN;
  END IF;
  IF EXISTS (SELECT FROM "{t}" WHERE record_offset = known_offset AND appended_at = known_at) THEN
    RETURN;
  END IF;
  IF known_offset < (SELECT record_offset FROM "{t}" ORDER BY record_offset LIMIT 1) THEN
    RETURN;
  END IF;
  RAISE no_data_found USING MESSAGE = format('{t} has lost the record at offset %s', known_offset);
END $$;

CREATE OR REPLACE PROCEDURE {s}."{t}_append"(
    INOUT tail_offset bigint, INOUT tail_at timestamptz, bytes bytea, OUT durability text)
LANGUAGE plpgsql AS $$
BEGIN
  CALL {s}."{t}_begin"();
  {lock}
  SELECT tail.tail_offset + 1 INTO tail_offset FROM "{t}_tail"(tail_offset, tail_at) tail;
  tail_at := clock_timestamp();
  INSERT INTO "{t}" VALUES (tail_offset, tail_at, (SELECT open_segment FROM "{t}_state"), bytes);
  durability := {durability};
  COMMIT;
  -- In a transaction of its own, since NOTIFY holds a server-wide lock during the commit.
  -- It warns when the server's queue is half full, and later fails. Readers also poll.
  IF pg_notification_queue_usage() < 0.4 THEN
    NOTIFY "{t}";
  END IF;
END $$;

-- Returns consecutive records from first_offset on: at most 256, and little more than 4 MB.
CREATE OR REPLACE PROCEDURE {s}."{t}_read"(
    INOUT tail_offset bigint, INOUT tail_at timestamptz, first_offset bigint, OUT records bytea[])
LANGUAGE plpgsql AS $$
DECLARE
  stored record;
  total_bytes bigint := 0;
BEGIN
  CALL {s}."{t}_begin"();
  SELECT * INTO tail_offset, tail_at FROM "{t}_tail"(tail_offset, tail_at);
  records := ARRAY[]::bytea[];
  FOR stored IN SELECT record_offset, record AS bytes FROM "{t}"
      WHERE record_offset BETWEEN first_offset AND least(tail_offset, first_offset + 255)
      ORDER BY record_offset LOOP
    EXIT WHEN stored.record_offset <> first_offset + cardinality(records);
    records := array_append(records, stored.bytes);
    total_bytes := total_bytes + octet_length(stored.bytes);
    EXIT WHEN total_bytes >= 4000000;
  END LOOP;
  COMMIT;
END $$;

-- Empties the oldest segment if it has expired, and opens the next one when that is due.
-- The segment with the last record is kept, since the next offset follows from it.
CREATE OR REPLACE PROCEDURE {s}."{t}_trim"(retention_us bigint) LANGUAGE plpgsql AS $$
DECLARE
  retention interval := retention_us * interval '1 microsecond';
  oldest integer;
  newest integer;
BEGIN
  CALL {s}."{t}_begin"();
  {lock}
  SELECT segment INTO oldest FROM "{t}" ORDER BY record_offset LIMIT 1;
  IF oldest <> (SELECT segment FROM "{t}" ORDER BY record_offset DESC LIMIT 1) AND
      (SELECT appended_at FROM "{t}" WHERE segment = oldest ORDER BY record_offset DESC LIMIT 1)
          < now() - retention THEN
    SET LOCAL lock_timeout = '100ms';  -- appends wait meanwhile
    EXECUTE format('TRUNCATE %I', '{t}_segment_' || oldest);
    oldest := NULL;
  END IF;
  SELECT open_segment INTO newest FROM "{t}_state";
  IF oldest IS DISTINCT FROM (newest + 1) % {segments} AND
      (SELECT appended_at FROM "{t}" WHERE segment = newest ORDER BY record_offset LIMIT 1)
          < now() - retention / ({segments} - 2) THEN
    UPDATE "{t}_state" SET open_segment = (newest + 1) % {segments};
  END IF;
  COMMIT;
END $$;
)sql";

}  // namespace

std::string PostgresLayoutScript(const PostgresSchema& schema, std::string_view table,
                                 std::string_view cluster) {
  return fmt::format(fmt::runtime(kTables), fmt::arg("s", schema.identifier), fmt::arg("t", table),
                     fmt::arg("layout", kPostgresLayout), fmt::arg("segments", kSegments),
                     fmt::arg("cluster_hex", absl::BytesToHexString(std::string(cluster)))) +
         PostgresRoutinesScript(schema, table);
}

std::string PostgresRoutinesScript(const PostgresSchema& schema, std::string_view table) {
  return fmt::format(fmt::runtime(kRoutines), fmt::arg("s", schema.identifier),
                     fmt::arg("path", schema.literal), fmt::arg("t", table),
                     fmt::arg("segments", kSegments), fmt::arg("revision", kRoutinesRevision),
                     fmt::arg("lock", fmt::format(kWriterLock, table)),
                     fmt::arg("durability", kDurabilitySql));
}

}  // namespace sluice::journal
