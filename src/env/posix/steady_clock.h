// SPDX-License-Identifier: Apache-2.0
#pragma once

// The old path of a public header, for programs written against earlier releases.
#include "sluice/env/system.h"  // IWYU pragma: export
