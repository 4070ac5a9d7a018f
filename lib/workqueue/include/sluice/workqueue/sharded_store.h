// SPDX-License-Identifier: Apache-2.0
#pragma once

// Several stores as one: each key has all its objects in the store that its hash selects. Programs
// that share the stores must name them in the same order; another number of stores moves nearly
// every key, so the queue must be empty before it changes.
//
// Listings are merged: a page costs one request to each store. Objects of no key, such as hints,
// are in the first store.
//
// Threading: as the stores. Failure: a listing fails if one of the stores does.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

/// The index of the store with the objects of `key`: its FNV-1a hash of 32 bits modulo `count`, as
/// in the sharded Go queue. Requires: `count` is positive.
[[nodiscard]] std::size_t ShardOf(std::string_view key, std::size_t count);

class ShardedStore : public ObjectStore {
 public:
  /// Gets the name of an object that a listing has found in the wrong store, and the index of that
  /// store. Called from any thread, by every listing that finds the object.
  using OnMisplaced = std::function<void(std::string_view name, std::size_t found_in)>;

  /// Requires: there is a store.
  explicit ShardedStore(std::vector<std::unique_ptr<ObjectStore>> shards);
  /// A program that names other stores can leave a key where no request of ours reaches it. Such
  /// objects go to `on_misplaced` instead of being listed, so that a dispatcher does not wait for a
  /// key that it can never claim.
  ShardedStore(std::vector<std::unique_ptr<ObjectStore>> shards, OnMisplaced on_misplaced);

  StatusOr<ListPage> List(const ListRequest& request) override;
  StatusOr<Object> Get(const std::string& name) override;
  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) override;
  std::vector<StatusOr<Object>> CreateAll(std::span<const NewObject> objects) override;
  /// Requires: both names are of one key.
  StatusOr<Object> Copy(const CopyRequest& request) override;
  StatusOr<Object> Patch(const std::string& name, ObjectVersion version,
                         const MetadataChange& change) override;
  Status Delete(const std::string& name, ObjectVersion version) override;
  Status MakeDurable() override;
  [[nodiscard]] std::size_t calls_max() const override { return shards_.front()->calls_max(); }
  [[nodiscard]] Duration ConflictPause() const override { return shards_.front()->ConflictPause(); }
  [[nodiscard]] std::size_t requests_per_listing() const override;
  [[nodiscard]] Time Now() const override { return shards_.front()->Now(); }

 private:
  StatusOr<ListPage> ListShard(std::size_t index, ListRequest request);
  [[nodiscard]] std::size_t IndexOf(std::string_view name) const;
  [[nodiscard]] ObjectStore& Of(std::string_view name) const { return *shards_[IndexOf(name)]; }

  const std::vector<std::unique_ptr<ObjectStore>> shards_;
  const OnMisplaced on_misplaced_;  // may be null
};

}  // namespace sluice::workqueue
