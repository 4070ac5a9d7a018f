# Benchmarks. `make bench` and `make soak` build them, as the target `benchmarks`.
set(SLUICE_SPEAKS_API ON)
if(NOT SLUICE_CORE_ONLY)
  sluice_executable(sluice_bench_http_sink SOURCES http_sink.cc DEPS fmt::fmt)
  sluice_executable(sluice_bench_curl_loop SOURCES curl_loop.cc DEPS fmt::fmt CURL::libcurl)
  sluice_executable(sluice_bench_sink_writer SOURCES sink_writer.cc DEPS sluice_sink_client)
  sluice_executable(sluice_bench_sink_routes SOURCES sink_routes.cc DEPS sluice_sink_client)
  sluice_executable(sluice_bench_consume_load SOURCES consume_load.cc DEPS sluice_consumer fmt::fmt)
  foreach(driver sink_routes consume_load)
    sluice_link_archives(sluice_bench_${driver})
    if(SLUICE_JEMALLOC_LIBRARY)  # the allocator of `sluice sink` and `sluice consume`
      target_link_libraries(sluice_bench_${driver} PRIVATE "${SLUICE_JEMALLOC_LIBRARY}")
    endif()
  endforeach()
  sluice_executable(sluice_bench_work_queue SOURCES work_queue.cc DEPS sluice_workqueue)
  sluice_executable(sluice_bench_access
    SOURCES access_check.cc "${PROJECT_SOURCE_DIR}/src/access/testing/token_signer.cc"
    DEPS sluice_access sluice_front sluice_proto_messages fmt::fmt)
  sluice_executable(sluice_bench_outbound SOURCES outbound_check.cc DEPS sluice_dispatch)
  sluice_executable(sluice_bench_signature SOURCES signature.cc DEPS sluice_dispatch)
  if(SLUICE_JEMALLOC_LIBRARY)  # the allocator of the server
    target_link_libraries(sluice_bench_signature PRIVATE "${SLUICE_JEMALLOC_LIBRARY}")
  endif()
  find_package(CLI11 REQUIRED)
  sluice_executable(sluice_bench_create_load
    SOURCES create_load.cc DEPS sluice_proto_pubsub CLI11::CLI11 fmt::fmt)
  sluice_executable(sluice_bench_deliver_load
    SOURCES deliver_load.cc DEPS sluice_proto_pubsub CLI11::CLI11 fmt::fmt)
  sluice_executable(sluice_bench_publisher_load SOURCES publisher_load.cc DEPS sluice_consumer fmt::fmt)
  sluice_link_archives(sluice_bench_publisher_load)
  sluice_executable(sluice_bench_idle_streams
    SOURCES idle_streams.cc DEPS sluice_proto_pubsub CLI11::CLI11)
  sluice_executable(sluice_bench_rest_load
    SOURCES rest_load.cc DEPS CLI11::CLI11 fmt::fmt absl::strings absl::time)
  sluice_executable(sluice_bench_echo SOURCES echo_server.cc DEPS sluice_proto CLI11::CLI11)
  sluice_link_archives(sluice_bench_echo GRPC)  # linked like the server, for comparable results
  sluice_executable(sluice_bench_net_client
    SOURCES net_client_load.cc DEPS sluice_net_client sluice_proto_messages CLI11::CLI11)
  sluice_link_archives(sluice_bench_net_client)
  sluice_executable(sluice_bench_paced_load
    SOURCES paced_load.cc DEPS sluice_net_client sluice_proto_messages CLI11::CLI11)
  sluice_link_archives(sluice_bench_paced_load)
  foreach(driver create_load deliver_load rest_load net_client sink_routes)
    target_include_directories(sluice_bench_${driver} PRIVATE "${PROJECT_SOURCE_DIR}")
  endforeach()

  sluice_executable(sluice_bench_link SOURCES ../tests/support/link.cc)

  add_library(sluice_bench_slow_names MODULE slow_names.cc)
  add_library(sluice_bench_fast_forward MODULE fast_forward.cc)

  get_directory_property(programs BUILDSYSTEM_TARGETS)
  set_target_properties(${programs} PROPERTIES EXCLUDE_FROM_ALL ON)
  add_custom_target(benchmarks)
  add_dependencies(benchmarks ${programs})
endif()
