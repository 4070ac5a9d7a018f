# Models of Google's subscribers against the server's messaging core. run.h lists what must hold.
sluice_executable(sluice_backlog_sim SOURCES main.cc run.cc worker.cc DEPS sluice_core_testing CLI11::CLI11)
target_include_directories(sluice_backlog_sim PRIVATE "${PROJECT_SOURCE_DIR}")

set(seeds 1000)
if(SLUICE_SANITIZE)
  set(seeds 20)
endif()
sluice_simulation(backlog ${seeds} 600)

if(SLUICE_SANITIZE)
  return()
endif()
# Each rule must be noticed by the check that is meant for it.
foreach(run "ignore-keepalives;although no handler has failed" "ignore-clients;keeps .* from other workers"
    "ignore-limits;waits although a worker is idle" "ignore-crashes;has crashed .* workers")
  list(POP_FRONT run rule failure)
  add_test(NAME backlog_simulation_notices_${rule} COMMAND sluice_backlog_sim --seeds 300 --sabotage ${rule})
  set_tests_properties(backlog_simulation_notices_${rule} PROPERTIES
    TIMEOUT 600 LABELS "simulation" PASS_REGULAR_EXPRESSION "${failure}")
endforeach()
