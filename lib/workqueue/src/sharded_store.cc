// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/sharded_store.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>

#include "sluice/workqueue/key.h"

namespace sluice::workqueue {
namespace {

constexpr std::array kStates = {KeyState::kQueued, KeyState::kInProgress, KeyState::kDeadLetter};

bool IsOfKey(std::string_view name) {
  return std::ranges::any_of(kStates,
                             [name](KeyState state) { return name.starts_with(PrefixOf(state)); });
}

/// Whether names of keys can begin with `prefix`.
bool CoversKeys(std::string_view prefix) {
  return IsOfKey(prefix) || std::ranges::any_of(kStates, [prefix](KeyState state) {
           return PrefixOf(state).starts_with(prefix);
         });
}

/// The part of a page that each of `count` stores is asked for. Keys are spread evenly, but not
/// exactly so.
std::size_t PartOf(std::size_t limit, std::size_t count) {
  constexpr std::size_t kSpread = 32;
  return std::min(limit, limit / count + kSpread);
}

}  // namespace

std::size_t ShardOf(std::string_view key, std::size_t count) {
  constexpr std::uint32_t kOffset = 2166136261;
  constexpr std::uint32_t kPrime = 16777619;
  std::uint32_t hash = kOffset;
  for (const char c : key) hash = (hash ^ static_cast<unsigned char>(c)) * kPrime;
  return hash % count;
}

ShardedStore::ShardedStore(std::vector<std::unique_ptr<ObjectStore>> shards)
    : ShardedStore(std::move(shards), nullptr) {}

ShardedStore::ShardedStore(std::vector<std::unique_ptr<ObjectStore>> shards,
                           OnMisplaced on_misplaced)
    : shards_(std::move(shards)), on_misplaced_(std::move(on_misplaced)) {
  SLUICE_CHECK(!shards_.empty(), "at least one store is required");
}

std::size_t ShardedStore::IndexOf(std::string_view name) const {
  return IsOfKey(name) ? ShardOf(KeyOf(name), shards_.size()) : 0;
}

std::size_t ShardedStore::requests_per_listing() const {
  std::size_t requests = 0;
  for (const std::unique_ptr<ObjectStore>& shard : shards_)
    requests += shard->requests_per_listing();
  return requests;
}

StatusOr<ListPage> ShardedStore::ListShard(std::size_t index, ListRequest request) {
  for (;;) {
    SLUICE_ASSIGN_OR_RETURN(ListPage page, shards_[index]->List(request));
    if (!on_misplaced_ || page.objects.empty()) return page;
    request.after = page.objects.back().name;
    std::erase_if(page.objects, [&](const Object& object) {
      const bool is_misplaced = IsOfKey(object.name) && IndexOf(object.name) != index;
      if (is_misplaced) on_misplaced_(object.name, index);
      return is_misplaced;
    });
    if (!page.objects.empty() || !page.has_more) return page;  // only the last page may be empty
  }
}

StatusOr<ListPage> ShardedStore::List(const ListRequest& request) {
  if (shards_.size() == 1 || !CoversKeys(request.prefix)) return shards_.front()->List(request);
  const std::size_t limit = std::min(request.limit, kPageMax);
  ListRequest part = request;
  part.limit = PartOf(limit, shards_.size());
  ListPage merged;
  std::optional<std::string> end;  // up to this name, all stores have been read
  for (std::size_t i = 0; i < shards_.size(); ++i) {
    SLUICE_ASSIGN_OR_RETURN(ListPage page, ListShard(i, part));
    if (page.has_more && (!end || page.objects.back().name < *end)) end = page.objects.back().name;
    std::ranges::move(page.objects, std::back_inserter(merged.objects));
  }
  std::vector<Object>& objects = merged.objects;
  if (end) std::erase_if(objects, [&end](const Object& object) { return object.name > *end; });
  std::ranges::sort(objects, {}, &Object::name);
  merged.has_more = end.has_value() || objects.size() > limit;
  if (objects.size() > limit) objects.resize(limit);
  return merged;
}

StatusOr<Object> ShardedStore::Get(const std::string& name) { return Of(name).Get(name); }

StatusOr<Object> ShardedStore::Create(const std::string& name, const Metadata& metadata) {
  return Of(name).Create(name, metadata);
}

std::vector<StatusOr<Object>> ShardedStore::CreateAll(std::span<const NewObject> objects) {
  std::vector<std::vector<NewObject>> parts(shards_.size());
  for (const NewObject& object : objects) parts[IndexOf(object.name)].push_back(object);
  std::vector<std::vector<StatusOr<Object>>> created;
  created.reserve(parts.size());
  for (std::size_t i = 0; i < parts.size(); ++i) created.push_back(shards_[i]->CreateAll(parts[i]));
  std::vector<std::size_t> next(shards_.size());
  std::vector<StatusOr<Object>> results;
  for (const NewObject& object : objects) {
    const std::size_t shard = IndexOf(object.name);
    results.push_back(std::move(created[shard][next[shard]++]));
  }
  return results;
}

StatusOr<Object> ShardedStore::Copy(const CopyRequest& request) {
  if (IndexOf(request.source) != IndexOf(request.destination)) {
    return InvalidArgument("{} and {} are in different stores", request.source,
                           request.destination);
  }
  return Of(request.source).Copy(request);
}

StatusOr<Object> ShardedStore::Patch(const std::string& name, ObjectVersion version,
                                     const MetadataChange& change) {
  return Of(name).Patch(name, version, change);
}

Status ShardedStore::Delete(const std::string& name, ObjectVersion version) {
  return Of(name).Delete(name, version);
}

Status ShardedStore::MakeDurable() {
  for (const auto& shard : shards_) SLUICE_RETURN_IF_ERROR(shard->MakeDurable());
  return absl::OkStatus();
}

}  // namespace sluice::workqueue
