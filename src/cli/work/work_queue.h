// SPDX-License-Identifier: Apache-2.0
#pragma once

// The queue of a `sluice work` command, with its store and their dependencies.
//
// Threading: any thread. Failure: INVALID_ARGUMENT for a store that is neither a folder nor a
// bucket of Cloud Storage; errors of FolderStore::Open and CloudTransport::Make.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sluice/workqueue/cloud_store.h"
#include "sluice/workqueue/folder_store.h"
#include "sluice/workqueue/metrics.h"
#include "sluice/workqueue/queue.h"
#include "sluice/workqueue/sharded_store.h"

namespace sluice::cli {

class OpenQueue {
 public:
  using Missing = workqueue::FolderStore::Missing;

  /// `locations` are the values of --store: folders, which are created if `missing` allows it, or
  /// gs://BUCKET, which must exist. Several are the shards of one queue, in this order.
  /// STORAGE_EMULATOR_HOST replaces Google's service. `on_misplaced`: see ShardedStore.
  static StatusOr<std::unique_ptr<OpenQueue>> Open(
      const std::vector<std::string>& locations, Missing missing,
      const workqueue::QueueOptions& options,
      workqueue::ShardedStore::OnMisplaced on_misplaced = nullptr);

  [[nodiscard]] workqueue::WorkQueue& queue() { return *queue_; }
  [[nodiscard]] workqueue::ObjectStore& store() { return *store_; }
  [[nodiscard]] const workqueue::Metrics& metrics() const { return metrics_; }
  /// Whether Open has created a folder.
  [[nodiscard]] bool is_new() const { return is_new_; }
  /// Errors: FAILED_PRECONDITION if a folder has been removed or replaced since Open. This process
  /// would otherwise go on using a database that no other process can see.
  Status CheckFolders() const;

 private:
  explicit OpenQueue(const std::string& queue_name);
  StatusOr<std::unique_ptr<workqueue::ObjectStore>> OpenStore(const std::string& location,
                                                              Missing missing);
  StatusOr<std::unique_ptr<workqueue::ObjectStore>> OpenBucket(const std::string& bucket);

  workqueue::Metrics metrics_;
  std::unique_ptr<workqueue::HttpTransport> transport_;  // of all buckets; null for folders
  std::unique_ptr<workqueue::ObjectStore> store_;
  std::unique_ptr<workqueue::WorkQueue> queue_;
  bool is_new_ = false;
  std::map<std::string, std::uint64_t> database_inodes_;  // by folder
};

}  // namespace sluice::cli
