# The Debian package, from a folder of packaging/bundle:
#   cmake -S packaging/debian -B BUILD -D BUNDLE=FOLDER -D VERSION=X.Y.Z -D MANUAL=FILE \
#     -D ARCHITECTURE=amd64 -D GLIBC=2.N && cpack --config BUILD/CPackConfig.cmake
# It brings its libraries, so that one package suits several releases of Debian.
cmake_minimum_required(VERSION 4.4)
project(sluice-debian VERSION "${VERSION}" LANGUAGES NONE)
foreach(wanted BUNDLE MANUAL)
  if(NOT EXISTS "${${wanted}}")
    message(FATAL_ERROR "-D ${wanted}=... must name an existing path")
  endif()
endforeach()

install(PROGRAMS "${BUNDLE}/bin/sluice" DESTINATION bin)
install(DIRECTORY "${BUNDLE}/lib/sluice" DESTINATION lib)
install(FILES sluice.yaml DESTINATION /etc/sluice)
install(FILES sluice.service DESTINATION lib/systemd/system)
install(FILES 00-dynamic-user.conf DESTINATION share/sluice)
install(FILES ../completion.bash DESTINATION share/bash-completion/completions RENAME sluice)
install(FILES ../completion.zsh DESTINATION share/zsh/vendor-completions RENAME _sluice)
install(FILES ../completion.fish DESTINATION share/fish/vendor_completions.d RENAME sluice.fish)
install(FILES "${MANUAL}" DESTINATION share/man/man1)
install(DIRECTORY "${BUNDLE}/share/doc" "${BUNDLE}/share/sluice" DESTINATION share)
install(FILES ../monitoring/alerts.yaml ../monitoring/grafana.json DESTINATION share/sluice/monitoring)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME sluice)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE "${ARCHITECTURE}")
set(CPACK_DEBIAN_PACKAGE_DEPENDS "libc6 (>= ${GLIBC}), ca-certificates, passwd")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS tzdata)  # which gets updates, unlike the bundled zones
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_MAINTAINER "The Sluice project")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Durable server for the Google Cloud Tasks, Pub/Sub and Cloud Scheduler APIs")
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION
  "Stores tasks and messages on disk before it acknowledges them, and sends them at the pace of their receiver.")
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
  "${CMAKE_CURRENT_SOURCE_DIR}/conffiles;${CMAKE_CURRENT_SOURCE_DIR}/postinst;${CMAKE_CURRENT_SOURCE_DIR}/prerm;${CMAKE_CURRENT_SOURCE_DIR}/postrm")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
