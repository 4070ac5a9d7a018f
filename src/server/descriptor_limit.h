// SPDX-License-Identifier: Apache-2.0
#pragma once

// Raises the process's limit on open files, and works out how many descriptors the server may need
// and how many client connections fit within the limit.
//
// Threading: call these functions before other threads start, since the limit applies to the whole
// process.
// Failure: if the limit cannot be raised, RaiseDescriptorLimit returns the unchanged limit.

#include <cstdint>

#include "config/server_options.h"

namespace sluice::server {

/// Raises the soft limit to the hard limit. Returns the current limit, or 0 if it is unknown.
std::uint64_t RaiseDescriptorLimit();

/// Makes the kernel allocate the table of descriptors now, to avoid stalls later. Once the process
/// has several threads, each doubling of the table can take tens of milliseconds (an RCU grace
/// period). During that time, no thread can open a socket or file.
void GrowDescriptorTable(std::uint64_t limit);

/// Returns how many descriptors the server needs when connections, attempts and pushes are all at
/// their maximum.
[[nodiscard]] std::uint64_t DescriptorsNeeded(const config::ServerOptions& options);

/// Returns how many client connections the server may accept under `limit`, which is a result of
/// RaiseDescriptorLimit. It reserves descriptors for the server's own files, without which the
/// server could not continue, and a share for attempts and pushes.
[[nodiscard]] int ConnectionsMax(std::uint64_t limit, const config::ServerOptions& options);

}  // namespace sluice::server
