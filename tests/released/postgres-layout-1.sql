SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE PROCEDURE sluice.postgres_layout_1_append(INOUT tail_offset bigint, INOUT tail_at timestamp with time zone, IN bytes bytea, OUT durability text)
    LANGUAGE plpgsql
    AS $$
BEGIN
  CALL "postgres_layout_1_begin"();
  LOCK TABLE "postgres_layout_1_state" IN SHARE ROW EXCLUSIVE MODE;
  SELECT tail.tail_offset + 1 INTO tail_offset FROM "postgres_layout_1_tail"(tail_offset, tail_at) tail;
  tail_at := clock_timestamp();
  INSERT INTO "postgres_layout_1" VALUES (tail_offset, tail_at, (SELECT open_segment FROM "postgres_layout_1_state"), bytes);
  durability := concat_ws(',', current_setting('fsync'), current_setting('full_page_writes'), current_setting('synchronous_commit'), current_setting('synchronous_standby_names') <> '');
  COMMIT;
  -- In a transaction of its own, since NOTIFY holds a server-wide lock during the commit.
  NOTIFY "postgres_layout_1";
END $$;
CREATE PROCEDURE sluice.postgres_layout_1_begin()
    LANGUAGE plpgsql
    AS $$
BEGIN
  COMMIT;
  SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
  -- Plans are cached, and must not depend on how large a segment was at the time.
  PERFORM set_config('plan_cache_mode', 'force_generic_plan', true),
      set_config('enable_seqscan', 'off', true), set_config('enable_sort', 'off', true),
      set_config('jit', 'off', true), set_config('lock_timeout', '2s', true),
      set_config('client_min_messages', 'warning', true);
END $$;
CREATE PROCEDURE sluice.postgres_layout_1_read(INOUT tail_offset bigint, INOUT tail_at timestamp with time zone, IN first_offset bigint, OUT records bytea[])
    LANGUAGE plpgsql
    AS $$
DECLARE
  stored record;
  total_bytes bigint := 0;
BEGIN
  CALL "postgres_layout_1_begin"();
  SELECT * INTO tail_offset, tail_at FROM "postgres_layout_1_tail"(tail_offset, tail_at);
  records := ARRAY[]::bytea[];
  FOR stored IN SELECT record_offset, record AS bytes FROM "postgres_layout_1"
      WHERE record_offset BETWEEN first_offset AND least(tail_offset, first_offset + 255)
      ORDER BY record_offset LOOP
    EXIT WHEN stored.record_offset <> first_offset + cardinality(records);
    records := array_append(records, stored.bytes);
    total_bytes := total_bytes + octet_length(stored.bytes);
    EXIT WHEN total_bytes >= 4000000;
  END LOOP;
  COMMIT;
END $$;
CREATE FUNCTION sluice.postgres_layout_1_tail(INOUT tail_offset bigint, INOUT tail_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql
    AS $$
DECLARE
  known_offset bigint := tail_offset;
  known_at timestamptz := tail_at;
BEGIN
  SELECT record_offset, appended_at INTO tail_offset, tail_at
      FROM "postgres_layout_1" ORDER BY record_offset DESC LIMIT 1;
  tail_offset := coalesce(tail_offset, -1);
  IF known_offset < 0 OR (tail_offset = known_offset AND tail_at = known_at) THEN
    RETURN;
  END IF;
  IF EXISTS (SELECT FROM "postgres_layout_1" WHERE record_offset = known_offset AND appended_at = known_at) THEN
    RETURN;
  END IF;
  IF known_offset < (SELECT record_offset FROM "postgres_layout_1" ORDER BY record_offset LIMIT 1) THEN
    RETURN;
  END IF;
  RAISE no_data_found USING MESSAGE = format('postgres_layout_1 has lost the record at offset %s', known_offset);
END $$;
CREATE PROCEDURE sluice.postgres_layout_1_trim(IN retention_us bigint)
    LANGUAGE plpgsql
    AS $$
DECLARE
  retention interval := retention_us * interval '1 microsecond';
  oldest integer;
  newest integer;
BEGIN
  CALL "postgres_layout_1_begin"();
  LOCK TABLE "postgres_layout_1_state" IN SHARE ROW EXCLUSIVE MODE;
  SELECT segment INTO oldest FROM "postgres_layout_1" ORDER BY record_offset LIMIT 1;
  IF oldest <> (SELECT segment FROM "postgres_layout_1" ORDER BY record_offset DESC LIMIT 1) AND
      (SELECT appended_at FROM "postgres_layout_1" WHERE segment = oldest ORDER BY record_offset DESC LIMIT 1)
          < now() - retention THEN
    SET LOCAL lock_timeout = '100ms';  -- appends wait meanwhile
    EXECUTE format('TRUNCATE %I', 'postgres_layout_1_segment_' || oldest);
    oldest := NULL;
  END IF;
  SELECT open_segment INTO newest FROM "postgres_layout_1_state";
  IF oldest IS DISTINCT FROM (newest + 1) % 8 AND
      (SELECT appended_at FROM "postgres_layout_1" WHERE segment = newest ORDER BY record_offset LIMIT 1)
          < now() - retention / (8 - 2) THEN
    UPDATE "postgres_layout_1_state" SET open_segment = (newest + 1) % 8;
  END IF;
  COMMIT;
END $$;
SET default_tablespace = '';
CREATE TABLE sluice.postgres_layout_1 (
    record_offset bigint NOT NULL,
    appended_at timestamp with time zone NOT NULL,
    segment integer NOT NULL,
    record bytea NOT NULL
)
PARTITION BY LIST (segment);
ALTER TABLE ONLY sluice.postgres_layout_1 ALTER COLUMN record SET COMPRESSION lz4;
SET default_table_access_method = heap;
CREATE TABLE sluice.postgres_layout_1_segment_0 (
    record_offset bigint NOT NULL,
    appended_at timestamp with time zone NOT NULL,
    segment integer NOT NULL,
    record bytea NOT NULL
)
WITH (autovacuum_enabled=off, toast.autovacuum_enabled=off);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_0 ALTER COLUMN record SET COMPRESSION lz4;
CREATE TABLE sluice.postgres_layout_1_segment_1 (
    record_offset bigint NOT NULL,
    appended_at timestamp with time zone NOT NULL,
    segment integer NOT NULL,
    record bytea NOT NULL
)
WITH (autovacuum_enabled=off, toast.autovacuum_enabled=off);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_1 ALTER COLUMN record SET COMPRESSION lz4;
CREATE TABLE sluice.postgres_layout_1_segment_2 (
    record_offset bigint NOT NULL,
    appended_at timestamp with time zone NOT NULL,
    segment integer NOT NULL,
    record bytea NOT NULL
)
WITH (autovacuum_enabled=off, toast.autovacuum_enabled=off);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_2 ALTER COLUMN record SET COMPRESSION lz4;
CREATE TABLE sluice.postgres_layout_1_segment_3 (
    record_offset bigint NOT NULL,
    appended_at timestamp with time zone NOT NULL,
    segment integer NOT NULL,
    record bytea NOT NULL
)
WITH (autovacuum_enabled=off, toast.autovacuum_enabled=off);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_3 ALTER COLUMN record SET COMPRESSION lz4;
CREATE TABLE sluice.postgres_layout_1_segment_4 (
    record_offset bigint NOT NULL,
    appended_at timestamp with time zone NOT NULL,
    segment integer NOT NULL,
    record bytea NOT NULL
)
WITH (autovacuum_enabled=off, toast.autovacuum_enabled=off);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_4 ALTER COLUMN record SET COMPRESSION lz4;
CREATE TABLE sluice.postgres_layout_1_segment_5 (
    record_offset bigint NOT NULL,
    appended_at timestamp with time zone NOT NULL,
    segment integer NOT NULL,
    record bytea NOT NULL
)
WITH (autovacuum_enabled=off, toast.autovacuum_enabled=off);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_5 ALTER COLUMN record SET COMPRESSION lz4;
CREATE TABLE sluice.postgres_layout_1_segment_6 (
    record_offset bigint NOT NULL,
    appended_at timestamp with time zone NOT NULL,
    segment integer NOT NULL,
    record bytea NOT NULL
)
WITH (autovacuum_enabled=off, toast.autovacuum_enabled=off);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_6 ALTER COLUMN record SET COMPRESSION lz4;
CREATE TABLE sluice.postgres_layout_1_segment_7 (
    record_offset bigint NOT NULL,
    appended_at timestamp with time zone NOT NULL,
    segment integer NOT NULL,
    record bytea NOT NULL
)
WITH (autovacuum_enabled=off, toast.autovacuum_enabled=off);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_7 ALTER COLUMN record SET COMPRESSION lz4;
CREATE TABLE sluice.postgres_layout_1_state (
    layout bigint NOT NULL,
    cluster_name bytea NOT NULL,
    open_segment integer NOT NULL
);
ALTER TABLE ONLY sluice.postgres_layout_1 ATTACH PARTITION sluice.postgres_layout_1_segment_0 FOR VALUES IN (0);
ALTER TABLE ONLY sluice.postgres_layout_1 ATTACH PARTITION sluice.postgres_layout_1_segment_1 FOR VALUES IN (1);
ALTER TABLE ONLY sluice.postgres_layout_1 ATTACH PARTITION sluice.postgres_layout_1_segment_2 FOR VALUES IN (2);
ALTER TABLE ONLY sluice.postgres_layout_1 ATTACH PARTITION sluice.postgres_layout_1_segment_3 FOR VALUES IN (3);
ALTER TABLE ONLY sluice.postgres_layout_1 ATTACH PARTITION sluice.postgres_layout_1_segment_4 FOR VALUES IN (4);
ALTER TABLE ONLY sluice.postgres_layout_1 ATTACH PARTITION sluice.postgres_layout_1_segment_5 FOR VALUES IN (5);
ALTER TABLE ONLY sluice.postgres_layout_1 ATTACH PARTITION sluice.postgres_layout_1_segment_6 FOR VALUES IN (6);
ALTER TABLE ONLY sluice.postgres_layout_1 ATTACH PARTITION sluice.postgres_layout_1_segment_7 FOR VALUES IN (7);
COPY sluice.postgres_layout_1_segment_0 (record_offset, appended_at, segment, record) FROM stdin;
0	2026-12-27 09:42:58.024821+00	0	\\x89534c4a0101451eeb783e99594d451eeb783e99594d0000000000000000ffffffffffffffff0000000001000000468ba84f268288530400000006736c75696365204173a1b9c80d6e09baf19832a71185557f19838b75c69b6e47cf73071a5846aa00010f3132372e302e302e313a34313735398092f40100
1	2026-12-27 09:42:58.029412+00	0	\\x89534c4a0102451eeb783e99594dd3318affa3872128451eeb783e99594d00000000000000000000000001000000f4aa3f409088647201d6f5cc9dcce6b106010100156fd94f3147766701012401074a69737375657216687474703a2f2f3132372e302e302e313a343137353901014d00
2	2026-12-27 09:42:58.082515+00	0	\\x89534c4a0102451eeb783e99594dff37f40c5efbad19d3318affa387212801000000000000000000000001000000273ff08fd007ada001d2b0d39dcce6b10601018eefcc9dcce6b106156fd94f3147766701024601094500000000000000010401000001011e5470726f6a656374732f72656c65617365642f746f706963732f6b65707415010872656c6561736564046b657074010000000000
3	2026-12-27 09:42:58.093573+00	0	\\x89534c4a0102451eeb783e99594de358944252278dd1ff37f40c5efbad190200000000000000000000000100000099f89fb7f81b3cf401c8e3d49dcce6b10601018eefcc9dcce6b106156fd94f3147766701020401014d00
4	2026-12-27 09:42:58.147944+00	0	\\x89534c4a0104451eeb783e99594d37fa56919fb4db75e358944252278dd1030000000000000000000000010000000ac5fb158d9286ae0400000006736c75696365204173a1b9c80d6e09baf19832a71185557f19838b75c69b6e47cf73071a5846aa0001008092f40100
\.
COPY sluice.postgres_layout_1_segment_1 (record_offset, appended_at, segment, record) FROM stdin;
\.
COPY sluice.postgres_layout_1_segment_2 (record_offset, appended_at, segment, record) FROM stdin;
\.
COPY sluice.postgres_layout_1_segment_3 (record_offset, appended_at, segment, record) FROM stdin;
\.
COPY sluice.postgres_layout_1_segment_4 (record_offset, appended_at, segment, record) FROM stdin;
\.
COPY sluice.postgres_layout_1_segment_5 (record_offset, appended_at, segment, record) FROM stdin;
\.
COPY sluice.postgres_layout_1_segment_6 (record_offset, appended_at, segment, record) FROM stdin;
\.
COPY sluice.postgres_layout_1_segment_7 (record_offset, appended_at, segment, record) FROM stdin;
\.
COPY sluice.postgres_layout_1_state (layout, cluster_name, open_segment) FROM stdin;
1	\\x736c75696365	0
\.
ALTER TABLE ONLY sluice.postgres_layout_1
    ADD CONSTRAINT postgres_layout_1_pkey PRIMARY KEY (record_offset, segment);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_0
    ADD CONSTRAINT postgres_layout_1_segment_0_pkey PRIMARY KEY (record_offset, segment);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_1
    ADD CONSTRAINT postgres_layout_1_segment_1_pkey PRIMARY KEY (record_offset, segment);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_2
    ADD CONSTRAINT postgres_layout_1_segment_2_pkey PRIMARY KEY (record_offset, segment);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_3
    ADD CONSTRAINT postgres_layout_1_segment_3_pkey PRIMARY KEY (record_offset, segment);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_4
    ADD CONSTRAINT postgres_layout_1_segment_4_pkey PRIMARY KEY (record_offset, segment);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_5
    ADD CONSTRAINT postgres_layout_1_segment_5_pkey PRIMARY KEY (record_offset, segment);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_6
    ADD CONSTRAINT postgres_layout_1_segment_6_pkey PRIMARY KEY (record_offset, segment);
ALTER TABLE ONLY sluice.postgres_layout_1_segment_7
    ADD CONSTRAINT postgres_layout_1_segment_7_pkey PRIMARY KEY (record_offset, segment);
ALTER TABLE ONLY sluice.postgres_layout_1_state
    ADD CONSTRAINT postgres_layout_1_state_pkey PRIMARY KEY (layout);
ALTER INDEX sluice.postgres_layout_1_pkey ATTACH PARTITION sluice.postgres_layout_1_segment_0_pkey;
ALTER INDEX sluice.postgres_layout_1_pkey ATTACH PARTITION sluice.postgres_layout_1_segment_1_pkey;
ALTER INDEX sluice.postgres_layout_1_pkey ATTACH PARTITION sluice.postgres_layout_1_segment_2_pkey;
ALTER INDEX sluice.postgres_layout_1_pkey ATTACH PARTITION sluice.postgres_layout_1_segment_3_pkey;
ALTER INDEX sluice.postgres_layout_1_pkey ATTACH PARTITION sluice.postgres_layout_1_segment_4_pkey;
ALTER INDEX sluice.postgres_layout_1_pkey ATTACH PARTITION sluice.postgres_layout_1_segment_5_pkey;
ALTER INDEX sluice.postgres_layout_1_pkey ATTACH PARTITION sluice.postgres_layout_1_segment_6_pkey;
ALTER INDEX sluice.postgres_layout_1_pkey ATTACH PARTITION sluice.postgres_layout_1_segment_7_pkey;
