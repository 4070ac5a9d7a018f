// SPDX-License-Identifier: Apache-2.0
#pragma once

// Helpers that read whole ranges or single records of the store. They wait for the disk, so they
// are meant for startup and for background threads.

#include <functional>
#include <string>
#include <string_view>

#include "sluice/status.h"
#include "store/keys.h"
#include "store/store.h"

namespace sluice::engine {

inline constexpr std::size_t kScanFamilyRows = 1024;

/// Calls `visit` with the key and value of every record in the range, in key order.
/// Errors: those of the store and of `visit`. The first error ends the scan.
inline Status ScanAll(const store::Store& store, store::KeyRange range,
                      const std::function<Status(std::string_view, std::string_view)>& visit) {
  for (bool is_complete = false; !is_complete;) {
    Status status;
    std::string last;
    SLUICE_ASSIGN_OR_RETURN(is_complete,
                            store.Scan({range.from, range.to, kScanFamilyRows, 0},
                                       [&](std::string_view key, std::string_view value) {
                                         last = key;
                                         status = visit(key, value);
                                         return status.ok();
                                       }));
    SLUICE_RETURN_IF_ERROR(status);
    if (!is_complete) range.from = store::KeyAfter(last);
  }
  return absl::OkStatus();
}

inline Status ScanFamily(const store::Store& store, store::Family family,
                         const std::function<Status(std::string_view, std::string_view)>& visit) {
  return ScanAll(store, store::FamilyRange(family), visit);
}

/// Decodes the record of `key`, or returns a default value if there is none.
template <typename Record>
StatusOr<Record> ReadOrDefault(const store::Store& store, std::string_view key,
                               StatusOr<Record> (*decode)(std::string_view)) {
  std::string value;
  SLUICE_ASSIGN_OR_RETURN(const store::Lookup lookup,
                          store.Get(key, store::ReadMode::kBlocking, &value));
  if (lookup != store::Lookup::kFound) return Record{};
  return decode(value);
}

}  // namespace sluice::engine
