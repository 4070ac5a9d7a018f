# The tests of the sink for Apache Flink: the main ones with Flink 2, and their variants, such as those for
# Flink 1.20, only in `make soak`. They need what `tools/bootstrap flink` installs, and fail without it.
if(NOT TARGET sluice_sink_bridge OR NOT COMMAND sluice_pytest)
  return()
endif()

function(sluice_flink_test name version labels)
  add_test(NAME ${name}
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run" ${ARGN} --flink ${version} --build "${PROJECT_BINARY_DIR}"
      --repository "${SLUICE_DEPS_DIR}/flink/repository")
  # Tests of one version compile into the same folder. Time for downloads counts, too.
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT 1800 RESOURCE_LOCK flink_${version})
endfunction()

sluice_flink_test(flink_unit 2 "flink;soak" unit)
sluice_flink_test(flink_cluster 2 "flink;soak" cluster)
sluice_flink_test(flink_example 2 "flink;soak" example stream)
# These three take turns, so they start early. Otherwise a run would end with one of them and idle cores.
set_tests_properties(flink_unit flink_cluster flink_example PROPERTIES COST 100)
sluice_flink_test(flink_1_20_smoke 1.20 soak-only smoke)

# A platform for which the jar has no helper.
sluice_flink_test(flink_example_riscv64 2 soak-only example stream --records 1000)
sluice_flink_test(flink_example_sql_riscv64 2 soak-only example sql)
set_tests_properties(flink_example_riscv64 flink_example_sql_riscv64 PROPERTIES
  ENVIRONMENT JAVA_TOOL_OPTIONS=-Dos.arch=riscv64
  PASS_REGULAR_EXPRESSION "using the Java delivery because [^\n]*riscv64.*1000 records, 1000 tasks")
sluice_flink_test(flink_cluster_java 2 soak-only cluster --delivery java)

# The source for Kafka and the distribution of Flink are downloaded when these run.
sluice_flink_test(flink_1_20_unit 1.20 soak-only unit)
sluice_flink_test(flink_1_20_cluster 1.20 soak-only cluster)
foreach(example sql kafka)
  sluice_flink_test(flink_example_${example} 2 soak-only example ${example})
  sluice_flink_test(flink_1_20_example_${example} 1.20 soak-only example ${example})
endforeach()
sluice_flink_test(flink_quickstart 2 soak-only quickstart)

# The images of Flink have an older C library than the machine that builds the helper.
if(NOT SLUICE_SANITIZE)
  add_test(NAME flink_helper_is_static COMMAND ldd "$<TARGET_FILE:sluice_sink_bridge>")
  set_tests_properties(flink_helper_is_static PROPERTIES LABELS "flink;soak" TIMEOUT 30 ENVIRONMENT LC_ALL=C
    PASS_REGULAR_EXPRESSION "not a dynamic executable|statically linked")
  sluice_flink_test(flink_jars 2 soak-only check)

  # These download what a user's project needs, such as Flink 2.2.
  sluice_flink_test(flink_consumer 2 soak-only consumer)
  sluice_flink_test(flink_2_2_smoke 2 soak-only consumer --flink-version 2.2.1)
  sluice_flink_test(flink_1_20_consumer 1.20 soak-only consumer)
endif()

sluice_pytest(flink_client_identity server/client_identity_test.py -k for_flink --soak LABELS soak-only TIMEOUT 900)
sluice_pytest(flink_enqueuer sink/ordered_test.py -k for_flink --soak LABELS soak-only TIMEOUT 900)

# SLUICE_SOAK_ROUNDS sets the number of kills.
sluice_pytest(flink_kill_rounds crash/flink_kill_test.py -k native LABELS soak-only TIMEOUT 7200)
sluice_pytest(flink_kill_rounds_java crash/flink_kill_test.py -k java LABELS soak-only TIMEOUT 7200)

# Runs with a project in Google's service, and is skipped without one. The same test also runs with Sluice.
sluice_pytest(conformance_google_flink conformance/google/google_flink_test.py --google LABELS flink TIMEOUT 900)
sluice_pytest(conformance_google_flink_here conformance/google/google_flink_test.py LABELS soak-only TIMEOUT 900)

set_tests_properties(
  flink_client_identity flink_enqueuer flink_kill_rounds flink_kill_rounds_java conformance_google_flink conformance_google_flink_here
  PROPERTIES RESOURCE_LOCK flink_2)
