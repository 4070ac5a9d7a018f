// SPDX-License-Identifier: Apache-2.0

#include "cli/command_line.h"

// jemalloc reads these defaults, and MALLOC_CONF overrides them. Each arena keeps freed memory for
// some seconds, and by default there are four for each core of the node, however small the
// container is.
extern "C" {
// NOLINTNEXTLINE: jemalloc fixes the name and the type.
[[gnu::visibility("default"), gnu::used]] const char* malloc_conf = "narenas:4";
}

int main(int argc, char** argv) { return sluice::cli::RunCommandLine(argc, argv); }
