# Clients of a Kafka topic, for the journal of a cluster and for `sluice sink`.
sluice_library(sluice_kafka_names SOURCES names.cc DEPS sluice_base absl::strings)

find_path(SLUICE_RDKAFKA_INCLUDE librdkafka/rdkafka.h REQUIRED)  # only the header: see library.h
sluice_library(sluice_kafka
  SOURCES client.cc leader_watch.cc leadership.cc library.cc properties.cc queries.cc reader.cc writer.cc
  DEPS sluice_kafka_names sluice_env absl::strings ${CMAKE_DL_LIBS})
target_include_directories(sluice_kafka SYSTEM PUBLIC "${SLUICE_RDKAFKA_INCLUDE}")

# What needs brokers is tested in tests/cluster.
sluice_test(kafka_test
  SOURCES leadership_test.cc names_test.cc properties_test.cc suspicion_test.cc
  DEPS sluice_kafka)
