sluice_executable(sluice_repair_sim SOURCES lossy_journal.cc main.cc node.cc DEPS sluice_journal CLI11::CLI11)
target_include_directories(sluice_repair_sim PRIVATE "${PROJECT_SOURCE_DIR}")

set(seeds 300)
if(SLUICE_SANITIZE)
  set(seeds 20)
endif()
add_test(NAME repair_simulation COMMAND sluice_repair_sim --seeds ${seeds})
set_tests_properties(repair_simulation PROPERTIES TIMEOUT 300 LABELS "simulation")
add_test(NAME repair_simulation_soak
  COMMAND sh -c "exec $<TARGET_FILE:sluice_repair_sim> --from 1000 --seeds \${SLUICE_SOAK_SEEDS:-10000}")
set_tests_properties(repair_simulation_soak PROPERTIES TIMEOUT 7200 LABELS "soak-only")

foreach(run "lose-confirmed;needs an operator" "take-any-copy;do not converge" "reset-nodes-ahead;before the operator chose")
  list(POP_FRONT run rule failure)
  add_test(NAME repair_simulation_notices_${rule} COMMAND sluice_repair_sim --seeds 100 --sabotage ${rule})
  set_tests_properties(repair_simulation_notices_${rule} PROPERTIES
    TIMEOUT 300 LABELS "simulation" PASS_REGULAR_EXPRESSION "${failure}")
endforeach()
