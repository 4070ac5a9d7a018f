# sluice_unity_build(TARGET SOURCES ...)   compiles all files of a target as one translation unit
#
# Headers and their templates take most of the compile time, and a unity build processes them once per target. File-local
# names must therefore be unique within a target. The preset `incremental` compiles each file separately.
option(SLUICE_UNITY_BUILD "Compile the files of a target as one translation unit" ON)
# `make check` fills this list, so that a further edit compiles one file instead of its whole target. `make test` empties it.
set(SLUICE_EDITED_FILES "" CACHE STRING "Files that are compiled separately, relative to the top of the tree")

# The largest units need 2.3 GB each, and a machine with many cores may not have that much for every job.
# Job pools are global, so a parent project's are left alone.
set(sluice_unity_pool "")
if(PROJECT_IS_TOP_LEVEL)
  cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
  math(EXPR unity_jobs "1 + ${memory_mib} / 2560")
  list(APPEND CMAKE_JOB_POOLS unity=${unity_jobs})
  set(sluice_unity_pool JOB_POOL_COMPILE unity)
endif()

function(sluice_unity_build target)
  list(LENGTH ARGN count)
  if(NOT SLUICE_UNITY_BUILD OR count LESS 2)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0 ${sluice_unity_pool})
  list(TRANSFORM SLUICE_EDITED_FILES PREPEND "${PROJECT_SOURCE_DIR}/" OUTPUT_VARIABLE edited)
  if(edited)
    set_source_files_properties(${edited} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  endif()
endfunction()
