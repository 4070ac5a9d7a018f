# The journal in a Kafka topic. tests/cluster/journal_test.py tests it with real brokers, through the driver.
sluice_library(sluice_journal_kafka
  SOURCES kafka_journal.cc kafka_topic_rules.cc
  DEPS sluice_kafka)

sluice_test(journal_kafka_test
  SOURCES kafka_topic_rules_test.cc
  DEPS sluice_journal_kafka)

if(SLUICE_TESTS)
  sluice_executable(kafka_journal_driver SOURCES kafka_journal_driver.cc DEPS sluice_journal_kafka)
endif()
