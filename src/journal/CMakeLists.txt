# The protocol of a cluster. Needs no broker and has no threads.
set(SLUICE_NO_THREADS ON)
sluice_library(sluice_journal
  SOURCES
    chain.cc inspection.cc member.cc member_repair.cc outgoing_link.cc record.cc refusals.cc
    repair_state.cc status_board.cc status_record.cc tail_scan.cc
  DEPS sluice_base sluice_env)

sluice_test(journal_test
  SOURCES
    chain_test.cc inspection_test.cc member_test.cc outgoing_link_test.cc record_test.cc repair_state_test.cc
    status_board_test.cc tail_scan_test.cc
  DEPS sluice_journal)

if(NOT TARGET sluice_kafka OR NOT TARGET sluice_postgres)  # SLUICE_AREAS can omit them
  return()
endif()

sluice_library(sluice_journal_kafka
  SOURCES kafka_inspection.cc kafka_journal.cc kafka_topic_rules.cc
  DEPS sluice_kafka)

sluice_library(sluice_journal_postgres
  SOURCES postgres_journal.cc postgres_layout.cc postgres_rules.cc postgres_session.cc
  DEPS sluice_journal sluice_postgres)

sluice_test(journal_rules_test
  SOURCES kafka_topic_rules_test.cc postgres_rules_test.cc
  DEPS sluice_journal_kafka sluice_journal_postgres)

# Through the driver, tests/cluster/journal_test.py tests both journals with real servers.
if(SLUICE_TESTS)
  sluice_executable(journal_driver SOURCES journal_driver.cc DEPS sluice_journal_kafka sluice_journal_postgres)
endif()
if(SLUICE_TESTS AND SLUICE_SANITIZE STREQUAL "thread")
  add_test(NAME postgres_journal
    COMMAND ${SLUICE_PYTEST} "${PROJECT_SOURCE_DIR}/tests/cluster/journal_test.py::PostgresJournalTest")
  set_tests_properties(postgres_journal PROPERTIES TIMEOUT 600 LABELS cluster)
endif()
