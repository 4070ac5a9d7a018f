# Every test run includes the corpus; sanitizer builds only have the targets without gRPC. With clang,
# -DSLUICE_FUZZER=ON also builds sluice_fuzz:
#   cmake --preset fuzz && cmake --build build-fuzz --target sluice_fuzz
#   build-fuzz/fuzz/sluice_fuzz --target=filter -max_total_time=300
set(SLUICE_SPEAKS_API ON)
find_package(CLI11 REQUIRED)
set(sources corpus_text.cc targets.cc core_targets.cc net_targets.cc)
set(deps sluice_base sluice_log sluice_engine sluice_net sluice_net_testing absl::strings)
if(NOT SLUICE_CORE_ONLY)
  list(APPEND sources consumer_targets.cc front_targets.cc)
  list(APPEND deps sluice_config sluice_avro sluice_consumer sluice_front_pubsub sluice_front_testing
       GTest::gmock GTest::gtest)
endif()
add_library(sluice_fuzz_targets STATIC ${sources})
sluice_unity_build(sluice_fuzz_targets ${sources})
target_link_libraries(sluice_fuzz_targets PUBLIC ${deps} PRIVATE sluice_flags)
if(SLUICE_CORE_ONLY)
  target_compile_definitions(sluice_fuzz_targets PRIVATE SLUICE_FUZZ_CORE_ONLY)
endif()

sluice_executable(fuzz_corpus SOURCES corpus_main.cc DEPS sluice_fuzz_targets CLI11::CLI11 fmt::fmt)
add_test(NAME fuzz_corpus COMMAND fuzz_corpus "${CMAKE_CURRENT_SOURCE_DIR}/corpus")
set_tests_properties(fuzz_corpus PROPERTIES LABELS fuzz TIMEOUT 300)

option(SLUICE_FUZZER "Build sluice_fuzz on libFuzzer (clang only)" OFF)
if(SLUICE_FUZZER)
  sluice_executable(sluice_fuzz SOURCES fuzzer_main.cc DEPS sluice_fuzz_targets)
  target_link_options(sluice_fuzz PRIVATE -fsanitize=fuzzer)
else()
  sluice_test_code(sluice_fuzz_targets fuzz_corpus)
endif()
