# The append-only log. Needs neither gRPC nor RocksDB.
find_path(SLUICE_XXHASH_INCLUDE xxhash.h REQUIRED)  # header only: XXH_INLINE_ALL

sluice_library(sluice_log
  SOURCES
    format.cc recovery.cc recovery_repair.cc recovery_scan.cc reserve.cc segment_reader.cc
    segmented_log.cc write_buffer.cc
  DEPS sluice_base sluice_env)
target_include_directories(sluice_log SYSTEM PRIVATE "${SLUICE_XXHASH_INCLUDE}")

if(SLUICE_TESTS AND NOT SLUICE_SANITIZE)
  sluice_executable(sluice_log_bench
    SOURCES testing/log_bench.cc
    DEPS sluice_log)
endif()

sluice_test(log_test
  SOURCES format_test.cc log_drop_test.cc log_failure_test.cc log_test.cc write_buffer_test.cc
  DEPS sluice_log sluice_env_sim
  TIMEOUT 300)

# With sanitizers, these two run only a part of their cases.
sluice_test(log_damage_test OPTIMISED
  SOURCES log_damage_test.cc
  DEPS sluice_log sluice_env_sim
  LABELS unit soak model
  TIMEOUT 900)

sluice_test(log_model_test OPTIMISED
  SOURCES log_model_test.cc
  DEPS sluice_log sluice_env_sim
  LABELS unit soak model
  TIMEOUT 300)
