// SPDX-License-Identifier: Apache-2.0

#include "cli/command_line.h"

int main(int argc, char** argv) { return sluice::cli::RunCommandLine(argc, argv); }
