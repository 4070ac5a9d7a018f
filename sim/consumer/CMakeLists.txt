# Consumers and `sluice sink` against the server's messaging core. checker.h and source_checker.h list what must hold.
sluice_library(sluice_subscriber_sim
  SOURCES connection.cc scenario.cc service.cc
  DEPS sluice_consumer_testing CLI11::CLI11)
target_include_directories(sluice_subscriber_sim PUBLIC
  "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/lib/consumer/src" "${PROJECT_SOURCE_DIR}/lib/gcp/src")

sluice_library(sluice_consumer_process_sim SOURCES checker.cc process.cc DEPS sluice_subscriber_sim)
sluice_executable(sluice_consumer_sim SOURCES main.cc DEPS sluice_consumer_process_sim)
sluice_test(consumer_pause_test OPTIMISED SOURCES pause_test.cc DEPS sluice_consumer_process_sim)
sluice_executable(sluice_source_sim
  SOURCES source_checker.cc source_inputs.cc source_main.cc source_plan.cc source_tasks.cc
  DEPS sluice_subscriber_sim sluice_task_sink sluice_env_sim)
sluice_test_code(sluice_source_sim)

sluice_simulation(consumer 500 600)
sluice_simulation(source 500 600)

foreach(run "hoard;although the options are wrong" "skip-drain;has lost attempts" "skip-input-check;has created tasks")
  list(POP_FRONT run rule failure)
  add_test(NAME source_simulation_notices_${rule} COMMAND sluice_source_sim --seeds 1500 --sabotage ${rule})
  set_tests_properties(source_simulation_notices_${rule} PROPERTIES
    TIMEOUT 600 LABELS "simulation" PASS_REGULAR_EXPRESSION "${failure}")
endforeach()

# Each rule must be noticed by the check that is meant for it.
foreach(run "hoard;has lost attempts" "skip-drain;has lost attempts" "no-dead-letter-subscription;is lost"
    "ignore-key;overtakes" "ignore-expiry;runs (without a lease|after its acknowledgement)"
    "hold-backoff;is leased during its backoff")
  list(POP_FRONT run rule failure)
  add_test(NAME consumer_simulation_notices_${rule} COMMAND sluice_consumer_sim --seeds 500 --sabotage ${rule})
  set_tests_properties(consumer_simulation_notices_${rule} PROPERTIES
    TIMEOUT 600 LABELS "simulation" PASS_REGULAR_EXPRESSION "${failure}")
endforeach()
