// SPDX-License-Identifier: Apache-2.0
#include "engine/cluster/verification.h"

#include "base/status.h"
#include "engine/ledger/message_reads.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/frame.h"

namespace sluice::engine {

Status VerifyData(const store::Store& store, const log::Log* log,
                  const std::atomic<bool>& is_cancelled) {
  return ScanAll(store, {"", "\xff"}, [&](std::string_view key, std::string_view value) -> Status {
    if (is_cancelled) return Unavailable("the server is stopping");
    if (log == nullptr || static_cast<store::Family>(key.front()) != store::Family::kMessages)
      return {};
    SLUICE_ASSIGN_OR_RETURN(const LogLocation location, DecodeLogLocation(value));
    const Status read = ReadBatches(*log, location).status();
    // The segment of released messages may be gone. Opening the log has found all needed segments.
    return absl::IsNotFound(read) ? Status() : read;
  });
}

}  // namespace sluice::engine
