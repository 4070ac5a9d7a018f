# The protocol of a cluster. Needs no broker and has no threads.
set(SLUICE_NO_THREADS ON)
sluice_library(sluice_journal
  SOURCES chain.cc member.cc outgoing_link.cc record.cc refusals.cc
  DEPS sluice_base sluice_env)

sluice_test(journal_test
  SOURCES chain_test.cc member_test.cc record_test.cc
  DEPS sluice_journal)

if(SLUICE_CORE_ONLY)
  return()
endif()

# The journal in a Kafka topic. tests/cluster/journal_test.py tests it with real brokers, through the driver.
sluice_library(sluice_journal_kafka
  SOURCES kafka_inspection.cc kafka_journal.cc kafka_topic_rules.cc
  DEPS sluice_kafka)

sluice_test(journal_kafka_test
  SOURCES kafka_topic_rules_test.cc
  DEPS sluice_journal_kafka)

if(SLUICE_TESTS)
  sluice_executable(kafka_journal_driver SOURCES kafka_journal_driver.cc DEPS sluice_journal_kafka)
endif()
