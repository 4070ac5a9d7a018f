# sluice_unity_build(TARGET SOURCES ...)   compile the files of a target at once
#
# Headers and the templates in them take most of a compiler's time, and this way they take it once. After a
# change of one file all are compiled again: with SLUICE_UNITY_BUILD=OFF, each file is compiled for itself.
#
# Files whose local names clash form further groups (tools/source_groups.py), which is decided when CMake runs.
# If an edit makes two of them clash later, tools/compile-unity takes the group apart.
option(SLUICE_UNITY_BUILD "Compile the files of a target together" ON)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
# It runs some hundred times, and the script of a version manager takes longer than the interpreter behind it.
execute_process(COMMAND "${Python3_EXECUTABLE}" -c "import sys; print(sys.executable, end='')"
  OUTPUT_VARIABLE SLUICE_INTERPRETER COMMAND_ERROR_IS_FATAL ANY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/tools/source_groups.py")

# The largest groups of the server take 2 GB each, which a machine with many cores may not have for all of them.
# Pools are global, so those of another project are left alone.
set(sluice_group_pool "")
if(PROJECT_IS_TOP_LEVEL)
  cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
  math(EXPR groups_at_once "1 + ${memory_mib} / 2560")
  list(APPEND CMAKE_JOB_POOLS groups=${groups_at_once})
  set(sluice_group_pool JOB_POOL_COMPILE groups)
endif()

function(sluice_unity_build target)
  set(sources ${ARGN})
  list(FILTER sources EXCLUDE REGEX "^/")  # generated files, which do not exist yet
  list(LENGTH sources count)
  if(NOT SLUICE_UNITY_BUILD OR count LESS 2)
    return()
  endif()
  execute_process(
    COMMAND "${SLUICE_INTERPRETER}" "${PROJECT_SOURCE_DIR}/tools/source_groups.py" ${sources}
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}"
    OUTPUT_VARIABLE groups OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  foreach(source group IN ZIP_LISTS sources groups)
    # The group is a property of the file, so one that several targets of a folder have keeps its first.
    get_source_file_property(earlier "${source}" UNITY_GROUP)
    if(group GREATER_EQUAL 0 AND NOT earlier)
      set_source_files_properties("${source}" PROPERTIES UNITY_GROUP "${target}_${group}")
    endif()
  endforeach()
  set(launcher
    "${SLUICE_INTERPRETER}" "${PROJECT_SOURCE_DIR}/tools/compile-unity" ${CMAKE_CXX_COMPILER_LAUNCHER})
  set_target_properties(${target} PROPERTIES
    UNITY_BUILD ON
    UNITY_BUILD_MODE GROUP
    ${sluice_group_pool}
    CXX_COMPILER_LAUNCHER "${launcher}")
endfunction()
