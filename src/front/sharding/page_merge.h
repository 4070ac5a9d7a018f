// SPDX-License-Identifier: Apache-2.0
#pragma once

// Merges the pages that several shards return for one request of a list method. The cursor of a
// page token is an id and holds for any shard, so all get the client's token unchanged.
//
// Pure functions; any thread.

#include <google/protobuf/message.h>

#include <cstddef>
#include <memory>
#include <span>

#include "front/tasks/page_token.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::front::sharding {

using Page = std::unique_ptr<google::protobuf::Message>;

/// The first `page_size` items that no shard can precede on a later page, in the order of their ids
/// and without duplicates. A page has its items in field 1, each with a `name`, and a
/// `next_page_token`. Requires: at least one page. Errors: those of ReadPageToken.
StatusOr<Page> MergePages(std::span<const Page> pages, const Listing& listing,
                          std::size_t page_size, Time now);

/// Makes a `read_mask` of the request include `name`. Returns whether it had to be added.
bool IncludeNames(google::protobuf::Message* request);
void ClearNames(google::protobuf::Message* page);

}  // namespace sluice::front::sharding
