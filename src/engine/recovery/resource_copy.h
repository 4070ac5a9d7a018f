// SPDX-License-Identifier: Apache-2.0
#pragma once

// Copies the queues, topics, subscriptions, schemas and jobs of a data directory into memory,
// without their tasks and messages, so that `serve --check` can try a configuration on them. It
// neither locks nor writes a file, so a server may be running on the directory.
//
// Threading: one thread. It blocks.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/names.h"
#include "env/file_system.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::engine {

struct ResourceCopy {
  /// An engine with an empty log can open it. It also has the values of ReadSharedValue.
  std::unique_ptr<store::Store> store;
  /// The number of messages that each subscription has in the original, by the subscription's name.
  std::map<std::string, std::uint64_t> backlogs;
  std::vector<QueueName> queues_with_tasks = {};  // in the original
};

/// With `files`, the copy includes the changes that are only in the log of the data directory
/// `dir`. Errors: damage, or a file that a running server has just replaced.
StatusOr<ResourceCopy> CopyResources(const store::Store& store, env::FileSystem* files = nullptr,
                                     const std::string& dir = "");

}  // namespace sluice::engine
