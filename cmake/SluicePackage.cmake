# What `cmake --install` puts into a prefix: the server (component `server`), and the client libraries
# with their headers and a package for find_package(Sluice) (component `libraries`).
#
# sluice_package_libraries(TARGET ...)   makes libraries part of the package: sluice_X becomes Sluice::X, in
#                                        the package and in projects that include this one
# sluice_write_package()                 once, after all libraries; a build of parts of the tree has no package
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
set(SLUICE_PACKAGE_DIR "${CMAKE_INSTALL_LIBDIR}/cmake/Sluice")

function(sluice_package_libraries)
  foreach(target ${ARGN})
    string(REGEX REPLACE "^sluice_" "" name ${target})
    add_library(Sluice::${name} ALIAS ${target})
    set_target_properties(${target} PROPERTIES EXPORT_NAME ${name} OUTPUT_NAME sluice_${name})
    install(TARGETS ${target} EXPORT SluiceTargets ARCHIVE COMPONENT libraries)
  endforeach()
endfunction()

# The folders whose content is installed as it is, below `sluice/`.
function(sluice_package_headers)
  foreach(folder ${ARGN})
    install(DIRECTORY "${folder}/sluice" TYPE INCLUDE COMPONENT libraries FILES_MATCHING PATTERN "*.h")
  endforeach()
endfunction()

function(sluice_write_package)
  if(SLUICE_CORE_ONLY OR SLUICE_AREAS)
    return()
  endif()
  install(EXPORT SluiceTargets NAMESPACE Sluice:: DESTINATION "${SLUICE_PACKAGE_DIR}" COMPONENT libraries)
  configure_package_config_file("${PROJECT_SOURCE_DIR}/cmake/SluiceConfig.cmake.in" SluiceConfig.cmake
    INSTALL_DESTINATION "${SLUICE_PACKAGE_DIR}")
  # Programs that were written for an earlier release keep working.
  write_basic_package_version_file(SluiceConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
  install(FILES "${CMAKE_CURRENT_BINARY_DIR}/SluiceConfig.cmake" "${CMAKE_CURRENT_BINARY_DIR}/SluiceConfigVersion.cmake"
    DESTINATION "${SLUICE_PACKAGE_DIR}" COMPONENT libraries)
endfunction()
