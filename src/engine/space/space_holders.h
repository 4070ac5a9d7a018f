// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the queues and topics that occupy the most disk space.
//
// Threading: any thread that may wait for the disk.

#include <map>
#include <string>
#include <vector>

#include "engine/space/message_census.h"
#include "engine/space_use.h"

namespace sluice::engine {

/// Returns up to ten holders of at least a mebibyte, the largest first. Errors: those of the store.
StatusOr<std::vector<SpaceHolder>> FindSpaceHolders(const store::Store& store,
                                                    const MessageCensus::LiveBytes& live);

/// Names the first three with their sizes, for a message. Returns an empty string if there are
/// none.
[[nodiscard]] std::string DescribeSpaceHolders(const std::vector<SpaceHolder>& holders);

}  // namespace sluice::engine
