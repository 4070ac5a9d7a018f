cmake_minimum_required(VERSION 3.25)
project(sluice VERSION 0.2.0 LANGUAGES C CXX)  # the only place with the version

# As a part of another project, only the client libraries are built (lib/README.md).
option(SLUICE_SERVER "Build the server and its commands, not only the client libraries" ${PROJECT_IS_TOP_LEVEL})
option(SLUICE_TESTS "Build tests and benchmarks, which need GoogleTest and gRPC C++" ${PROJECT_IS_TOP_LEVEL})
include(CMakeDependentOption)
cmake_dependent_option(SLUICE_GRPC "Build sluice_gcp_grpc, for programs that use gRPC C++" OFF "NOT SLUICE_TESTS" ON)

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")
include(SluiceOptions)
include(SluiceTargets)
include(SluiceLinks)
include(SluicePackage)

# ARCHITECTURE.md says which module may include which. SLUICE_AREAS picks a part, for work on one module.
set(SLUICE_AREAS "" CACHE STRING "Folders to build; empty means all")
set(areas ${SLUICE_AREAS})
if(NOT areas)
  set(areas proto src/base src/env src/net)
  if(SLUICE_SERVER)
    list(APPEND areas src/log src/store src/core src/kafka src/journal src/engine src/dispatch src/access
      src/front src/admin src/pages)
  else()
    list(APPEND areas src/core src/front)  # for workers of the work queue, and for consumers and their tests
  endif()
  if(SLUICE_SERVER)
    # Ahead of the libraries that it uses: Ninja follows this order, and the longest step would run last and alone.
    list(APPEND areas src/cli)
  endif()
  list(APPEND areas lib)
  if(SLUICE_TESTS)
    list(APPEND areas sim fuzz)
  endif()
  if(SLUICE_TESTS AND NOT SLUICE_SANITIZE)  # these rely on the speed and the memory use of an ordinary server
    list(APPEND areas tests bench tools flink)
  endif()
endif()
if(SLUICE_TESTS)
  enable_testing()
endif()
foreach(area ${areas})
  if(EXISTS "${PROJECT_SOURCE_DIR}/${area}/CMakeLists.txt")
    add_subdirectory(${area})
  endif()
endforeach()
if(SLUICE_TESTS)
  sluice_list_unit_tests()
endif()
sluice_check_links()
sluice_write_package()
