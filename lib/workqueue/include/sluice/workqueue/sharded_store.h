// SPDX-License-Identifier: Apache-2.0
#pragma once

// Spreads one work queue over several object stores. The hash of a key selects the store that has
// all objects of that key. All programs that share the stores must list them in the same order.
// Change the number of stores only while the queue is empty, because a different number assigns
// nearly every key to a different store.
//
// Listings are merged, so each page costs one request to every store. The first store also keeps
// the objects that belong to no key, such as the hints that tell dispatchers about urgent keys (see
// QueueOptions::leaves_hints).
//
// Threading: the store is thread-safe if the underlying stores are.
// Failure: a listing fails if it fails in any of the stores.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

/// Returns the index of the store that has the objects of `key`. The index is the key's 32-bit
/// FNV-1a hash modulo `count`, as in Chainguard's Go work queue.
/// Requires: `count` is positive.
[[nodiscard]] std::size_t ShardOf(std::string_view key, std::size_t count);

class ShardedStore : public ObjectStore {
 public:
  /// A callback for an object that a listing has found in the wrong store. It receives the object's
  /// name and the index of that store. Every listing that finds the object calls it, from any
  /// thread.
  using OnMisplaced = std::function<void(std::string_view name, std::size_t found_in)>;

  /// Requires: `shards` is not empty.
  explicit ShardedStore(std::vector<std::unique_ptr<ObjectStore>> shards);
  /// Works like the constructor above, but also detects misplaced keys. A program with a different
  /// list of stores can put a key into a store where this program never looks it up. Listings leave
  /// out these misplaced objects and report them to `on_misplaced`, so that a dispatcher does not
  /// wait for a key that it can never claim.
  ShardedStore(std::vector<std::unique_ptr<ObjectStore>> shards, OnMisplaced on_misplaced);

  StatusOr<ListPage> List(const ListRequest& request) override;
  StatusOr<Object> Get(const std::string& name) override;
  StatusOr<Object> Create(const std::string& name, const Metadata& metadata) override;
  std::vector<StatusOr<Object>> CreateAll(std::span<const NewObject> objects) override;
  /// Requires: the source and the destination belong to the same key.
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
