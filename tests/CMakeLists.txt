# Tests of the real binary with real clients. They use ephemeral loopback ports.
if(SLUICE_CORE_ONLY)
  return()
endif()

set(SLUICE_PYTHON "${SLUICE_DEPS_DIR}/venv/bin/python")

# These also run against a server with sanitizers. Many others rely on the speed and memory use of an ordinary server.
set(sanitized_suites "^(cluster|shards_.*|(conformance|v2beta3)_python_(grpc|rest)|[a-z]+_python|pubsub_python_[a-z]+)$")

# A cluster survives the failure of a node, so reports are collected in files, and any of them fails a final test.
set(sanitizer_reports "${CMAKE_CURRENT_BINARY_DIR}/sanitizer-report")
if(SLUICE_SANITIZE)
  add_test(NAME no_sanitizer_reports COMMAND sh -c "! { cat \"$0\".* 2>/dev/null && rm \"$0\".*; }" "${sanitizer_reports}")
  set_tests_properties(no_sanitizer_reports PROPERTIES FIXTURES_CLEANUP sanitizer_reports)
endif()

# BOTH_MODES adds NAME_strict to `make soak`: the same test, whose servers inherit the setting `strict`.
function(sluice_binary_test name)
  cmake_parse_arguments(ARG BOTH_MODES "TIMEOUT;SKIP" "COMMAND;LABELS;ENVIRONMENT" ${ARGN})
  if(SLUICE_SANITIZE)
    if(name MATCHES "${sanitized_suites}")
      set(ARG_LABELS server)
    else()
      set(ARG_LABELS soak-only)  # The presets with sanitizers exclude this label.
    endif()
    math(EXPR ARG_TIMEOUT "4 * ${ARG_TIMEOUT}")
  endif()
  add_test(NAME ${name} COMMAND ${ARG_COMMAND})
  set_tests_properties(${name} PROPERTIES
    TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS}" ENVIRONMENT "${ARG_ENVIRONMENT}")
  if(SLUICE_SANITIZE)
    set(redirect "path_list_append:log_path=${sanitizer_reports}.${name}")
    set_tests_properties(${name} PROPERTIES
      FIXTURES_REQUIRED sanitizer_reports ENVIRONMENT_MODIFICATION "ASAN_OPTIONS=${redirect};UBSAN_OPTIONS=${redirect}")
  endif()
  if(DEFINED ARG_SKIP)
    set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE ${ARG_SKIP})
  endif()
  if(ARG_BOTH_MODES)
    sluice_binary_test(${name}_strict COMMAND ${ARG_COMMAND} ENVIRONMENT ${ARG_ENVIRONMENT} SLUICE_STRICT=true
      LABELS soak-only strict TIMEOUT ${ARG_TIMEOUT} SKIP ${ARG_SKIP})
  endif()
endfunction()

foreach(transport grpc rest)
  foreach(suite conformance v2beta3)
    sluice_binary_test(${suite}_python_${transport} BOTH_MODES
      COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/conformance/python/${suite}_test.py"
        --server "$<TARGET_FILE:sluice>" --transport ${transport}
      LABELS conformance TIMEOUT 300)
  endforeach()
endforeach()

foreach(suite differences strict)
  sluice_binary_test(${suite}_python
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/conformance/python/${suite}_test.py"
      --server "$<TARGET_FILE:sluice>"
    LABELS conformance TIMEOUT 300)
endforeach()

foreach(suite dispatch errors)
  sluice_binary_test(${suite}_python BOTH_MODES
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/conformance/python/${suite}_test.py"
      --server "$<TARGET_FILE:sluice>"
    LABELS conformance TIMEOUT 300)
endforeach()

foreach(suite resources publish delivery stream replay push rest examples)
  sluice_binary_test(pubsub_python_${suite} BOTH_MODES
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/conformance/python/pubsub_${suite}_test.py"
      --server "$<TARGET_FILE:sluice>"
    LABELS conformance TIMEOUT 300)
endforeach()

set(SLUICE_NODE node)  # It may be installed after the configuration.
foreach(transport grpc rest)
  sluice_binary_test(conformance_node_${transport} BOTH_MODES
    COMMAND "${SLUICE_NODE}" --test "${CMAKE_CURRENT_SOURCE_DIR}/conformance/node/conformance_test.mjs"
    ENVIRONMENT "METADATA_SERVER_DETECTION=none;SLUICE_BINARY=$<TARGET_FILE:sluice>"
      "SLUICE_NODE_MODULES=${SLUICE_DEPS_DIR}/npm/node_modules" "SLUICE_TRANSPORT=${transport}"
    LABELS conformance TIMEOUT 300)
endforeach()

sluice_binary_test(pubsub_node BOTH_MODES
  COMMAND "${SLUICE_NODE}" --test "${CMAKE_CURRENT_SOURCE_DIR}/conformance/node/pubsub_test.mjs"
  ENVIRONMENT "METADATA_SERVER_DETECTION=none;SLUICE_BINARY=$<TARGET_FILE:sluice>"
    "SLUICE_NODE_MODULES=${SLUICE_DEPS_DIR}/node/node_modules"
  LABELS conformance TIMEOUT 300)

# The web pages in a browser. pages/screenshots.mjs takes the pictures of the manual.
sluice_binary_test(pages_browser
  COMMAND "${SLUICE_NODE}" "${CMAKE_CURRENT_SOURCE_DIR}/pages/pages_test.mjs"
    --server "$<TARGET_FILE:sluice>" --modules "${SLUICE_DEPS_DIR}/pages/node_modules"
  LABELS admin TIMEOUT 900 SKIP 77)

# Each of these tests runs over gRPC and REST. Exit code 77 means "skipped": a dependency is not installed.
sluice_binary_test(conformance_go BOTH_MODES
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/conformance/go/run" "${SLUICE_DEPS_DIR}/go" "$<TARGET_FILE:sluice>"
  LABELS conformance TIMEOUT 300 SKIP 77)
sluice_binary_test(pubsub_rust BOTH_MODES
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/conformance/rust/run" "${SLUICE_DEPS_DIR}/rust" "$<TARGET_FILE:sluice>"
  LABELS soak-only TIMEOUT 300 SKIP 77)
foreach(mode default strict)
  sluice_binary_test(terraform_${mode}
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/terraform/terraform_test.py"
      --server "$<TARGET_FILE:sluice>" --tofu "${SLUICE_DEPS_DIR}/tofu" --mode ${mode}
    LABELS soak-only TIMEOUT 900 SKIP 77)
endforeach()
sluice_binary_test(conformance_java BOTH_MODES
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/conformance/java/run" "${SLUICE_DEPS_DIR}/java/lib"
    "$<TARGET_FILE:sluice>" ConformanceTest PubsubTest
  LABELS conformance TIMEOUT 300 SKIP 77)

# Idle subscribers and the burn-in test. They are short in ordinary runs; `make soak` sets their duration with
# SLUICE_SOAK_..._SECONDS.
foreach(run ";conformance;300" "_soak;soak-only;86400")
  list(GET run 0 suffix)
  list(GET run 1 label)
  list(GET run 2 seconds)
  sluice_binary_test(idle${suffix}_java
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/conformance/java/run" "${SLUICE_DEPS_DIR}/java/lib"
      "$<TARGET_FILE:sluice>" IdleTest
    LABELS ${label} TIMEOUT ${seconds} SKIP 77)
  sluice_binary_test(idle${suffix}_node
    COMMAND "${SLUICE_NODE}" --test "${CMAKE_CURRENT_SOURCE_DIR}/conformance/node/idle_test.mjs"
    ENVIRONMENT "METADATA_SERVER_DETECTION=none;SLUICE_BINARY=$<TARGET_FILE:sluice>"
      "SLUICE_NODE_MODULES=${SLUICE_DEPS_DIR}/node/node_modules"
    LABELS ${label} TIMEOUT ${seconds})
  sluice_binary_test(burn_in${suffix}
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/burn_in/burn_in_test.py"
      --server "$<TARGET_FILE:sluice>"
    LABELS ${label} TIMEOUT ${seconds})
endforeach()
set_tests_properties(burn_in burn_in_soak PROPERTIES RUN_SERIAL ON)  # They judge latencies.
sluice_binary_test(burn_in_demands
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/burn_in/demands_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS conformance TIMEOUT 120)

# The transport against the protocols' own tests, which tools/bootstrap builds.
sluice_executable(sluice_interop_server
  SOURCES conformance/interop/server.cc conformance/interop/test_service.cc
  # All of the last: a file that has only services is else not linked, nor known to reflection.
  DEPS sluice_listener_services sluice_net_testing
       "$<LINK_LIBRARY:WHOLE_ARCHIVE,sluice_proto_interop_messages>")
sluice_binary_test(conformance_http2
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/conformance/http2/http2_test.py"
    --server "$<TARGET_FILE:sluice_interop_server>" --h2spec "${SLUICE_DEPS_DIR}/go/bin/h2spec"
  LABELS conformance TIMEOUT 300 SKIP 77)
sluice_binary_test(conformance_interop
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/conformance/interop/interop_test.py"
    --server "$<TARGET_FILE:sluice_interop_server>" --client "${SLUICE_DEPS_DIR}/go/bin/client"
  LABELS conformance TIMEOUT 300 SKIP 77)
sluice_binary_test(conformance_reflection
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/conformance/interop/reflection_test.py"
    --server "$<TARGET_FILE:sluice_interop_server>" --sluice "$<TARGET_FILE:sluice>"
  LABELS conformance TIMEOUT 120)

sluice_binary_test(conformance_gcloud BOTH_MODES
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/conformance/gcloud/gcloud_test.py"
    --server "$<TARGET_FILE:sluice>" Gcloud
  LABELS conformance TIMEOUT 300 SKIP 77)
sluice_binary_test(conformance_gcloud_beta
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/conformance/gcloud/gcloud_test.py"
    --server "$<TARGET_FILE:sluice>" GcloudBeta
  LABELS soak-only TIMEOUT 300 SKIP 77)

# Runs with a project in Google's service, and is skipped without one. The same tests always run with Sluice.
set(google_test "${CMAKE_CURRENT_SOURCE_DIR}/conformance/google/google_test.py")
sluice_binary_test(conformance_google
  COMMAND "${SLUICE_PYTHON}" "${google_test}"
  LABELS conformance TIMEOUT 900 SKIP 77)
sluice_binary_test(conformance_google_questions BOTH_MODES
  COMMAND "${SLUICE_PYTHON}" "${google_test}" --server "$<TARGET_FILE:sluice>"
  LABELS conformance TIMEOUT 120)

set(google_pubsub_test "${CMAKE_CURRENT_SOURCE_DIR}/conformance/google/google_pubsub_test.py")
sluice_binary_test(conformance_google_pubsub
  COMMAND "${SLUICE_PYTHON}" "${google_pubsub_test}"
  LABELS conformance TIMEOUT 900 SKIP 77)
sluice_binary_test(conformance_google_pubsub_questions BOTH_MODES
  COMMAND "${SLUICE_PYTHON}" "${google_pubsub_test}" --server "$<TARGET_FILE:sluice>"
  LABELS conformance TIMEOUT 120)

set(google_sink_test "${CMAKE_CURRENT_SOURCE_DIR}/conformance/google/google_sink_test.py")
sluice_binary_test(conformance_google_sink
  COMMAND "${SLUICE_PYTHON}" "${google_sink_test}" --sink "$<TARGET_FILE:sluice>"
  LABELS conformance TIMEOUT 900 SKIP 77)
sluice_binary_test(conformance_google_sink_here
  COMMAND "${SLUICE_PYTHON}" "${google_sink_test}" --sink "$<TARGET_FILE:sluice>" --sluice
  LABELS conformance TIMEOUT 120)

foreach(suite access access_methods client_identity commands daily_commands dead_letters deliveries https operations failure_commands parser_limits
    audit flow_control history http_in_practice jobs project_hints queue_faults removals reset restarts reverse_proxy scheduled_backups signatures unique_ids wrong_server)
  sluice_binary_test(${suite}
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/admin/${suite}_test.py"
      --server "$<TARGET_FILE:sluice>"
    LABELS admin TIMEOUT 300)
endforeach()

sluice_binary_test(reset_soak
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/admin/reset_test.py"
    --server "$<TARGET_FILE:sluice>" --resets 10000 Reset.test_memory_does_not_grow
  LABELS soak-only TIMEOUT 900)

foreach(suite settings faults explain)
  sluice_binary_test(pubsub_${suite}
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/admin/pubsub_${suite}_test.py"
      --server "$<TARGET_FILE:sluice>"
    LABELS admin TIMEOUT 300)
endforeach()

# Changes the time of day of a server.
add_library(clock_shift MODULE support/clock_shift.cc)
sluice_binary_test(clock
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/admin/clock_test.py"
    --server "$<TARGET_FILE:sluice>" --clock-shift "$<TARGET_FILE:clock_shift>"
  LABELS admin TIMEOUT 300)

sluice_binary_test(full_disk
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/crash/full_disk_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS crash TIMEOUT 300 SKIP 77)

sluice_binary_test(disk_space
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/crash/disk_space_test.py"
    --server "$<TARGET_FILE:sluice>" --tasks 10000 DiskSpace.test_a_deleted_queue_frees_space_after_a_restart
  LABELS crash TIMEOUT 300)
sluice_binary_test(disk_space_soak
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/crash/disk_space_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS soak-only TIMEOUT 3600)

sluice_binary_test(compaction
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/crash/compaction_test.py" --server "$<TARGET_FILE:sluice>"
  LABELS crash TIMEOUT 300)
sluice_binary_test(ninety_days_soak
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/crash/ninety_days_test.py" --server "$<TARGET_FILE:sluice>"
  LABELS soak-only TIMEOUT 3600)

sluice_binary_test(log_loss
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/crash/log_loss_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS crash TIMEOUT 300)

sluice_binary_test(released_data
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/released/released_test.py"
    --server "$<TARGET_FILE:sluice>" --clock-shift "$<TARGET_FILE:clock_shift>"
  LABELS conformance TIMEOUT 300)

foreach(suite consumer/outage released/command_lines sink/mistakes)
  string(REPLACE / _ name ${suite})
  sluice_binary_test(${name}
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/${suite}_test.py" --server "$<TARGET_FILE:sluice>"
    LABELS admin TIMEOUT 600)
endforeach()

sluice_binary_test(released_work_queue
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/released/work_queue_test.py"
    --server "$<TARGET_FILE:sluice>" --clock-shift "$<TARGET_FILE:clock_shift>"
  LABELS workqueue TIMEOUT 120)

sluice_test(released_program_31e0897
  SOURCES released/program_31e0897_test.cc released/public_headers_test.cc
  DEPS sluice_sink_client sluice_gcp_grpc)

foreach(suite bad_input web_pages firebase iam)
  sluice_binary_test(rest_${suite}
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/rest/${suite}_test.py"
      --server "$<TARGET_FILE:sluice>"
    LABELS rest TIMEOUT 300)
endforeach()

sluice_binary_test(consume
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/consumer/consume_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS conformance TIMEOUT 300)
# SLUICE_SOAK_ROUNDS sets the number of kills; 4 without it.
sluice_binary_test(kill_rounds
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/crash/kill_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS crash TIMEOUT 1800)

# SLUICE_SOAK_ROUNDS sets the number of kills; 4 without it.
sluice_binary_test(pubsub_kill_rounds
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/crash/pubsub_kill_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS crash TIMEOUT 1800)

# SLUICE_SOAK_ROUNDS sets the number of stops; 4 without it.
sluice_binary_test(stop_rounds
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/crash/stop_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS crash TIMEOUT 600)

sluice_binary_test(quickstart_kill
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/crash/quickstart_test.py"
    --server "$<TARGET_FILE:sluice>" --node "${SLUICE_NODE}"
    --node-modules "${SLUICE_DEPS_DIR}/npm/node_modules"
  ENVIRONMENT "METADATA_SERVER_DETECTION=none"
  LABELS crash TIMEOUT 300)

sluice_binary_test(sink_python
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/sink/sink_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS sink TIMEOUT 300)

# SLUICE_SOAK_ROUNDS sets the number of kills.
sluice_binary_test(sink_outbox
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/sink/outbox_test.py" --server "$<TARGET_FILE:sluice>"
  LABELS crash TIMEOUT 1800)

sluice_binary_test(sink_outbox_service
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/sink/outbox_service_test.py" --server "$<TARGET_FILE:sluice>"
  LABELS crash TIMEOUT 1800)

sluice_binary_test(sink_recovery
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/sink/recovery_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS sink TIMEOUT 300)

sluice_binary_test(sink_pubsub_python
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/sink/pubsub_sink_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS sink TIMEOUT 300)

# SLUICE_SOAK_SINK_ROUNDS sets the number of rounds a mode; 4 without it.
sluice_binary_test(sink_kill_rounds
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/crash/sink_kill_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS crash TIMEOUT 1800)

sluice_binary_test(work_queue
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/workqueue/work_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS workqueue TIMEOUT 300)
sluice_binary_test(work_queue_full_disk
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/workqueue/full_disk_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS workqueue TIMEOUT 300 SKIP 77)

# SLUICE_SOAK_ROUNDS sets the number of rounds; 3 without it.
sluice_binary_test(work_queue_kill_rounds
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/workqueue/kill_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS crash TIMEOUT 1800)

# Receiver, dispatchers and workers as processes of their own.
sluice_executable(workqueue_recording_worker
  SOURCES workqueue/recording_worker.cc
  DEPS sluice_workqueue_service)
sluice_executable(workqueue_example_worker
  SOURCES ../docs/examples/worker.cc
  DEPS sluice_workqueue_service)
set(work_services --server "$<TARGET_FILE:sluice>" --worker "$<TARGET_FILE:workqueue_recording_worker>")
sluice_binary_test(work_services
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/workqueue/services_test.py" ${work_services}
    --example "$<TARGET_FILE:workqueue_example_worker>"
  LABELS workqueue TIMEOUT 300)
sluice_binary_test(work_takeover
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/workqueue/takeover_test.py" ${work_services}
  LABELS workqueue TIMEOUT 120)
sluice_binary_test(work_takeover_soak
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/workqueue/takeover_test.py" ${work_services} --lease 60
  LABELS soak-only TIMEOUT 300)
# SLUICE_SOAK_ROUNDS sets the number of rounds; 3 without it.
sluice_binary_test(work_services_kill_rounds
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/workqueue/services_kill_test.py" ${work_services}
  LABELS crash TIMEOUT 1800)

sluice_binary_test(work_queue_kill_rounds_cloud
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/workqueue/kill_test.py"
    --server "$<TARGET_FILE:sluice>" --cloud-server "$<TARGET_FILE:workqueue_cloud_server>"
  LABELS soak-only TIMEOUT 1800)

sluice_binary_test(work_queue_conditions
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/workqueue/conditions_test.py"
    --tests "$<TARGET_FILE:workqueue_test>"
  LABELS workqueue TIMEOUT 120)

sluice_test(workqueue_cloud_test
  SOURCES workqueue/cloud_store_test.cc ../lib/workqueue/src/testing/strict_cloud.cc
  DEPS sluice_workqueue_cloud sluice_net_testing)
sluice_executable(workqueue_cloud_server
  SOURCES workqueue/cloud_server.cc ../lib/workqueue/src/testing/strict_cloud.cc
  DEPS sluice_workqueue sluice_net_testing)
foreach(target workqueue_cloud_test workqueue_cloud_server)
  target_include_directories(${target}
    PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/lib/workqueue/src")
endforeach()

sluice_binary_test(work_queue_cloud
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/workqueue/cloud_test.py"
    --server "$<TARGET_FILE:sluice>" --cloud-server "$<TARGET_FILE:workqueue_cloud_server>"
    --fake-gcs-server "${SLUICE_DEPS_DIR}/go/bin/fake-gcs-server"
  LABELS workqueue TIMEOUT 300)

# The consumer framework with real services.
sluice_executable(consumer_conformance
  SOURCES consumer/conformance.cc
  DEPS sluice_consumer_testing)
foreach(service "sluice;--server;$<TARGET_FILE:sluice>" "emulator;--emulator" "google;--google")
  list(POP_FRONT service name)
  sluice_binary_test(consumer_conformance_${name}
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/consumer/conformance_test.py"
      --checks "$<TARGET_FILE:consumer_conformance>" ${service}
    LABELS conformance TIMEOUT 300 SKIP 77)
endforeach()
sluice_executable(consumer_recording_consumer
  SOURCES consumer/recording_consumer.cc
  DEPS sluice_consumer)
# SLUICE_SOAK_ROUNDS sets the number of kills; 4 without it.
sluice_binary_test(consumer_kill_rounds
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/consumer/kill_test.py"
    --server "$<TARGET_FILE:sluice>" --consumer "$<TARGET_FILE:consumer_recording_consumer>"
  LABELS crash TIMEOUT 1800)

sluice_test_code(
  consumer_conformance consumer_recording_consumer sluice_interop_server workqueue_cloud_server
  workqueue_example_worker workqueue_recording_worker)

# One process, so that the brokers start once. Alone, since nodes and brokers that get no CPU are taken for dead.
sluice_binary_test(cluster
  COMMAND "${SLUICE_PYTHON}" -m unittest discover -v -s "${CMAKE_CURRENT_SOURCE_DIR}/cluster" -p "*_test.py"
  ENVIRONMENT "SLUICE_BINARY=$<TARGET_FILE:sluice>;PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/support"
    "SLUICE_CLOCK_SHIFT_LIBRARY=$<TARGET_FILE:clock_shift>" "SLUICE_JOURNAL_DRIVER=$<TARGET_FILE:journal_driver>"
  LABELS crash TIMEOUT 3600)
set_tests_properties(cluster PROPERTIES RUN_SERIAL ON)

# SLUICE_SOAK_ROUNDS sets the number of kills; 3 without it.
foreach(run "routing;admin" "lists;admin" "jobs;admin" "identity;admin" "failover;crash")
  list(POP_FRONT run name label)
  sluice_binary_test(shards_${name}
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/shards/${name}_test.py" -v
    ENVIRONMENT "SLUICE_BINARY=$<TARGET_FILE:sluice>;PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/support"
    LABELS ${label} TIMEOUT 1800)
endforeach()
set_tests_properties(shards_failover PROPERTIES RUN_SERIAL ON)  # like `cluster`

# The suites of the official clients against one address of three shards. SERVED lists the shards that must have served
# a method. Only QUICK ones are in `make test-clients`.
function(sluice_suite_on_shards name)
  cmake_parse_arguments(ARG QUICK "" "COMMAND;ENVIRONMENT;SERVED" ${ARGN})
  list(TRANSFORM ARG_SERVED PREPEND "--served=")
  set(label soak-only)
  if(ARG_QUICK)
    set(label conformance)
  endif()
  sluice_binary_test(${name}_shards
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/shards/run_suite.py"
      --server "$<TARGET_FILE:sluice>" ${ARG_SERVED} -- ${ARG_COMMAND}
    ENVIRONMENT METADATA_SERVER_DETECTION=none ${ARG_ENVIRONMENT}
    LABELS ${label} shards TIMEOUT 600 SKIP 77)
endfunction()

set(suites "${CMAKE_CURRENT_SOURCE_DIR}/conformance")
foreach(transport grpc rest)
  foreach(suite conformance v2beta3)
    sluice_suite_on_shards(${suite}_python_${transport} SERVED CreateQueue=a,b,main
      COMMAND "${SLUICE_PYTHON}" "${suites}/python/${suite}_test.py" --server {server} --transport ${transport})
  endforeach()
  sluice_suite_on_shards(conformance_node_${transport} SERVED CreateQueue=a,b,main
    COMMAND "${SLUICE_NODE}" --test "${suites}/node/conformance_test.mjs"
    ENVIRONMENT "SLUICE_NODE_MODULES=${SLUICE_DEPS_DIR}/npm/node_modules" "SLUICE_TRANSPORT=${transport}")
endforeach()
foreach(run "dispatch;a,b,main" "errors;a,b")
  list(POP_FRONT run suite shards)
  sluice_suite_on_shards(${suite}_python SERVED CreateQueue=${shards}
    COMMAND "${SLUICE_PYTHON}" "${suites}/python/${suite}_test.py" --server {server})
endforeach()
foreach(suite resources publish delivery stream replay push rest examples)
  sluice_suite_on_shards(pubsub_python_${suite} SERVED CreateSubscription=a
    COMMAND "${SLUICE_PYTHON}" "${suites}/python/pubsub_${suite}_test.py" --server {server})
endforeach()
sluice_suite_on_shards(pubsub_node SERVED Publish=a StreamingPull=a
  COMMAND "${SLUICE_NODE}" --test "${suites}/node/pubsub_test.mjs"
  ENVIRONMENT "SLUICE_NODE_MODULES=${SLUICE_DEPS_DIR}/node/node_modules")
sluice_suite_on_shards(conformance_go QUICK SERVED CreateQueue=a,b,main StreamingPull=b
  COMMAND "${suites}/go/run" "${SLUICE_DEPS_DIR}/go" {server})
sluice_suite_on_shards(conformance_java SERVED CreateQueue=a,b,main StreamingPull=b
  COMMAND "${suites}/java/run" "${SLUICE_DEPS_DIR}/java/lib" {server} ConformanceTest PubsubTest)

# These have servers of their own and time limits, need root, or may compile the previous release.
foreach(name network partition repair upgrade)
  sluice_binary_test(cluster_${name}
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/cluster/soak/${name}_test.py" -v
    ENVIRONMENT "SLUICE_BINARY=$<TARGET_FILE:sluice>"
      "PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/support:${CMAKE_CURRENT_SOURCE_DIR}/cluster"
    LABELS soak-only TIMEOUT 7200 SKIP 77)
  set_tests_properties(cluster_${name} PROPERTIES RUN_SERIAL ON)
endforeach()

# The libraries in a project of somebody else. Compiling them there takes minutes, so only `make soak` does it.
foreach(run "installed;package" "fetched_headers;package" "fetched;soak-only")
  list(GET run 0 way)
  list(GET run 1 label)
  sluice_binary_test(package_${way}
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/package/package_test.py"
      --build "${PROJECT_BINARY_DIR}" --deps "${SLUICE_DEPS_DIR}" ${way}
    LABELS ${label} TIMEOUT 1800)
endforeach()

# They take longest, and mostly wait: started first, they run beside tests that compute.
set_tests_properties(
  conformance_gcloud consumer_conformance_sluice consume consumer_kill_rounds consumer_outage full_disk idle_java idle_node kill_rounds
  pubsub_kill_rounds sink_kill_rounds wrong_server
  PROPERTIES COST 100)

sluice_binary_test(packaging
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/packaging/packages_test.py"
    --server "$<TARGET_FILE:sluice>"
  LABELS package TIMEOUT 600)

sluice_binary_test(packaging_npm
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/packaging/npm_test.py"
    --server "$<TARGET_FILE:sluice>" --deps "${SLUICE_DEPS_DIR}"
  LABELS package TIMEOUT 600)

sluice_binary_test(packaging_helm
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/packaging/helm_test.py"
    --server "$<TARGET_FILE:sluice>" --helm "${SLUICE_DEPS_DIR}/helm/bin/helm"
  LABELS package TIMEOUT 300 SKIP 77)

# It compiles the server once more: only in `make soak`.
sluice_binary_test(wheel_from_git
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/packaging/git_wheel_test" "${SLUICE_PYTHON}"
  LABELS soak-only TIMEOUT 3600)

# Runs systemd, which needs root and control groups: only in `make soak`.
sluice_binary_test(debian_service
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/packaging/service_test" "$<TARGET_FILE:sluice>"
  LABELS soak-only TIMEOUT 300 SKIP 77)

# In a new root of each release, which takes minutes: only in `make soak`.
foreach(release bookworm trixie)
  sluice_binary_test(debian_package_on_${release}
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/packaging/debian_test" "$<TARGET_FILE:sluice>" ${release}
      "${SLUICE_PYTHON}"
    LABELS soak-only TIMEOUT 1800 SKIP 77)
  sluice_binary_test(make_run_on_${release}
    COMMAND "${PROJECT_SOURCE_DIR}/bench/first-run" --release ${release} "${CMAKE_CURRENT_BINARY_DIR}/first-run-${release}" HEAD
    LABELS soak-only TIMEOUT 7200 SKIP 2)
endforeach()

# Other compilers, libraries and architectures. Each compiles the server again.
foreach(run "make_test_on_trixie;trixie;make-test" "make_run_without_root;bookworm;without-root")
  list(POP_FRONT run name)
  sluice_binary_test(${name}
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/portability/new_root_test" ${run}
    LABELS soak-only TIMEOUT 10800 SKIP 77)
endforeach()
sluice_binary_test(unit_tests_on_arm64
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/portability/arm64_test"
  LABELS soak-only TIMEOUT 7200)
sluice_binary_test(release_packages
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/packaging/release_test.py" --build "${PROJECT_BINARY_DIR}"
  LABELS soak-only TIMEOUT 10800)
set_tests_properties(make_test_on_trixie release_packages PROPERTIES RUN_SERIAL ON)

add_subdirectory(manual)
