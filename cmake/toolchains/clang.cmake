# The compiler for sanitizers: the Clang that tools/bootstrap leaves in .deps/clang, with the machine's own libraries.
# It compiles instrumented tests in about half the time of g++. Without it, the default compiler is used, except that
# the fuzzer needs the system's Clang 22.
get_filename_component(prefix "${CMAKE_CURRENT_LIST_DIR}/../../.deps/clang" REALPATH)
file(GLOB installed "${prefix}/bin/clang++-*")
if(NOT installed AND SLUICE_FUZZER)
  set(installed clang++-22)
endif()
if(installed)
  list(GET installed 0 CMAKE_CXX_COMPILER)
  # g++ built the libraries. Since version 18, Clang mangles some templates of Abseil differently.
  set(CMAKE_CXX_FLAGS_INIT "-fclang-abi-compat=17")
  # Clang would take the standard library of Debian's GCC, instead of that of the GCC on the PATH.
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  string(APPEND CMAKE_CXX_FLAGS_INIT " --gcc-install-dir=${gcc_folder}")
  # The programs must also load that library, although the system's loader may not know its folder.
  execute_process(COMMAND g++ -print-file-name=libstdc++.so OUTPUT_VARIABLE runtime
    OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH "${runtime}" runtime)
  cmake_path(GET runtime PARENT_PATH runtime_folder)
  set(CMAKE_EXE_LINKER_FLAGS_INIT "-Wl,-rpath,${runtime_folder}")
  # With timestamps in the precompiled headers, ccache could reuse nothing in a new checkout.
  string(APPEND CMAKE_CXX_FLAGS_INIT " -Xclang -fno-pch-timestamp")
endif()
