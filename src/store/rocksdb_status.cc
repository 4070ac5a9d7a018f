// SPDX-License-Identifier: Apache-2.0
#include "store/rocksdb_status.h"

#include <string>

#include "store/damage.h"

namespace sluice::store {

Status FromRocksDb(const rocksdb::Status& status, std::string_view what) {
  if (status.ok()) return absl::OkStatus();
  const std::string text = status.ToString();
  // Checked first, since a full disk is an I/O error with a subcode.
  if (status.IsNoSpace() || status.subcode() == rocksdb::Status::kSpaceLimit) {
    return ResourceExhausted("{}: the disk is full: {}", what, text);
  }
  if (status.IsCorruption()) return StoreDamage("{}: {}", what, text);
  if (status.IsNotFound()) return NotFound("{}: {}", what, text);
  if (status.IsBusy()) return FailedPrecondition("{}: {}", what, text);
  if (status.IsNotSupported()) return Unimplemented("{}: {}", what, text);
  return Internal("{}: {}", what, text);
}

}  // namespace sluice::store
