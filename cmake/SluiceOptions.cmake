# Settings for all our targets: language level, warnings, linker and sanitizers.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Sluice needs GCC 16 or later, but ${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}. "
    "Set CXX to a newer compiler, and delete ${CMAKE_BINARY_DIR}, which remembers this one.")
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and the scan rules out unity builds

set(SLUICE_SANITIZE "" CACHE STRING "Sanitizers for our code: empty, address,undefined or thread")
# They double the time of a build, and the address sanitizer finds most of what they find.
option(SLUICE_SANITIZE_POINTERS "With undefined: check each use of a pointer for null, alignment and overflow" OFF)
option(SLUICE_SANITIZE_ALL_TESTS "With sanitizers: also build the tests that are marked OPTIMISED" ON)
option(SLUICE_CORE_ONLY "Build only what needs neither gRPC nor RocksDB (thread sanitizer)" OFF)

set(deps_dir "${PROJECT_SOURCE_DIR}/.deps")
if(NOT PROJECT_IS_TOP_LEVEL)
  set(deps_dir "${PROJECT_BINARY_DIR}/deps")
endif()
set(SLUICE_DEPS_DIR "${deps_dir}" CACHE PATH "Where fetched build inputs are kept")
# Output is not captured, because it would be lost if ctest ended the test at its timeout.
set(SLUICE_PYTEST "${SLUICE_DEPS_DIR}/venv/bin/python" -m pytest --verbose --capture=no
  "--build=${PROJECT_BINARY_DIR}" "--deps=${SLUICE_DEPS_DIR}")

# With the thread sanitizer, protobuf's headers add a member to each message. The distribution's
# library is built without it, so such a build cannot use messages.
set(SLUICE_HAS_MESSAGES ON)
if(SLUICE_SANITIZE STREQUAL "thread")
  set(SLUICE_HAS_MESSAGES OFF)
endif()

# Without this entry, CMake would take a launcher from the environment of a later configuration, and .ci/run would
# compile again what `make run` has compiled.
if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_CXX_COMPILER_LAUNCHER "" CACHE STRING "A program that starts the compiler, such as ccache")
endif()

find_program(SLUICE_MOLD mold)
if(SLUICE_MOLD AND PROJECT_IS_TOP_LEVEL)
  # GCC 16 adds libatomic through a linker script that the mold of Debian 13 cannot read. Our code does not need it.
  add_link_options(-fuse-ld=mold $<$<LINK_LANG_AND_ID:CXX,GNU>:-fno-link-libatomic>)
endif()

# Warnings are errors in the builds that are tested. Another compiler, other optimisation, or the
# flags of another project bring other warnings, some of them false, and must not break a user's build.
option(SLUICE_WERROR "Treat warnings as errors" OFF)
# The flag is in a response file, so that `make run` and `make test` have the same commands and share their objects.
set(sluice_werror "")
if(SLUICE_WERROR OR PROJECT_IS_TOP_LEVEL)
  file(GENERATE OUTPUT "${PROJECT_BINARY_DIR}/warnings.rsp" CONTENT "$<IF:$<BOOL:${SLUICE_WERROR}>,-Werror,-Wall>\n")
  set(sluice_werror "@${PROJECT_BINARY_DIR}/warnings.rsp")
endif()

set(SLUICE_COLD_FLAGS "" CACHE STRING "Compiler options for code that does not run for each task or message")
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # Clang refuses a precompiled header that was built with another optimization level.
  list(FILTER SLUICE_COLD_FLAGS EXCLUDE REGEX "^-O")
elseif(SLUICE_COLD_FLAGS AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # -O2 implies these options, and GCC refuses a precompiled header that was built with other machine options.
  list(APPEND SLUICE_COLD_FLAGS -munroll-only-small-loops -mvzeroupper)
endif()

add_library(sluice_flags INTERFACE)
target_compile_options(sluice_flags INTERFACE
  -Wall -Wextra -Wpedantic ${sluice_werror} -Wshadow -Wnon-virtual-dtor -Wold-style-cast
  -Wcast-qual -Woverloaded-virtual -Wno-missing-field-initializers)
target_compile_options(sluice_flags INTERFACE -Wno-cpp)  # Debian's Abseil includes <ciso646>, which has a #warning
target_compile_options(sluice_flags INTERFACE -pthread)  # everywhere, to match the precompiled headers
# By default, g++ collects its garbage from 128 MB on, which frees little and takes a tenth of the time of a large unit.
target_compile_options(sluice_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1048576>)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  target_compile_options(sluice_flags INTERFACE -fsigned-char)  # as on x86-64, where the tests run
endif()
target_include_directories(sluice_flags INTERFACE "${PROJECT_SOURCE_DIR}/src" "${PROJECT_SOURCE_DIR}/include")
if(SLUICE_SANITIZE)
  target_compile_options(sluice_flags INTERFACE
    "-fsanitize=${SLUICE_SANITIZE}" -fno-omit-frame-pointer -fno-sanitize-recover=all
    -g1)  # enough for a stack trace
  if(SLUICE_SANITIZE_POINTERS)
    target_compile_options(sluice_flags INTERFACE -O1)
  else()
    target_compile_options(sluice_flags INTERFACE -Og -fno-sanitize=null,alignment,object-size,pointer-overflow)
  endif()
  target_link_options(sluice_flags INTERFACE "-fsanitize=${SLUICE_SANITIZE}")
endif()
# Optimising a test doubles its compile time and saves little when it runs. This option comes last
# to override that of the build type.
target_compile_options(sluice_flags INTERFACE "$<$<BOOL:$<TARGET_PROPERTY:SLUICE_TEST_CODE>>:-O0>")
