# sluice_library(NAME SOURCES ... DEPS ...)   one target per module
# sluice_test(NAME SOURCES ... DEPS ... [INCLUDES folder ...] [DEFINITIONS ...] [PROGRAMS target ...]
#             [LABELS ...] [TIMEOUT s] [OPTIMISED] [SLOW])   one ctest per binary; PROGRAMS are built with it.
#             A test that is marked OPTIMISED is too slow for `make test-sanitizers`. One that is marked SLOW starts first
# sluice_test_library(NAME SOURCES ... DEPS ...)   code that several tests share
# Without SLUICE_TESTS, the last two do nothing.
#
# A folder without threads sets SLUICE_NO_THREADS: the thread sanitizer's build has none of its tests, and no models.
#
# Third-party headers are included as SYSTEM, which suppresses their warnings.

find_package(absl REQUIRED)
find_package(fmt REQUIRED)
find_package(Threads REQUIRED)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
include(SluiceUnity)
# With sanitizers, newer versions of Abseil would give hash tables another layout than the installed library has.
if(SLUICE_SANITIZE AND absl_VERSION GREATER_EQUAL 20240722)
  target_compile_definitions(sluice_flags INTERFACE NDEBUG_SANITIZER)
endif()
if(SLUICE_SANITIZE MATCHES address AND absl_VERSION GREATER_EQUAL 20240722)
  add_library(sluice_asan_options OBJECT "${CMAKE_CURRENT_LIST_DIR}/asan_options.cc")
  target_link_libraries(sluice_flags INTERFACE $<TARGET_OBJECTS:sluice_asan_options>)
endif()
# With these checks, g++ cannot compile the hash tables of newer versions of Abseil (GCC bug 71962).
if(SLUICE_SANITIZE MATCHES undefined AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND absl_VERSION GREATER_EQUAL 20240722)
  target_compile_options(sluice_flags INTERFACE -fno-sanitize=null,nonnull-attribute,returns-nonnull-attribute)
endif()
if(SLUICE_TESTS)
  find_package(GTest REQUIRED)
  add_library(sluice_test_main STATIC EXCLUDE_FROM_ALL "${PROJECT_SOURCE_DIR}/tests/support/test_main.cc")
  target_link_libraries(sluice_test_main PRIVATE GTest::gtest sluice_flags)
endif()
if(SLUICE_GRPC AND NOT SLUICE_CORE_ONLY)
  find_package(gRPC CONFIG REQUIRED)
endif()

# Precompiling the most common headers saves a third of the time per file. Only third-party headers
# are listed, so that no change of ours rebuilds everything. Files must still include what they use,
# which tests/portability/file_by_file_test checks.
option(SLUICE_PRECOMPILED_HEADERS "Parse the most common headers once" ON)

function(sluice_precompiled_headers name)
  cmake_parse_arguments(ARG "" "" "HEADERS;DEPS" ${ARGN})
  if(SLUICE_PRECOMPILED_HEADERS)
    file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/${name}.cc" CONTENT "")
    add_library(${name} OBJECT "${PROJECT_BINARY_DIR}/${name}.cc")
    target_link_libraries(${name} PRIVATE ${ARG_DEPS})
    target_precompile_headers(${name} PRIVATE ${ARG_HEADERS})
  endif()
endfunction()

# A folder that uses the messages of the APIs sets SLUICE_SPEAKS_API. Their generated headers take
# seven seconds per file, so they are precompiled as well (see proto/).
function(sluice_reuse_headers name kind)
  if(SLUICE_PRECOMPILED_HEADERS)
    if(SLUICE_SPEAKS_API AND TARGET sluice_api_${kind})
      set(kind "api_${kind}")
    endif()
    target_precompile_headers(${name} REUSE_FROM sluice_${kind})
    target_link_libraries(${name} PRIVATE fmt::fmt)  # the definitions must match those of the precompiled headers
  endif()
endfunction()

# sluice_header_sets(PREFIX HEADERS ... DEPS ...)   PREFIXheaders and, with GoogleTest, PREFIXtest_headers
function(sluice_header_sets prefix)
  cmake_parse_arguments(ARG "" "" "HEADERS;DEPS" ${ARGN})
  set(headers
    <algorithm> <chrono> <condition_variable> <cstdint> <functional> <map> <memory> <mutex> <optional>
    <set> <span> <string> <string_view> <thread> <utility> <variant> <vector>
    <absl/container/btree_set.h> <absl/container/flat_hash_map.h> <absl/status/statusor.h>
    <absl/time/time.h> <fmt/format.h> ${ARG_HEADERS})
  set(deps absl::btree absl::flat_hash_map absl::statusor absl::time fmt::fmt sluice_flags ${ARG_DEPS})
  sluice_precompiled_headers(${prefix}headers HEADERS ${headers} DEPS ${deps})
  if(SLUICE_TESTS)
    sluice_precompiled_headers(${prefix}test_headers
      HEADERS ${headers} <gmock/gmock.h> <gtest/gtest.h>
      DEPS ${deps} GTest::gtest GTest::gmock)
  endif()
  if(TARGET ${prefix}test_headers)
    set_target_properties(${prefix}test_headers PROPERTIES SLUICE_TEST_CODE ON)
  endif()
endfunction()
sluice_header_sets(sluice_)

function(sluice_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  sluice_unity_build(${name} ${ARG_SOURCES})
  sluice_reuse_headers(${name} headers)
  # The flags are for our code: they reach neither the installed package nor a parent project.
  target_link_libraries(${name} PUBLIC ${ARG_DEPS} PRIVATE $<BUILD_INTERFACE:sluice_flags>)
  target_compile_features(${name} PUBLIC cxx_std_23)
  target_include_directories(${name} PUBLIC
    "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/src>" "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>"
    "$<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>")
endfunction()

# sluice_cold_code(TARGET ...)   marks libraries whose speed matters less than their compile time
function(sluice_cold_code)
  foreach(name ${ARGN})
    if(TARGET ${name})
      target_compile_options(${name} PRIVATE "$<$<NOT:$<BOOL:$<TARGET_PROPERTY:SLUICE_TEST_CODE>>>:${SLUICE_COLD_FLAGS}>")
    endif()
  endforeach()
endfunction()

function(sluice_test_library name)
  if(SLUICE_TESTS)
    sluice_library(${name} ${ARGN})
    sluice_cold_code(${name})
    set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)  # with SLUICE_AREAS, no test may need it
  endif()
endfunction()

function(sluice_executable name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  sluice_unity_build(${name} ${ARG_SOURCES})
  sluice_reuse_headers(${name} headers)
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} sluice_flags)
endfunction()

# sluice_test_code(TARGET ...)   compiles helpers of tests without optimisation, like the tests; not for code in
# their hot loops
function(sluice_test_code)
  if(NOT SLUICE_TESTS)
    return()
  endif()
  foreach(name ${ARGN})
    set_target_properties(${name} PROPERTIES SLUICE_TEST_CODE ON)
    sluice_reuse_headers(${name} test_headers)
    target_link_libraries(${name} PRIVATE GTest::gtest GTest::gmock)
  endforeach()
endfunction()

# sluice_case_limit(TIMEOUT RESULT)   the variable that limits each case of a test with this timeout, and so each of its waits
function(sluice_case_limit timeout result)
  math(EXPR seconds "${timeout} / 2")
  if(seconds LESS 300)  # a short timeout is limit enough
    set(seconds 300)
  endif()
  set(${result} TEST_CASE_SECONDS=${seconds} PARENT_SCOPE)
endfunction()

function(sluice_test name)
  if(NOT SLUICE_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "OPTIMISED;SLOW" "TIMEOUT" "SOURCES;DEPS;INCLUDES;DEFINITIONS;PROGRAMS;LABELS" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 600)
  endif()
  if(SLUICE_SANITIZE)
    math(EXPR ARG_TIMEOUT "4 * ${ARG_TIMEOUT}")
  elseif(CMAKE_CROSSCOMPILING_EMULATOR)
    math(EXPR ARG_TIMEOUT "10 * ${ARG_TIMEOUT}")
  endif()
  if(NOT ARG_LABELS)
    set(ARG_LABELS unit soak)
  endif()
  if(SLUICE_SANITIZE STREQUAL "thread" AND (SLUICE_NO_THREADS OR "model" IN_LIST ARG_LABELS))
    return()
  endif()
  if(ARG_OPTIMISED AND SLUICE_SANITIZE AND NOT SLUICE_SANITIZE_ALL_TESTS)
    return()
  endif()
  add_executable(${name} ${ARG_SOURCES})
  sluice_unity_build(${name} ${ARG_SOURCES})
  sluice_reuse_headers(${name} test_headers)
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} GTest::gtest GTest::gmock sluice_test_main sluice_flags)
  target_include_directories(${name} PRIVATE ${ARG_INCLUDES})
  target_compile_definitions(${name} PRIVATE ${ARG_DEFINITIONS})
  if(ARG_PROGRAMS)
    add_dependencies(${name} ${ARG_PROGRAMS})
  endif()
  set_target_properties(${name} PROPERTIES SLUICE_TEST_CODE ON)
  add_test(NAME ${name} COMMAND ${name})
  sluice_case_limit(${ARG_TIMEOUT} case_limit)
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS}" ENVIRONMENT ${case_limit})
  if(ARG_SLOW)  # It starts first, so that the run does not end with one long test and idle cores.
    set_tests_properties(${name} PROPERTIES COST 100)
  endif()
endfunction()

# sluice_targets(FOLDER RESULT TYPE ...)   the targets of these types in a folder and those below it
function(sluice_targets folder result)
  get_property(targets DIRECTORY "${folder}" PROPERTY BUILDSYSTEM_TARGETS)
  get_property(subfolders DIRECTORY "${folder}" PROPERTY SUBDIRECTORIES)
  set(found)
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    if(type IN_LIST ARGN)
      list(APPEND found ${target})
    endif()
  endforeach()
  foreach(subfolder IN LISTS subfolders)
    sluice_targets("${subfolder}" more ${ARGN})
    list(APPEND found ${more})
  endforeach()
  set(${result} ${found} PARENT_SCOPE)
endfunction()
