sluice_library(sluice_isolation_runs SOURCES progress.cc run.cc service.cc DEPS sluice_core_testing)
target_include_directories(sluice_isolation_runs PUBLIC "${PROJECT_SOURCE_DIR}")
if(SLUICE_JEMALLOC_LIBRARY)
  target_link_libraries(sluice_isolation_runs PUBLIC "${SLUICE_JEMALLOC_LIBRARY}")
endif()
sluice_executable(sluice_isolation_sim SOURCES main.cc properties.cc world.cc DEPS sluice_isolation_runs CLI11::CLI11)
sluice_executable(sluice_workloads SOURCES table.cc table_main.cc workloads.cc DEPS sluice_isolation_runs)
target_compile_definitions(sluice_workloads PRIVATE SLUICE_RECORDED_FIGURES="${CMAKE_CURRENT_SOURCE_DIR}/workloads.txt")

set(seeds 100)
if(SLUICE_SANITIZE)
  set(seeds 10)
endif()
sluice_simulation(isolation ${seeds} 600)

if(SLUICE_SANITIZE)
  return()
endif()
add_test(NAME isolation_workloads COMMAND sluice_workloads)
set_tests_properties(isolation_workloads PROPERTIES TIMEOUT 600 LABELS "simulation")
foreach(run "ignore-keys;service" "blame-receiver;bad items" "hide-overload;relief" "halve-slots;capacity"
    "replay-as-create;limits and order" "double-bytes;memory" "hide-failures;health" "oversleep;progress")
  list(POP_FRONT run rule property)
  add_test(NAME isolation_simulation_notices_${rule}
    COMMAND sh -c "for seed in $(seq 300); do \"$@\" --seed $seed | grep ': ${property}: ' && break; done" sh
      "$<TARGET_FILE:sluice_isolation_sim>" --sabotage ${rule})
  set_tests_properties(isolation_simulation_notices_${rule} PROPERTIES
    TIMEOUT 300 LABELS "simulation" PASS_REGULAR_EXPRESSION ": ${property}: ")
endforeach()
