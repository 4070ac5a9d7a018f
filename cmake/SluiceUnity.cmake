# sluice_unity_build(TARGET PREFIX SOURCES ...)   compile several files of a target at once
#
# Headers and the templates in them take most of a compiler's time. Shared by eight files, they
# take less than half. After a change of one file its group is compiled, which takes two to four
# times as long as the file alone: with SLUICE_UNITY_BUILD=OFF, each file is compiled for itself.
#
# PREFIX, which may be empty, tells the groups of a folder's targets apart. A file that several tests have
# keeps its first group.
#
# Which files go together is decided when CMake runs. If an edit makes two of them clash later,
# tools/compile-unity compiles the group file by file.
option(SLUICE_UNITY_BUILD "Compile the files of a target in groups" ON)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
# It runs some hundred times, and the script of a version manager takes longer than the interpreter behind it.
execute_process(COMMAND "${Python3_EXECUTABLE}" -c "import sys; print(sys.executable, end='')"
  OUTPUT_VARIABLE SLUICE_INTERPRETER COMMAND_ERROR_IS_FATAL ANY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/tools/source_groups.py")

function(sluice_unity_build target prefix)
  list(LENGTH ARGN count)
  if(NOT SLUICE_UNITY_BUILD OR count LESS 2)
    return()
  endif()
  execute_process(
    COMMAND "${SLUICE_INTERPRETER}" "${PROJECT_SOURCE_DIR}/tools/source_groups.py" ${ARGN}
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}"
    OUTPUT_VARIABLE groups OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  foreach(source group IN ZIP_LISTS ARGN groups)
    get_source_file_property(earlier "${source}" UNITY_GROUP)
    if(group GREATER_EQUAL 0 AND NOT earlier)
      set_source_files_properties("${source}" PROPERTIES UNITY_GROUP "${prefix}${group}")
    endif()
  endforeach()
  set(launcher
    "${SLUICE_INTERPRETER}" "${PROJECT_SOURCE_DIR}/tools/compile-unity" ${CMAKE_CXX_COMPILER_LAUNCHER})
  set_target_properties(${target} PROPERTIES
    UNITY_BUILD ON
    UNITY_BUILD_MODE GROUP
    CXX_COMPILER_LAUNCHER "${launcher}")
endfunction()
