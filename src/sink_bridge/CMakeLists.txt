# sluice-sink-bridge, the helper process of stream processors that are not written in C++.
if(SLUICE_CORE_ONLY OR NOT SLUICE_HAS_MESSAGES)
  return()
endif()
set(SLUICE_SPEAKS_API ON)

sluice_executable(sluice_sink_bridge
  SOURCES
    committer_session.cc dead_letter_session.cc encoded_records.cc frame_input.cc frame_output.cc
    main.cc metrics_report.cc open_request.cc sink_options.cc writer_session.cc
  DEPS sluice_sink_client sluice_sink_staged)
target_include_directories(sluice_sink_bridge PRIVATE "${PROJECT_SOURCE_DIR}/lib" "${PROJECT_SOURCE_DIR}/lib/sink/src")
set_target_properties(sluice_sink_bridge PROPERTIES OUTPUT_NAME sluice-sink-bridge)
target_link_options(sluice_sink_bridge PRIVATE -s)  # it is copied to each machine of a cluster
sluice_link_static(sluice_sink_bridge)
# For packages that contain the program: the licences of the libraries that it contains. Only Debian and its
# relatives keep them where they are found.
find_program(SLUICE_DPKG dpkg)
if(SLUICE_DPKG)
  set(more_packages "")
  find_package(OpenSSL REQUIRED)
  if(OPENSSL_VERSION VERSION_GREATER_EQUAL 3.2)
    list(APPEND more_packages libzstd-dev)
  endif()
  add_custom_command(TARGET sluice_sink_bridge POST_BUILD VERBATIM
    COMMAND "${PROJECT_SOURCE_DIR}/packaging/notices" $<TARGET_FILE:sluice_sink_bridge> "${SLUICE_LIBRARY_ROOT}/"
      "${CMAKE_CURRENT_BINARY_DIR}/licenses/sluice-sink-bridge.txt"
      libabsl-dev libc-ares-dev libc6-dev libfmt-dev libnghttp2-dev libprotobuf-dev libssl-dev libstdc++6
      ${more_packages} nlohmann-json3-dev zlib1g-dev)
endif()

sluice_test(bridge_process_test
  SOURCES tests/bridge_process.cc tests/bridge_process_test.cc tests/dead_letter_process_test.cc
  DEPS sluice_base sluice_env sluice_proto_messages sluice_proto_pubsub_messages sluice_net_testing
  INCLUDES "${PROJECT_SOURCE_DIR}/lib" "${CMAKE_CURRENT_SOURCE_DIR}/tests"
  DEFINITIONS SLUICE_SINK_BRIDGE="$<TARGET_FILE:sluice_sink_bridge>"
  PROGRAMS sluice_sink_bridge)
