// SPDX-License-Identifier: Apache-2.0
#pragma once

// A backup that is read file by file, from a folder or from another node.
//
// Threading: one thread at a time; calls block.

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/recovery/backup.h"
#include "env/file_system.h"
#include "front/cluster/node_security.h"
#include "net/client/grpc_channel_options.h"

namespace sluice::front::cluster {

class CopySource {
 public:
  using File = engine::BackupFile;

  virtual ~CopySource() = default;
  [[nodiscard]] virtual const std::vector<File>& files() const = 0;
  /// Returns at least one byte, and at most a few mebibytes. `file` is an index into `files`.
  virtual StatusOr<std::string> Read(std::size_t file, std::uint64_t offset) = 0;
};

/// Any number of threads may read it. A node needs no keys, because its store has them.
StatusOr<std::unique_ptr<CopySource>> OpenFolderCopy(env::FileSystem& files, const std::string& dir,
                                                     bool has_keys = false);

/// What a node writes to the journal so that `donor`, and no other node, accepts its token.
[[nodiscard]] std::string GrantOf(const std::string& token, std::string_view donor);

/// Lets the node at `donor` write a backup. Waits a few seconds for it to read the grant of
/// `token`. `is_cancelled` must outlive the result. Errors: UNAVAILABLE.
StatusOr<std::unique_ptr<CopySource>> OpenPeerCopy(const std::string& donor,
                                                   const NodeSecurity& security, std::string token,
                                                   const std::atomic<bool>& is_cancelled);

}  // namespace sluice::front::cluster
