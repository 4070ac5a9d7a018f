// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/memory_store.h"

#include <algorithm>

#include "object_rules.h"
#include "system_defaults.h"

namespace sluice::workqueue {

MemoryStore::MemoryStore(const env::Clock* clock) : clock_(ClockOrSystem(clock)) {}

StatusOr<ListPage> MemoryStore::List(const ListRequest& request) {
  const env::MutexLock lock(mutex_);
  ListPage page;
  const std::size_t limit = std::min(request.limit, kPageMax);
  auto next = request.after < request.prefix ? objects_.lower_bound(request.prefix)
                                             : objects_.upper_bound(request.after);
  for (; next != objects_.end() && next->first.starts_with(request.prefix); ++next) {
    if (page.objects.size() == limit) {
      page.has_more = true;
      break;
    }
    page.objects.push_back(request.has_names_only ? Object{.name = next->first} : next->second);
  }
  return page;
}

StatusOr<Object> MemoryStore::Get(const std::string& name) {
  const env::MutexLock lock(mutex_);
  SLUICE_ASSIGN_OR_RETURN(const Object* object, Find(name, {}));
  return *object;
}

StatusOr<Object> MemoryStore::Create(const std::string& name, const Metadata& metadata) {
  const env::MutexLock lock(mutex_);
  if (objects_.contains(name)) return Taken(name);
  return Write(name, metadata);
}

StatusOr<Object> MemoryStore::Copy(const CopyRequest& request) {
  const env::MutexLock lock(mutex_);
  SLUICE_ASSIGN_OR_RETURN(const Object* source, Find(request.source, {}));
  SLUICE_RETURN_IF_ERROR(CheckSource(request.source, source->version, request.source_version));
  if (request.must_be_new && objects_.contains(request.destination)) {
    return DestinationTaken(request.destination);
  }
  return Write(request.destination, request.metadata);
}

StatusOr<Object> MemoryStore::Patch(const std::string& name, ObjectVersion version,
                                    const MetadataChange& change) {
  const env::MutexLock lock(mutex_);
  SLUICE_ASSIGN_OR_RETURN(Object * object, Find(name, version));
  ApplyChange(change, object);
  return *object;
}

Status MemoryStore::Delete(const std::string& name, ObjectVersion version) {
  const env::MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(Find(name, version).status());
  objects_.erase(name);
  return absl::OkStatus();
}

Object MemoryStore::Write(const std::string& name, const Metadata& metadata) {
  Object object{.name = name,
                .version = {.generation = ++last_generation_, .metageneration = 1},
                .created = clock_.Now(),
                .metadata = metadata};
  objects_[name] = object;
  return object;
}

StatusOr<Object*> MemoryStore::Find(const std::string& name, ObjectVersion version) {
  const auto found = objects_.find(name);
  if (found == objects_.end()) return Missing(name);
  SLUICE_RETURN_IF_ERROR(CheckVersion(name, found->second.version, version));
  return &found->second;
}

}  // namespace sluice::workqueue
