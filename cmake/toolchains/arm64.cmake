# Cross build for arm64: Debian's g++, and the libraries that `tools/bootstrap release` unpacks into .deps/arm64.
# In Debian 12, that g++ has version 12, so the server can use only the parts of C++23 that this version has.
get_filename_component(sysroot "${CMAKE_CURRENT_LIST_DIR}/../../.deps/arm64" REALPATH)
set(triple aarch64-linux-gnu)
set(SLUICE_LIBRARY_ROOT "${sysroot}" CACHE INTERNAL "Where packaging/bundle finds the libraries")

set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_C_COMPILER ${triple}-gcc)
set(CMAKE_CXX_COMPILER ${triple}-g++)
set(CMAKE_SYSROOT "${sysroot}")
set(CMAKE_CROSSCOMPILING_EMULATOR "${CMAKE_CURRENT_LIST_DIR}/run-arm64")
# The compiler brings a C library of its own, which gets no security updates.
set(libraries "${sysroot}/usr/lib/${triple}")
set(CMAKE_EXE_LINKER_FLAGS_INIT "-B${libraries} -L${libraries} -Wl,-rpath-link,${libraries}")

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
foreach(kind LIBRARY INCLUDE PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()
set(ENV{PKG_CONFIG_LIBDIR} "${libraries}/pkgconfig:${sysroot}/usr/share/pkgconfig")
set(ENV{PKG_CONFIG_SYSROOT_DIR} "${sysroot}")

set(SLUICE_MOLD OFF CACHE FILEPATH "")
