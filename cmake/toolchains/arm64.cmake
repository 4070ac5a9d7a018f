# Cross build for arm64: the Clang of .deps/conda, GCC 16's standard library, and Debian's other libraries.
# conda-forge has no GCC 16 that compiles for arm64 on x86-64.
get_filename_component(deps "${CMAKE_CURRENT_LIST_DIR}/../../.deps" REALPATH)
set(sysroot "${deps}/arm64")
set(triple aarch64-linux-gnu)
set(SLUICE_LIBRARY_ROOT "${sysroot}" CACHE INTERNAL "Where packaging/bundle finds the libraries")

set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_C_COMPILER "${deps}/conda/bin/clang" "--config=${CMAKE_CURRENT_LIST_DIR}/arm64.cfg")
set(CMAKE_CXX_COMPILER "${deps}/conda/bin/clang++" "--config=${CMAKE_CURRENT_LIST_DIR}/arm64.cfg")
set(CMAKE_C_COMPILER_TARGET ${triple})
set(CMAKE_CXX_COMPILER_TARGET ${triple})
set(CMAKE_SYSROOT "${sysroot}")
set(CMAKE_CROSSCOMPILING_EMULATOR "${CMAKE_CURRENT_LIST_DIR}/run-arm64")
set(libraries "${sysroot}/usr/lib/${triple}")
set(CMAKE_EXE_LINKER_FLAGS_INIT "-Wl,-rpath-link,${libraries}")

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
foreach(kind LIBRARY INCLUDE PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()
set(ENV{PKG_CONFIG_LIBDIR} "${libraries}/pkgconfig:${sysroot}/usr/share/pkgconfig")
set(ENV{PKG_CONFIG_SYSROOT_DIR} "${sysroot}")

set(SLUICE_MOLD OFF CACHE FILEPATH "")
