sluice_executable(sluice_isolation_sim
  SOURCES main.cc progress.cc properties.cc run.cc service.cc world.cc
  DEPS sluice_core_testing CLI11::CLI11)
target_include_directories(sluice_isolation_sim PRIVATE "${PROJECT_SOURCE_DIR}")
if(SLUICE_JEMALLOC_LIBRARY)
  target_link_libraries(sluice_isolation_sim PRIVATE "${SLUICE_JEMALLOC_LIBRARY}")
endif()

set(seeds 300)
if(SLUICE_SANITIZE)
  set(seeds 10)
endif()
add_test(NAME isolation_simulation COMMAND sluice_isolation_sim --seeds ${seeds})
set_tests_properties(isolation_simulation PROPERTIES TIMEOUT 600 LABELS "simulation")
add_test(NAME isolation_simulation_soak
  COMMAND sh -c "exec $<TARGET_FILE:sluice_isolation_sim> --from 1000 --seeds \${SLUICE_SOAK_SEEDS:-10000}")
set_tests_properties(isolation_simulation_soak PROPERTIES TIMEOUT 7200 LABELS "soak-only")

if(SLUICE_SANITIZE)
  return()
endif()
foreach(run "ignore-keys;service" "blame-receiver;bad items" "hide-overload;relief" "halve-slots;capacity"
    "replay-as-create;limits and order" "double-bytes;memory" "hide-failures;health" "oversleep;progress")
  list(POP_FRONT run rule property)
  add_test(NAME isolation_simulation_notices_${rule}
    COMMAND sh -c "for seed in $(seq 300); do \"$@\" --seed $seed | grep ': ${property}: ' && break; done" sh
      "$<TARGET_FILE:sluice_isolation_sim>" --sabotage ${rule})
  set_tests_properties(isolation_simulation_notices_${rule} PROPERTIES
    TIMEOUT 300 LABELS "simulation" PASS_REGULAR_EXPRESSION ": ${property}: ")
endforeach()
