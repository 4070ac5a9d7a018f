// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/pending_reads.h"

#include "sluice/status.h"

namespace sluice::engine {

void PendingReads::Request(decltype(ReadRequest::what) what, PendingRead pending) {
  ReadRequest request{next_id_++, std::move(what), {}};
  CaptureFor(overlay_, &request);
  pending_.emplace(request.id, std::move(pending));
  host_.Read(std::move(request));
}

PendingRead PendingReads::Take(std::uint64_t id) {
  const auto found = pending_.find(id);
  SLUICE_CHECK(found != pending_.end(), "a read completes once");
  PendingRead pending = std::move(found->second);
  pending_.erase(found);
  return pending;
}

}  // namespace sluice::engine
