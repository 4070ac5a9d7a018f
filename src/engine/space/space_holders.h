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

/// Returns up to ten holders of at least a mebibyte each, the largest first. A holder is a queue, a
/// topic or the task history. Errors: those of the store.
StatusOr<std::vector<SpaceHolder>> FindSpaceHolders(const store::Store& store,
                                                    const MessageCensus::LiveBytes& live);

/// Returns text for an error or log message that names the first three holders with their sizes.
/// The text is empty if there are no holders.
[[nodiscard]] std::string DescribeSpaceHolders(const std::vector<SpaceHolder>& holders);

}  // namespace sluice::engine
