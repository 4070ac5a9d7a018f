sluice_executable(sluice_repair_sim SOURCES lossy_journal.cc main.cc node.cc DEPS sluice_journal CLI11::CLI11)
target_include_directories(sluice_repair_sim PRIVATE "${PROJECT_SOURCE_DIR}")

set(seeds 300)
if(SLUICE_SANITIZE)
  set(seeds 20)
endif()
sluice_simulation(repair ${seeds} 300)

foreach(run "lose-confirmed;needs an operator" "take-any-copy;do not converge" "reset-nodes-ahead;before the operator chose")
  list(POP_FRONT run rule failure)
  add_test(NAME repair_simulation_notices_${rule} COMMAND sluice_repair_sim --seeds 100 --sabotage ${rule})
  set_tests_properties(repair_simulation_notices_${rule} PROPERTIES
    TIMEOUT 300 LABELS "simulation" PASS_REGULAR_EXPRESSION "${failure}")
endforeach()
