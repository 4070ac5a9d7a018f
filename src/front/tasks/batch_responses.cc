// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/batch_responses.h"

#include <algorithm>
#include <utility>

namespace sluice::front {

void BatchResponses::Add(const core::Operation& operation,
                         const google::longrunning::Operation& encoded) {
  Entry entry{operation.name(), encoded.response().value()};
  const env::MutexLock lock(mutex_);
  bytes_ += entry.response.size();
  entries_.push_back(std::move(entry));
  while (entries_.size() > kBatchResponsesMax || bytes_ > kBatchResponseBytesMax) {
    bytes_ -= entries_.front().response.size();
    entries_.pop_front();
  }
}

void BatchResponses::Complete(const core::Operation& operation,
                              google::longrunning::Operation* encoded) const {
  if (operation.created.empty() || operation.precedes_erasure) return;
  const OperationName name = operation.name();
  const env::MutexLock lock(mutex_);
  // From the newest: a request id may be used again once its operation has expired.
  const auto found = std::find_if(entries_.rbegin(), entries_.rend(),
                                  [&name](const Entry& entry) { return entry.name == name; });
  if (found != entries_.rend()) encoded->mutable_response()->set_value(found->response);
}

}  // namespace sluice::front
