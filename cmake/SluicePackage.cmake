# What `cmake --install` puts into a prefix: the server (component `server`), and the client libraries
# with their headers and a package for find_package(Sluice) (component `libraries`).
#
# sluice_package_libraries(TARGET ...)   makes libraries part of the package: sluice_X becomes Sluice::X, in
#                                        the package and in projects that include this one, and X a component
# sluice_write_package()                 called once, after all libraries; a build with SLUICE_AREAS has no package
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
set(SLUICE_PACKAGE_DIR "${CMAKE_INSTALL_LIBDIR}/cmake/Sluice")
# A project that includes this one compiles only the libraries that it links, and installs a package of just those.
set(SLUICE_IF_BUILT "")
if(NOT PROJECT_IS_TOP_LEVEL)
  set(SLUICE_IF_BUILT OPTIONAL)
endif()

function(sluice_package_libraries)
  foreach(target ${ARGN})
    string(REGEX REPLACE "^sluice_" "" name ${target})
    add_library(Sluice::${name} ALIAS ${target})
    set_target_properties(${target} PROPERTIES EXPORT_NAME ${name} OUTPUT_NAME sluice_${name})
    install(TARGETS ${target} EXPORT ${target} ARCHIVE COMPONENT libraries ${SLUICE_IF_BUILT})
    set_property(GLOBAL APPEND PROPERTY SLUICE_COMPONENTS ${name})
  endforeach()
endfunction()

# Installs the headers below FOLDER/sluice.
function(sluice_package_headers)
  foreach(folder ${ARGN})
    install(DIRECTORY "${folder}/sluice" TYPE INCLUDE COMPONENT libraries FILES_MATCHING PATTERN "*.h")
  endforeach()
endfunction()

# sluice_requirements(TARGET PACKAGES LIBRARIES)   the third-party packages and our libraries that a library links,
#                                                  directly or indirectly
function(sluice_requirements target packages_result libraries_result)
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
  list(REMOVE_DUPLICATES packages)
  list(SORT packages)
  set(${packages_result} ${packages} PARENT_SCOPE)
  set(${libraries_result} ${visited} PARENT_SCOPE)
endfunction()

# Installs the file that imports a library, if that library was built. install(EXPORT) has no OPTIONAL.
function(sluice_install_export target)
  get_target_property(type ${target} TYPE)
  set(is_built 1)
  if(type STREQUAL "STATIC_LIBRARY")
    set(is_built "EXISTS \"$<TARGET_FILE:${target}>\"")
  endif()
  install(CODE "if(${is_built})" ALL_COMPONENTS)
  install(EXPORT ${target} NAMESPACE Sluice:: DESTINATION "${SLUICE_PACKAGE_DIR}" COMPONENT libraries)
  install(CODE "endif()" ALL_COMPONENTS)
endfunction()

function(sluice_write_package)
  if(SLUICE_CORE_ONLY OR SLUICE_AREAS)
    return()
  endif()
  get_property(components GLOBAL PROPERTY SLUICE_COMPONENTS)
  set(component_dependencies "")
  set(import_order "")
  foreach(component IN LISTS components)
    sluice_install_export(sluice_${component})
    sluice_requirements(sluice_${component} packages libraries)
    list(LENGTH libraries count)
    list(APPEND import_order "${count}:${component}")
    string(APPEND component_dependencies "set(_sluice_${component}_dependencies \"${packages}\")\n")
  endforeach()
  # A library must be imported after those that it links, and each of those links fewer libraries than it does.
  list(SORT import_order COMPARE NATURAL)
  list(TRANSFORM import_order REPLACE "^[0-9]+:" "")
  configure_file("${PROJECT_SOURCE_DIR}/cmake/SluiceConfig.cmake.in" SluiceConfig.cmake @ONLY)
  # Programs that were written for an earlier release keep working.
  write_basic_package_version_file(SluiceConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
  install(FILES "${CMAKE_CURRENT_BINARY_DIR}/SluiceConfig.cmake" "${CMAKE_CURRENT_BINARY_DIR}/SluiceConfigVersion.cmake"
    DESTINATION "${SLUICE_PACKAGE_DIR}" COMPONENT libraries)
endfunction()
