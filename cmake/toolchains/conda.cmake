# Clang, glibc 2.28 and all libraries from conda-forge, as tools/install-conda leaves them in .deps/conda.
get_filename_component(prefix "${CMAKE_CURRENT_LIST_DIR}/../../.deps/conda" REALPATH)
set(triple "${CMAKE_HOST_SYSTEM_PROCESSOR}-conda-linux-gnu")
set(SLUICE_LIBRARY_ROOT "${prefix}" CACHE INTERNAL "Where packaging/bundle finds the libraries")

set(CMAKE_C_COMPILER "${prefix}/bin/${triple}-clang")
set(CMAKE_CXX_COMPILER "${prefix}/bin/${triple}-clang++")
set(CMAKE_SYSROOT "${prefix}/${triple}/sysroot")
# g++ built the libraries. Since version 18, Clang mangles some templates of Abseil differently.
set(CMAKE_CXX_FLAGS_INIT -fclang-abi-compat=17)

# The machine's own libraries need the machine's glibc.
set(CMAKE_PREFIX_PATH "${prefix}")
set(CMAKE_FIND_ROOT_PATH "${prefix}")
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
foreach(kind LIBRARY INCLUDE PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()
set(ENV{PKG_CONFIG_LIBDIR} "${prefix}/lib/pkgconfig")

set(SLUICE_MOLD OFF CACHE FILEPATH "")
set(SLUICE_ARCHIVES OFF CACHE BOOL "")  # conda-forge has no static Abseil
