# sluice_unity_build(TARGET SOURCES ...)   compiles all files of a target as one translation unit
#
# Headers and their templates take most of the compile time, and a unity build processes them once per target. File-local
# names must therefore be unique within a target. The preset `incremental` compiles each file separately.
option(SLUICE_UNITY_BUILD "Compile the files of a target as one translation unit" ON)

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
endfunction()
