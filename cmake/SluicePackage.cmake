# What `cmake --install` puts into a prefix: the server (component `server`), and the client libraries
# with their headers and a package for find_package(Sluice) (component `libraries`).
#
# sluice_package_libraries(TARGET ...)   makes libraries part of the package: sluice_X becomes Sluice::X, in
#                                        the package and in projects that include this one, and X a component
# sluice_write_package()                 called once, after all libraries; a build with SLUICE_AREAS has no package
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
set(SLUICE_PACKAGE_DIR "${CMAKE_INSTALL_LIBDIR}/cmake/Sluice")

function(sluice_package_libraries)
  foreach(target ${ARGN})
    string(REGEX REPLACE "^sluice_" "" name ${target})
    add_library(Sluice::${name} ALIAS ${target})
    set_target_properties(${target} PROPERTIES EXPORT_NAME ${name} OUTPUT_NAME sluice_${name})
    install(TARGETS ${target} EXPORT SluiceTargets ARCHIVE COMPONENT libraries)
    set_property(GLOBAL APPEND PROPERTY SLUICE_COMPONENTS ${name})
  endforeach()
endfunction()

# Installs the headers below FOLDER/sluice.
function(sluice_package_headers)
  foreach(folder ${ARGN})
    install(DIRECTORY "${folder}/sluice" TYPE INCLUDE COMPONENT libraries FILES_MATCHING PATTERN "*.h")
  endforeach()
endfunction()

# sluice_required_packages(TARGET RESULT)   the third-party packages that a library links, directly or indirectly
function(sluice_required_packages target result)
  set(pending ${target})
  set(visited "")
  set(packages "")
  while(pending)
    list(POP_FRONT pending link)
    string(REGEX REPLACE "^\\$<LINK_ONLY:(.*)>$" "\\1" link "${link}")
    string(REGEX REPLACE "^Sluice::" "sluice_" link "${link}")
    if(link MATCHES "^PkgConfig::(.+)$")
      list(APPEND packages ${CMAKE_MATCH_1})
    elseif(link MATCHES "^([A-Za-z0-9_-]+)::")
      list(APPEND packages ${CMAKE_MATCH_1})
    elseif(link MATCHES "^sluice_" AND NOT link IN_LIST visited)
      list(APPEND visited ${link})
      get_property(links TARGET ${link} PROPERTY INTERFACE_LINK_LIBRARIES)
      list(APPEND pending ${links})
    endif()
  endwhile()
  # The packages whose name differs from the namespace of their targets.
  list(TRANSFORM packages REPLACE "^protobuf$" Protobuf)
  list(TRANSFORM packages REPLACE "^SQLite$" SQLite3)
  list(REMOVE_DUPLICATES packages)
  list(SORT packages)
  set(${result} ${packages} PARENT_SCOPE)
endfunction()

function(sluice_write_package)
  if(SLUICE_CORE_ONLY OR SLUICE_AREAS)
    return()
  endif()
  install(EXPORT SluiceTargets NAMESPACE Sluice:: DESTINATION "${SLUICE_PACKAGE_DIR}" COMPONENT libraries)
  get_property(components GLOBAL PROPERTY SLUICE_COMPONENTS)
  list(SORT components)
  set(component_dependencies "")
  foreach(component IN LISTS components)
    sluice_required_packages(sluice_${component} packages)
    string(APPEND component_dependencies "set(_sluice_${component}_dependencies \"${packages}\")\n")
  endforeach()
  configure_file("${PROJECT_SOURCE_DIR}/cmake/SluiceConfig.cmake.in" SluiceConfig.cmake @ONLY)
  # Programs that were written for an earlier release keep working.
  write_basic_package_version_file(SluiceConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
  install(FILES "${CMAKE_CURRENT_BINARY_DIR}/SluiceConfig.cmake" "${CMAKE_CURRENT_BINARY_DIR}/SluiceConfigVersion.cmake"
    DESTINATION "${SLUICE_PACKAGE_DIR}" COMPONENT libraries)
endfunction()
