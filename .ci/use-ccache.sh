# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# Makes build folders that are configured from now on compile through ccache. Source it at the top of the tree.
tools/bootstrap test ccache
if command -v ccache >/dev/null; then
  export CMAKE_CXX_COMPILER_LAUNCHER=ccache
  export CCACHE_DEPEND=1                           # a miss does not run the preprocessor a second time
  export CCACHE_SLOPPINESS=pch_defines,time_macros # required for precompiled headers
  # ccache tells compilers apart by their modification time, which is new whenever tools/bootstrap installs one.
  if [ -e .deps/toolchain/bin/c++ ]; then export CCACHE_COMPILERCHECK='%compiler% --version'; fi
fi
