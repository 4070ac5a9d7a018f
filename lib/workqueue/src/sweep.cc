// SPDX-License-Identifier: Apache-2.0
#include "sweep.h"

#include <algorithm>
#include <utility>

namespace sluice::workqueue {

Status Sweep::ReadPage(Duration elapsed) {
  const std::size_t pages_expected = std::max(last_pages_, pages_ + 1);
  due_ = elapsed + std::min(interval_, round_ / static_cast<double>(pages_expected));
  SLUICE_ASSIGN_OR_RETURN(ListPage page, context_.store.List(request_));
  ++pages_;
  request_.after = page.has_more ? page.objects.back().name : std::string();
  const Time now = context_.store.Now();
  for (const Object& queued : page.objects) census_.Count(context_, queued, now);
  candidates_.OfferAll(std::move(page.objects), now);
  dropped_ = std::min(dropped_, candidates_.TakeDropped());
  if (!page.has_more) {
    missing_ = std::exchange(dropped_, absl::InfiniteFuture());
    std::exchange(census_, {}).Publish(context_);
    last_pages_ = std::exchange(pages_, 0);
  }
  return absl::OkStatus();
}

}  // namespace sluice::workqueue
