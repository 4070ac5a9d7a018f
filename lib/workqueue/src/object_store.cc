// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/object_store.h"

#include "absl/strings/cord.h"

namespace sluice::workqueue {
namespace {

constexpr const char* kStoreFullPayload = "sluice.workqueue/store-full";

}  // namespace

Status StoreFull(std::string_view where) {
  Status status = ResourceExhausted("{}: the disk is full", where);
  status.SetPayload(kStoreFullPayload, absl::Cord());
  return status;
}

bool IsStoreFull(const Status& status) { return status.GetPayload(kStoreFullPayload).has_value(); }

std::vector<StatusOr<Object>> ObjectStore::CreateAll(std::span<const NewObject> objects) {
  std::vector<StatusOr<Object>> results;
  results.reserve(objects.size());
  for (const NewObject& object : objects) results.push_back(Create(object.name, object.metadata));
  return results;
}

}  // namespace sluice::workqueue
