# Runs the commands of the manual; see README.md.

# sluice_manual_test(NAME PAGE [SLOW HEADING ...])   only NAME_soak, in `make soak`, runs the slow sections
function(sluice_manual_test name page)
  cmake_parse_arguments(ARG "" "" "SLOW" ${ARGN})
  set(command "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/manual_test.py" "${PROJECT_SOURCE_DIR}/${page}"
    --server "$<TARGET_FILE:sluice>" --build "${PROJECT_BINARY_DIR}" --deps "${SLUICE_DEPS_DIR}")
  list(TRANSFORM ARG_SLOW PREPEND "--without=")
  sluice_binary_test(${name} COMMAND ${command} ${ARG_SLOW} LABELS manual TIMEOUT 600 SKIP 77)
  if(ARG_SLOW)
    sluice_binary_test(${name}_soak COMMAND ${command} LABELS soak-only TIMEOUT 1800 SKIP 77)
  endif()
endfunction()

sluice_binary_test(manual_conventions
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/conventions_test.py"
  LABELS manual TIMEOUT 60)

sluice_binary_test(manual_log_events
  COMMAND "${SLUICE_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/log_events_test.py"
  LABELS manual TIMEOUT 60)
sluice_binary_test(manual_demo
  COMMAND "${SLUICE_PYTHON}" "${PROJECT_SOURCE_DIR}/tools/demo/run" --server "$<TARGET_FILE:sluice>"
  LABELS soak-only TIMEOUT 120)

sluice_manual_test(manual_readme README.md)

set(slow_connect "Terraform")
set(slow_sink "From Kafka" "From Flink")
file(GLOB guides CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/docs/guides/*.md")
foreach(guide IN LISTS guides)
  get_filename_component(guide "${guide}" NAME_WE)
  sluice_manual_test(manual_${guide} docs/guides/${guide}.md SLOW ${slow_${guide}})
endforeach()
set_tests_properties(manual_sink_soak PROPERTIES RESOURCE_LOCK flink_2)

sluice_manual_test(manual_shards docs/operations/shards.md)
