# Consumers against the server's messaging core. checker.h lists what must hold.
sluice_executable(sluice_consumer_sim
  SOURCES checker.cc connection.cc main.cc process.cc scenario.cc service.cc
  DEPS sluice_consumer_testing CLI11::CLI11)
target_include_directories(sluice_consumer_sim PRIVATE
  "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/lib/consumer/src" "${PROJECT_SOURCE_DIR}/lib/gcp/src")

add_test(NAME consumer_simulation COMMAND sluice_consumer_sim --seeds 500)
set_tests_properties(consumer_simulation PROPERTIES TIMEOUT 600 LABELS "simulation")
add_test(NAME consumer_simulation_soak
  COMMAND sh -c "exec $<TARGET_FILE:sluice_consumer_sim> --from 1000 --seeds \${SLUICE_SOAK_SEEDS:-10000}")
set_tests_properties(consumer_simulation_soak PROPERTIES TIMEOUT 7200 LABELS "soak-only")

# Each rule must be noticed by the check that is meant for it.
foreach(run "hoard;has lost attempts" "skip-drain;has lost attempts" "no-dead-letter-subscription;is lost"
    "ignore-key;overtakes" "ignore-expiry;runs (without a lease|after its acknowledgement)" "assume-no-policy;is lost")
  list(POP_FRONT run rule failure)
  add_test(NAME consumer_simulation_notices_${rule} COMMAND sluice_consumer_sim --seeds 500 --sabotage ${rule})
  set_tests_properties(consumer_simulation_notices_${rule} PROPERTIES
    TIMEOUT 600 LABELS "simulation" PASS_REGULAR_EXPRESSION "${failure}")
endforeach()
