// SPDX-License-Identifier: Apache-2.0
#pragma once

// The limit of open files, the number that a server may need with its options, and the resulting
// limit of connections.
//
// Threading: call before other threads start; the limit applies to the process.
// Failure: if the limit cannot be raised, it stays and is returned.

#include <cstdint>

#include "config/server_options.h"

namespace sluice::server {

/// Raises the soft limit to the hard limit. Returns the current limit, or 0 if it is unknown.
std::uint64_t RaiseDescriptorLimit();

/// Makes the kernel allocate the table of descriptors now. Once the process has several threads,
/// each doubling of the table blocks every thread that opens a socket or file for an RCU grace
/// period, which can take tens of milliseconds.
void GrowDescriptorTable(std::uint64_t limit);

/// File descriptors in use with the maximum number of connections, attempts and pushes.
[[nodiscard]] std::uint64_t DescriptorsNeeded(const config::ServerOptions& options);

/// The maximum number of client connections with `limit`, a result of RaiseDescriptorLimit. It
/// leaves enough descriptors for the server's own files, without which it could not continue, and a
/// share for attempts and pushes.
[[nodiscard]] int ConnectionsMax(std::uint64_t limit, const config::ServerOptions& options);

}  // namespace sluice::server
