# The work queue on object storage. Depends only on base and env; connections to Cloud Storage are a
# target of their own.
find_package(nlohmann_json REQUIRED)
find_package(SQLite3 REQUIRED)
set(SLUICE_SPEAKS_API OFF)

sluice_library(sluice_workqueue
  SOURCES
    src/candidates.cc src/census.cc src/claim.cc src/claiming.cc src/cloud_json.cc
    src/cloud_store.cc src/dead_letter_index.cc src/deletion.cc
    src/dispatcher.cc src/empty_check.cc src/enqueue.cc src/folder_database.cc src/folder_store.cc src/hints.cc
    src/key.cc src/key_metadata.cc src/outage.cc
    src/lease_keeper.cc src/memory_store.cc src/metrics.cc src/object_store.cc src/outcome.cc
    src/queue.cc src/retrying_store.cc src/settlement.cc src/sharded_store.cc src/shortlist.cc
    src/space_reserve.cc src/sqlite.cc src/sweep.cc src/transitions.cc
  DEPS sluice_base sluice_env absl::cord absl::flat_hash_map absl::flat_hash_set
    nlohmann_json::nlohmann_json SQLite3::SQLite3 Threads::Threads)
target_include_directories(sluice_workqueue PUBLIC "$<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>")
sluice_package_libraries(sluice_workqueue)
sluice_package_headers("${CMAKE_CURRENT_SOURCE_DIR}/include")

sluice_library(sluice_workqueue_cloud
  SOURCES src/cloud_transport.cc src/open_queue.cc
  DEPS sluice_workqueue sluice_gcp_rest)
sluice_package_libraries(sluice_workqueue_cloud)

# Receiver, worker and the client of workers, with the network server.
if(TARGET sluice_listener)  # not in a build of parts
  sluice_library(sluice_workqueue_service
    SOURCES
      src/service/failure_events.cc src/service/key_coalescer.cc src/service/outcome_wire.cc
      src/service/receiver.cc src/service/service_server.cc
      src/service/worker.cc src/service/worker_client.cc src/service/worker_runs.cc
    DEPS sluice_workqueue sluice_listener sluice_gcp nlohmann_json::nlohmann_json sluice_proto_messages
      sluice_proto_workqueue_messages)
  target_include_directories(sluice_workqueue_service PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}/src")
  sluice_package_libraries(sluice_workqueue_service sluice_listener sluice_listener_services
    sluice_proto_reflection_messages sluice_proto_workqueue_messages)

  set(more_tests
    SOURCES
      src/service/failure_events_test.cc src/service/key_coalescer_test.cc src/service/outcome_wire_test.cc
      src/service/receiver_test.cc src/service/worker_client_test.cc
      src/service/worker_test.cc
    DEPS sluice_workqueue_service sluice_net_testing)
endif()
sluice_test(workqueue_test OPTIMISED  # work_queue_conditions runs it, too
  SOURCES
    src/cloud_store_test.cc src/dead_letter_index_test.cc src/dispatcher_limits_test.cc src/dispatcher_test.cc
    src/deletion_test.cc src/empty_check_test.cc
    src/folder_store_test.cc src/key_metadata_test.cc src/key_test.cc
    src/killed_steps_test.cc src/lease_keeper_test.cc src/metrics_test.cc src/object_store_test.cc src/outage_test.cc
    src/queue_test.cc src/races_test.cc src/retrying_store_test.cc src/sharded_store_test.cc src/shortlist_test.cc
    src/system_defaults_test.cc src/transitions_test.cc src/testing/strict_cloud.cc
  DEPS sluice_workqueue sluice_env_sync_watch
  INCLUDES "${CMAKE_CURRENT_SOURCE_DIR}/src"
  ${more_tests})
