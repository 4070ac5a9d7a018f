# Tests of the real binary with real clients. They use ephemeral loopback ports.
if(SLUICE_CORE_ONLY)
  return()
endif()

set(SLUICE_PYTHON "${SLUICE_DEPS_DIR}/venv/bin/python")

# These also run against a server with sanitizers. Many others rely on the speed and memory use of an ordinary server.
set(sanitized_suites "^(api_published|cluster|shards_.*|(conformance|v2beta3)_python_(grpc|rest)|[a-z]+_python|pubsub_python_[a-z]+)$")

# A cluster survives the failure of a node, so reports are collected in files, and any of them fails a final test.
set(sanitizer_reports "${CMAKE_CURRENT_BINARY_DIR}/sanitizer-report")
if(SLUICE_SANITIZE)
  add_test(NAME no_sanitizer_reports COMMAND sh -c "! { cat \"$0\".* 2>/dev/null && rm \"$0\".*; }" "${sanitizer_reports}")
  set_tests_properties(no_sanitizer_reports PROPERTIES FIXTURES_CLEANUP sanitizer_reports)
endif()

# sluice_binary_test(NAME COMMAND ... LABELS SUITE [soak] [TIMEOUT s] [SKIP code] [ENVIRONMENT ...] [PROGRAMS ...] [BOTH_MODES])
# PROGRAMS are the targets that the test needs but does not name in its command.
# BOTH_MODES adds NAME_strict to `make soak`: the same test, whose servers inherit the setting `strict`.
# A test of the suite `server` also gets NAME_many_cores in `make soak`, whose servers see 16 cores. The tests that are named
# *_rounds do not, because their servers always see that many.
function(sluice_binary_test name)
  cmake_parse_arguments(ARG BOTH_MODES "TIMEOUT;SKIP" "COMMAND;LABELS;ENVIRONMENT;PROGRAMS" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 600)
  endif()
  if(SLUICE_SANITIZE)
    if(NOT name MATCHES "${sanitized_suites}")
      set(ARG_LABELS soak-only)  # The presets with sanitizers exclude this label.
    endif()
    math(EXPR ARG_TIMEOUT "4 * ${ARG_TIMEOUT}")
  endif()
  set(environment ${ARG_ENVIRONMENT})
  if(NOT "soak-only" IN_LIST ARG_LABELS)  # There, one case is often the whole test.
    sluice_case_limit(${ARG_TIMEOUT} case_limit)
    list(APPEND environment ${case_limit})
  endif()
  list(TRANSFORM ARG_PROGRAMS REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE programs)
  add_test(NAME ${name} COMMAND ${ARG_COMMAND})
  set_tests_properties(${name} PROPERTIES
    TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS}" ENVIRONMENT "${environment}" REQUIRED_FILES "${programs}")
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
      LABELS soak-only TIMEOUT ${ARG_TIMEOUT} SKIP ${ARG_SKIP})
  endif()
  if("server" IN_LIST ARG_LABELS AND NOT name MATCHES "_rounds$")
    sluice_binary_test(${name}_many_cores COMMAND ${ARG_COMMAND} ENVIRONMENT ${ARG_ENVIRONMENT} TEST_MANY_CORES=1
      LABELS soak-only TIMEOUT ${ARG_TIMEOUT} SKIP ${ARG_SKIP} PROGRAMS ${ARG_PROGRAMS} other_machine)
  endif()
endfunction()

# sluice_pytest(NAME TESTS [OPTION ...] LABELS ...)   TESTS is a folder, a file or FILE::CASE under tests/.
# The options are those of pytest. The arguments from LABELS on are those of sluice_binary_test.
function(sluice_pytest name tests)
  sluice_binary_test(${name} SKIP 77
    COMMAND ${SLUICE_PYTEST} "${PROJECT_SOURCE_DIR}/tests/${tests}" "--server=$<TARGET_FILE:sluice>" ${ARGN})
endfunction()

sluice_pytest(api_published conformance/published_test.py LABELS clients soak TIMEOUT 60)

foreach(transport grpc rest)
  foreach(suite conformance v2beta3)
    sluice_pytest(${suite}_python_${transport} conformance/python/${suite}_test.py --transport=${transport}
      LABELS server BOTH_MODES)
  endforeach()
endforeach()
foreach(suite differences strict)
  sluice_pytest(${suite}_python conformance/python/${suite}_test.py LABELS server)
endforeach()
foreach(suite dispatch errors)
  sluice_pytest(${suite}_python conformance/python/${suite}_test.py LABELS server BOTH_MODES)
endforeach()
foreach(suite resources publish delivery stream replay push rest examples)
  sluice_pytest(pubsub_python_${suite} conformance/python/pubsub_${suite}_test.py LABELS server TIMEOUT 1200 BOTH_MODES)
endforeach()

set(SLUICE_NODE node)  # It may be installed after the configuration.
foreach(transport grpc rest)
  sluice_binary_test(conformance_node_${transport} BOTH_MODES
    COMMAND "${SLUICE_NODE}" --test "${CMAKE_CURRENT_SOURCE_DIR}/conformance/node/conformance_test.mjs"
    ENVIRONMENT "METADATA_SERVER_DETECTION=none;SLUICE_BINARY=$<TARGET_FILE:sluice>"
      "SLUICE_NODE_MODULES=${SLUICE_DEPS_DIR}/npm/node_modules" "SLUICE_TRANSPORT=${transport}"
    LABELS clients)
endforeach()

sluice_binary_test(pubsub_node BOTH_MODES
  COMMAND "${SLUICE_NODE}" --test "${CMAKE_CURRENT_SOURCE_DIR}/conformance/node/pubsub_test.mjs"
  ENVIRONMENT "METADATA_SERVER_DETECTION=none;SLUICE_BINARY=$<TARGET_FILE:sluice>"
    "SLUICE_NODE_MODULES=${SLUICE_DEPS_DIR}/node/node_modules"
  LABELS clients)

sluice_binary_test(backlog_node
  COMMAND "${SLUICE_NODE}" --test "${CMAKE_CURRENT_SOURCE_DIR}/conformance/node/backlog_test.mjs"
  ENVIRONMENT "METADATA_SERVER_DETECTION=none;SLUICE_BINARY=$<TARGET_FILE:sluice>"
    "SLUICE_NODE_MODULES=${SLUICE_DEPS_DIR}/node/node_modules"
  LABELS soak-only TIMEOUT 900)
sluice_pytest(backlog_all_clients conformance/backlog/backlog_test.py LABELS soak-only TIMEOUT 1800)

# The web pages in a browser. console/screenshots.mjs takes the pictures of the manual.
sluice_binary_test(pages_browser
  COMMAND "${SLUICE_NODE}" "${CMAKE_CURRENT_SOURCE_DIR}/console/pages_test.mjs"
    --server "$<TARGET_FILE:sluice>" --modules "${SLUICE_DEPS_DIR}/pages/node_modules"
  LABELS browser TIMEOUT 3600 SKIP 77)
foreach(suite lists edits copies)
  sluice_binary_test(pages_${suite}_soak
    COMMAND "${SLUICE_NODE}" "${CMAKE_CURRENT_SOURCE_DIR}/console/${suite}_suite.mjs" --soak
      --server "$<TARGET_FILE:sluice>" --modules "${SLUICE_DEPS_DIR}/pages/node_modules"
    LABELS soak-only TIMEOUT 1800 SKIP 77)
endforeach()

# Each of these tests runs over gRPC and REST. Exit code 77 means "skipped": a dependency is not installed.
sluice_binary_test(conformance_go BOTH_MODES
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/conformance/go/run" "${SLUICE_DEPS_DIR}/go" "$<TARGET_FILE:sluice>"
  LABELS clients)
sluice_binary_test(pubsub_rust BOTH_MODES
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/conformance/rust/run" "${SLUICE_DEPS_DIR}/rust" "$<TARGET_FILE:sluice>"
  LABELS soak-only SKIP 77)
sluice_binary_test(conformance_java BOTH_MODES
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/conformance/java/run" "${SLUICE_DEPS_DIR}/java/lib"
    "$<TARGET_FILE:sluice>" ConformanceTest PubsubTest
  LABELS clients SKIP 77)

sluice_pytest(terraform_default terraform/terraform_test.py LABELS soak-only TIMEOUT 900)
sluice_pytest(terraform_strict terraform/terraform_test.py LABELS soak-only TIMEOUT 900 ENVIRONMENT SLUICE_STRICT=true)

# Idle subscribers and the burn-in test. They are short in ordinary runs; `make soak` sets their duration with
# SLUICE_SOAK_..._SECONDS.
foreach(run ";clients;300" "_soak;soak-only;86400")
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
  sluice_pytest(burn_in${suffix} burn_in/burn_in_test.py LABELS ${label} TIMEOUT ${seconds})
endforeach()
set_tests_properties(burn_in burn_in_soak PROPERTIES RUN_SERIAL ON)  # They judge latencies.
sluice_pytest(burn_in_demands burn_in/demands_test.py LABELS clients TIMEOUT 120)

# The transport against the protocols' own tests, which tools/bootstrap builds.
sluice_executable(sluice_interop_server
  SOURCES conformance/interop/server.cc conformance/interop/test_service.cc
  # All of the last: a file that has only services is else not linked, nor known to reflection.
  DEPS sluice_listener_services sluice_net_testing
       "$<LINK_LIBRARY:WHOLE_ARCHIVE,sluice_proto_interop_messages>")
sluice_pytest(conformance_http2 conformance/http2/http2_test.py LABELS clients PROGRAMS sluice_interop_server)
sluice_pytest(conformance_interop conformance/interop/interop_test.py LABELS clients PROGRAMS sluice_interop_server)
sluice_pytest(conformance_reflection conformance/interop/reflection_test.py
  LABELS clients TIMEOUT 120 PROGRAMS sluice_interop_server)

sluice_pytest(conformance_gcloud conformance/gcloud/gcloud_test.py::Gcloud LABELS clients BOTH_MODES)
sluice_pytest(conformance_gcloud_beta conformance/gcloud/gcloud_test.py::GcloudBeta LABELS soak-only)

# With --google, these use a project in Google's service, and are skipped without one. They always run with Sluice.
foreach(suite google google_pubsub google_sink)
  sluice_pytest(conformance_${suite} conformance/google/${suite}_test.py --google LABELS clients TIMEOUT 900)
endforeach()
foreach(suite google google_pubsub)
  sluice_pytest(conformance_${suite}_questions conformance/google/${suite}_test.py LABELS server TIMEOUT 120 BOTH_MODES)
endforeach()
sluice_pytest(conformance_google_sink_here conformance/google/google_sink_test.py LABELS server TIMEOUT 120)

foreach(suite access access_methods access_roles api_keys audit client_identity commands daily_commands dead_letters deliveries failure_commands
    connection_reuse failing_batch flow_control help history http_in_practice https jobs keys odd_receivers openapi operations parser_limits project_hints pubsub_explain pubsub_faults
    pubsub_settings queue_faults queue_options removals reset restarts results scheduled_backups signatures tls_clients unique_ids
    erasure letter_edit sending_again status_commands time_run wrong_server)
  sluice_pytest(${suite} server/${suite}_test.py LABELS server)
endforeach()
sluice_pytest(blocked_log server/blocked_log_test.py LABELS server)
sluice_pytest(transfer_commands server/transfer_commands_test.py LABELS server)
sluice_pytest(command_connections server/command_connections_test.py LABELS server)
sluice_pytest(reverse_proxy server/reverse_proxy_test.py LABELS browser)
sluice_pytest(reset_soak server/reset_test.py::Reset::test_memory_does_not_grow --size=10000 LABELS soak-only TIMEOUT 900)

# Changes the time of day of a server.
add_library(clock_shift MODULE support/clock_shift.cc)
sluice_pytest(clock server/clock_test.py LABELS server PROGRAMS clock_shift)

# Shows a server less memory, more cores or a slower disk.
add_library(other_machine MODULE support/other_machine.cc)
sluice_pytest(small_memory server/small_memory_test.py LABELS server PROGRAMS other_machine)
sluice_pytest(stalls server/stalls_test.py LABELS server PROGRAMS other_machine)

sluice_pytest(messaging_combinations messaging LABELS server TIMEOUT 600 PROGRAMS other_machine)
sluice_pytest(messaging_combinations_soak messaging --soak LABELS soak-only TIMEOUT 7200)

foreach(suite compaction full_disk log_loss)
  sluice_pytest(${suite} crash/${suite}_test.py LABELS server soak)
endforeach()
sluice_pytest(disk_space crash/disk_space_test.py::DiskSpace::test_a_deleted_queue_frees_space_after_a_restart --size=10000
  LABELS server soak)
sluice_pytest(disk_space_soak crash/disk_space_test.py LABELS soak-only TIMEOUT 3600)
sluice_pytest(full_disk_on_ext4 crash/full_ext4_test.py LABELS soak-only TIMEOUT 3600)
sluice_pytest(declared_jobs server/declared_jobs_test.py LABELS server soak TIMEOUT 1800)
sluice_pytest(ninety_days_soak crash/ninety_days_test.py LABELS soak-only TIMEOUT 3600)

sluice_pytest(released_data released/released_test.py LABELS server PROGRAMS clock_shift)
sluice_pytest(released_work_queue released/work_queue_test.py LABELS server TIMEOUT 120 PROGRAMS clock_shift)

foreach(suite bad_input web_pages firebase iam)
  sluice_pytest(rest_${suite} rest/${suite}_test.py LABELS server)
endforeach()

# SLUICE_SOAK_ROUNDS sets the number of kills or stops in these and all other tests that are named *_rounds, and in those
# of the outbox. It is 3 to 10 by default. sink_kill_rounds reads SLUICE_SOAK_SINK_ROUNDS instead.
sluice_pytest(kill_rounds crash/kill_test.py LABELS server soak TIMEOUT 1800 PROGRAMS other_machine)
sluice_pytest(pubsub_kill_rounds crash/pubsub_kill_test.py LABELS server soak TIMEOUT 1800 PROGRAMS other_machine)
sluice_pytest(sink_kill_rounds crash/sink_kill_test.py LABELS server soak TIMEOUT 1800 PROGRAMS other_machine)
sluice_pytest(dead_letter_safety server/dead_letter_safety_test.py LABELS server)
sluice_pytest(stop_rounds crash/stop_test.py LABELS server soak TIMEOUT 600 PROGRAMS other_machine)
sluice_pytest(quickstart_kill crash/quickstart_test.py LABELS clients soak ENVIRONMENT METADATA_SERVER_DETECTION=none)

sluice_pytest(sink_python sink/sink_test.py LABELS server)
sluice_pytest(sink_pubsub_python sink/pubsub_sink_test.py LABELS server)
sluice_pytest(sink_mistakes sink/mistakes_test.py LABELS server TIMEOUT 600)
sluice_pytest(sink_bodies sink/bodies_test.py LABELS server)
sluice_pytest(sink_recovery sink/recovery_test.py LABELS server)
sluice_pytest(sink_ordered sink/ordered_test.py LABELS server)
add_library(kill_at_step MODULE support/kill_at_step.cc)
sluice_executable(send_orders_once
  SOURCES ../docs/examples/cpp/send_orders_once.cc
  DEPS sluice_sink_client)
sluice_pytest(sink_exactly_once_example sink/exactly_once_example_test.py LABELS soak-only PROGRAMS kill_at_step send_orders_once)
sluice_pytest(sink_outbox sink/outbox_test.py LABELS cluster soak TIMEOUT 1800)
sluice_pytest(sink_outbox_order sink/outbox_order_test.py LABELS cluster soak TIMEOUT 1800)
sluice_pytest(sink_outbox_service sink/outbox_service_test.py LABELS cluster soak TIMEOUT 1800)

sluice_pytest(work_queue workqueue/work_test.py LABELS server)
sluice_pytest(work_queue_full_disk workqueue/full_disk_test.py LABELS server)
sluice_pytest(work_queue_kill_rounds workqueue/kill_test.py -k folder LABELS server soak TIMEOUT 1800)
sluice_pytest(work_queue_conditions workqueue/conditions_test.py LABELS unit TIMEOUT 120 PROGRAMS workqueue_test)

# Receiver, dispatchers and workers as processes of their own.
sluice_executable(workqueue_recording_worker
  SOURCES workqueue/recording_worker.cc
  DEPS sluice_workqueue_service)
sluice_executable(workqueue_example_worker
  SOURCES ../docs/examples/worker.cc
  DEPS sluice_workqueue_service)
set(worker workqueue_recording_worker)
sluice_pytest(work_services workqueue/services_test.py LABELS libraries PROGRAMS ${worker} workqueue_example_worker)
sluice_pytest(work_services_kill_rounds workqueue/services_kill_test.py LABELS libraries soak TIMEOUT 1800 PROGRAMS ${worker})
sluice_pytest(work_takeover workqueue/takeover_test.py LABELS libraries TIMEOUT 120 PROGRAMS ${worker})
sluice_pytest(work_takeover_soak workqueue/takeover_test.py --size=60 LABELS soak-only PROGRAMS ${worker})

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
# Only the soak has the longest cases about takeovers and old backups, because server_test checks the same rules on a fake bucket.
sluice_pytest(bucket_backups server/bucket_backups_test.py
  -k "not (survives_30_moves or old_backups_thin_out or keeps_the_daily_backups or outlive_their_manifest)"
  LABELS libraries TIMEOUT 1800 PROGRAMS other_machine)
sluice_pytest(bucket_backups_soak server/bucket_backups_test.py LABELS soak-only TIMEOUT 1800 PROGRAMS other_machine)
# These join two network namespaces by a link with a delay, which needs root.
sluice_pytest(slow_link server/slow_link_test.py LABELS soak-only TIMEOUT 1200)
sluice_binary_test(distance
  COMMAND "${PROJECT_SOURCE_DIR}/bench/run" --build "${PROJECT_BINARY_DIR}" --only distance
  LABELS soak-only TIMEOUT 1800)
set_tests_properties(distance PROPERTIES RUN_SERIAL ON SKIP_REGULAR_EXPRESSION "network namespaces: absent")
sluice_pytest(s3_signatures server/s3_signatures_test.py LABELS server)
sluice_pytest(s3_signatures_soak server/s3_signatures_test.py --size=1000 LABELS soak-only TIMEOUT 1800)
sluice_pytest(disposable_disk server/disposable_disk_test.py LABELS server TIMEOUT 1200)
sluice_pytest(damage crash/damage_test.py LABELS server)
sluice_pytest(failed_start crash/failed_start_test.py LABELS server)
sluice_pytest(refused_start crash/refused_start_test.py LABELS server)
sluice_pytest(shared_folder crash/shared_folder_test.py LABELS server PROGRAMS other_machine)
sluice_pytest(released_buckets released/bucket_test.py LABELS server)
sluice_pytest(work_queue_cloud workqueue/cloud_test.py LABELS libraries PROGRAMS workqueue_cloud_server)
sluice_pytest(work_queue_kill_rounds_cloud workqueue/kill_test.py -k cloud
  LABELS soak-only TIMEOUT 1800 PROGRAMS workqueue_cloud_server)

sluice_pytest(consume consumer/consume_test.py LABELS server)
sluice_pytest(consume_slow_stream consumer/slow_stream_test.py LABELS server)
sluice_pytest(client_endings consumer/endings_test.py LABELS server TIMEOUT 600)
sluice_pytest(shell_idioms consumer/shell_idioms_test.py LABELS server)
sluice_pytest(consumer_outage consumer/outage_test.py LABELS server TIMEOUT 600)

# The consumer framework with real services.
sluice_executable(consumer_conformance
  SOURCES consumer/conformance.cc
  DEPS sluice_consumer_testing)
foreach(service sluice emulator google)
  sluice_pytest(consumer_conformance_${service} consumer/conformance_test.py::test_${service} --google
    LABELS libraries PROGRAMS consumer_conformance)
endforeach()
sluice_executable(consumer_recording_consumer
  SOURCES consumer/recording_consumer.cc
  DEPS sluice_consumer)
sluice_pytest(consumer_kill_rounds consumer/kill_test.py
  LABELS libraries soak TIMEOUT 1800 PROGRAMS consumer_recording_consumer other_machine)

sluice_test_code(
  consumer_conformance consumer_recording_consumer send_orders_once sluice_interop_server workqueue_cloud_server
  workqueue_example_worker workqueue_recording_worker)

# One process, so that the brokers start once. Alone, since nodes and brokers that get no CPU are taken for dead.
sluice_pytest(cluster cluster LABELS cluster soak TIMEOUT 3600 PROGRAMS clock_shift journal_driver other_machine)
set_tests_properties(cluster PROPERTIES RUN_SERIAL ON)

foreach(name routing lists jobs identity time_run)
  sluice_pytest(shards_${name} shards/${name}_test.py LABELS cluster TIMEOUT 1800)
endforeach()
sluice_pytest(shards_failover shards/failover_test.py LABELS cluster soak TIMEOUT 1800)  # SLUICE_SOAK_ROUNDS kills
sluice_pytest(shards_keys shards/keys_test.py LABELS cluster TIMEOUT 600 PROGRAMS clock_shift)
set_tests_properties(shards_failover shards_keys PROPERTIES RUN_SERIAL ON)  # like `cluster`

# The suites of the official clients against one address of three shards. SERVED lists the shards that must have served
# a method. Only QUICK ones are in `make test-clients`.
function(sluice_suite_on_shards name)
  cmake_parse_arguments(ARG QUICK "" "COMMAND;ENVIRONMENT;SERVED" ${ARGN})
  list(TRANSFORM ARG_SERVED PREPEND "--served=")
  set(label soak-only)
  if(ARG_QUICK)
    set(label clients)
  endif()
  sluice_binary_test(${name}_shards
    COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/shards/run_suite.py"
      --server "$<TARGET_FILE:sluice>" ${ARG_SERVED} -- ${ARG_COMMAND}
    ENVIRONMENT METADATA_SERVER_DETECTION=none ${ARG_ENVIRONMENT}
    LABELS ${label} TIMEOUT 600 SKIP 77)
endfunction()

set(suites "${CMAKE_CURRENT_SOURCE_DIR}/conformance")
foreach(transport grpc rest)
  foreach(suite conformance v2beta3)
    sluice_suite_on_shards(${suite}_python_${transport} SERVED CreateQueue=a,b,main
      COMMAND ${SLUICE_PYTEST} "${suites}/python/${suite}_test.py" --server={server} --transport=${transport})
  endforeach()
  sluice_suite_on_shards(conformance_node_${transport} SERVED CreateQueue=a,b,main
    COMMAND "${SLUICE_NODE}" --test "${suites}/node/conformance_test.mjs"
    ENVIRONMENT "SLUICE_NODE_MODULES=${SLUICE_DEPS_DIR}/npm/node_modules" "SLUICE_TRANSPORT=${transport}")
endforeach()
foreach(run "dispatch;a,b,main" "errors;a,b")
  list(POP_FRONT run suite shards)
  sluice_suite_on_shards(${suite}_python SERVED CreateQueue=${shards}
    COMMAND ${SLUICE_PYTEST} "${suites}/python/${suite}_test.py" --server={server})
endforeach()
foreach(suite resources publish delivery stream replay push rest examples)
  sluice_suite_on_shards(pubsub_python_${suite} SERVED CreateSubscription=a
    COMMAND ${SLUICE_PYTEST} "${suites}/python/pubsub_${suite}_test.py" --server={server})
endforeach()
sluice_suite_on_shards(pubsub_node SERVED Publish=a StreamingPull=a
  COMMAND "${SLUICE_NODE}" --test "${suites}/node/pubsub_test.mjs"
  ENVIRONMENT "SLUICE_NODE_MODULES=${SLUICE_DEPS_DIR}/node/node_modules")
sluice_suite_on_shards(conformance_go QUICK SERVED CreateQueue=a,b,main StreamingPull=b
  COMMAND "${suites}/go/run" "${SLUICE_DEPS_DIR}/go" {server})
sluice_suite_on_shards(conformance_java SERVED CreateQueue=a,b,main StreamingPull=b
  COMMAND "${suites}/java/run" "${SLUICE_DEPS_DIR}/java/lib" {server} ConformanceTest PubsubTest)

# These have servers of their own and time limits, need root, or may compile the previous release.
foreach(name declared_jobs network partition repair rotation sink_outage slow_peers upgrade)
  sluice_pytest(cluster_${name} cluster/soak/${name}_test.py LABELS soak-only TIMEOUT 7200 PROGRAMS clock_shift)
  set_tests_properties(cluster_${name} PROPERTIES RUN_SERIAL ON)
endforeach()

# The libraries in a project of somebody else. Compiling the larger ones there takes minutes, so only `make soak` does it.
foreach(run "installed;packages" "fetched_headers;packages" "snippets;packages"
    "subdirectory;soak-only" "fetched;soak-only" "installed_alone;soak-only")
  list(POP_FRONT run way label)
  sluice_pytest(package_${way} cmake_package/package_test.py::Package::test_${way} LABELS ${label} TIMEOUT 1800)
endforeach()

# These run alone and leave most of the CPU free. They start first, while `make test-rest` still has lint to run beside them.
set_tests_properties(burn_in cluster shards_failover shards_keys PROPERTIES COST 10000)
# The longest tests start first, so that a run does not end with one of them and idle cores.
set_tests_properties(
  bucket_backups compaction consumer_outage disposable_disk full_disk keys pages_browser pubsub_python_examples sink_kill_rounds
  sink_outbox_service wrong_server
  PROPERTIES COST 200)
set_tests_properties(
  access access_methods client_endings conformance_gcloud consume consumer_conformance_sluice consumer_kill_rounds damage history
  idle_java idle_node jobs kill_rounds messaging_combinations pubsub_kill_rounds small_memory transfer_commands
  PROPERTIES COST 100)

sluice_pytest(alerts monitoring/alerts_test.py LABELS packages)
sluice_pytest(alerts_on_recordings monitoring/recordings_test.py LABELS soak-only)

sluice_pytest(packaging packaging/packages_test.py LABELS packages TIMEOUT 600)
sluice_pytest(packaging_npm packaging/npm_test.py LABELS packages TIMEOUT 600)
sluice_pytest(packaging_helm packaging/helm_test.py LABELS packages)
sluice_pytest(packaging_pytest_plugin packaging/pytest_plugin_test.py LABELS packages TIMEOUT 600)

# It compiles the server once more: only in `make soak`.
sluice_binary_test(wheel_from_git
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/packaging/git_wheel_test" "${SLUICE_PYTHON}"
  LABELS soak-only TIMEOUT 3600)

# Runs systemd, which needs root and control groups: only in `make soak`.
sluice_binary_test(debian_service
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/packaging/service_test" "$<TARGET_FILE:sluice>"
  LABELS soak-only SKIP 77)

# It takes minutes, most of them to watch an idle server: only in `make soak`.
sluice_binary_test(bench_shapes
  COMMAND "${SLUICE_PYTHON}" "${PROJECT_SOURCE_DIR}/bench/run" --build "$<TARGET_FILE_DIR:sluice>" --only shapes
  PROGRAMS sluice LABELS soak-only TIMEOUT 1800)
set_tests_properties(bench_shapes PROPERTIES RUN_SERIAL ON)  # Other load lengthens the pauses that it sees.

sluice_pytest(virtual_machine machine/machine_test.py LABELS soak-only TIMEOUT 10800)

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
foreach(run "make_test_on_bookworm;bookworm;make-test" "make_test_on_trixie;trixie;make-test"
    "libraries_and_cluster_on_trixie;trixie;real-services" "make_run_without_root;bookworm;without-root")
  list(POP_FRONT run name)
  sluice_binary_test(${name}
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/portability/new_root_test" ${run}
    LABELS soak-only TIMEOUT 10800 SKIP 77)
endforeach()
sluice_binary_test(unit_tests_on_arm64
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/portability/arm64_test"
  LABELS soak-only TIMEOUT 7200 SKIP 77)
sluice_pytest(release_packages packaging/release_test.py --soak LABELS soak-only TIMEOUT 10800)
set_tests_properties(make_test_on_bookworm make_test_on_trixie libraries_and_cluster_on_trixie release_packages PROPERTIES RUN_SERIAL ON)

add_subdirectory(manual)
