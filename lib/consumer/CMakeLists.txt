# The consumer library; see README.md.
find_package(nlohmann_json REQUIRED)

# The connection to a service, and its resources.
set(broker_sources src/dead_letter_topic.cc src/names.cc src/pubsub.cc src/pubsub_place.cc src/topology.cc)

# Codecs, publisher, middleware.
set(codec_sources
  src/codec.cc src/deduplicate.cc src/json.cc src/json_errors.cc src/log_outcomes.cc src/publish_limits.cc
  src/publisher.cc src/schema_reader.cc src/throttle.cc src/trace.cc)

# Handlers and their messages.
set(consumer_sources
  src/consumer.cc src/dead_letter.cc src/handler_pool.cc src/key_queues.cc src/message.cc
  src/middleware_chain.cc src/parked_messages.cc src/prefetch.cc src/retry_backoff.cc src/runner.cc src/runner_calls.cc
  src/runner_pause.cc src/settings.cc src/settler.cc src/stats.cc)

sluice_library(sluice_consumer
  SOURCES ${broker_sources} ${codec_sources} ${consumer_sources}
  DEPS sluice_gcp sluice_avro sluice_base sluice_env nlohmann_json::nlohmann_json absl::any_invocable absl::flat_hash_map
    absl::inlined_vector Threads::Threads)
target_include_directories(sluice_consumer PUBLIC "$<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>")
sluice_package_libraries(sluice_consumer)
sluice_package_headers("${CMAKE_CURRENT_SOURCE_DIR}/include")

# A broker inside the process, and the checks of brokers: for tests of consumers.
sluice_library(sluice_consumer_testing
  SOURCES
    src/conformance/conformance.cc src/conformance/delivery_checks.cc src/conformance/resource_checks.cc
    src/conformance/settlement_checks.cc src/conformance/trial.cc
    src/local/callback_thread.cc src/local/local_receiver.cc src/local/local_service.cc src/local/local_timers.cc
    src/local_broker.cc
  DEPS sluice_consumer sluice_api_pubsub sluice_core sluice_env Threads::Threads)
target_include_directories(sluice_consumer_testing PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}/src")

sluice_package_libraries(sluice_consumer_testing sluice_core sluice_api sluice_api_pubsub sluice_schemas)

sluice_test(consumer_test
  SOURCES
    ../../docs/examples/testing_a_consumer.cc ../gcp/tests/strict_service.cc src/conformance/conformance_test.cc
    src/local/local_broker_test.cc tests/codec_test.cc tests/key_queues_test.cc tests/lifecycle_test.cc
    tests/middlewares_test.cc tests/outcomes_test.cc tests/prefetch_test.cc tests/publisher_test.cc
    tests/pubsub_place_test.cc tests/pubsub_test.cc tests/scheduling_test.cc tests/schema_reader_test.cc
    tests/settings_test.cc tests/system_timers_test.cc tests/topology_test.cc tests/typed_messages_test.cc
  DEPS sluice_consumer sluice_net_testing sluice_consumer_testing
  INCLUDES "${CMAKE_CURRENT_SOURCE_DIR}/src" "${PROJECT_SOURCE_DIR}/lib/gcp/tests")
