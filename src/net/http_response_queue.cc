// SPDX-License-Identifier: Apache-2.0
#include "net/http_response_queue.h"

#include <utility>

namespace sluice::net {

void HttpResponseQueue::Post(std::shared_ptr<HttpResponseReceiver> receiver,
                             HttpResponse response) {
  const env::MutexLock lock(mutex_);
  if (loop_ == nullptr) return;
  posted_bytes_ += response.body.size();
  share_->Set(share_->bytes() + response.body.size());
  posted_.push_back({std::move(receiver), std::move(response)});
  if (posted_.size() == 1) loop_->Post(this);  // one task delivers the whole batch
}

void HttpResponseQueue::Hold(std::size_t bytes) {
  const env::MutexLock lock(mutex_);
  if (share_) share_->Set(share_->bytes() + bytes);
}

void HttpResponseQueue::Release(std::size_t bytes) {
  const env::MutexLock lock(mutex_);
  if (share_) share_->Set(share_->bytes() - bytes);
}

void HttpResponseQueue::Close() {
  std::vector<Entry> discarded;  // destroyed without the lock: a receiver may own much
  const env::MutexLock lock(mutex_);
  discarded.swap(posted_);
  loop_ = nullptr;
  share_.reset();
}

void HttpResponseQueue::Run() {
  {
    const env::MutexLock lock(mutex_);
    delivered_.swap(posted_);
    if (share_) share_->Set(share_->bytes() - std::exchange(posted_bytes_, 0));
  }
  for (Entry& entry : delivered_) entry.receiver->OnResponse(std::move(entry.response));
  delivered_.clear();
}

}  // namespace sluice::net
