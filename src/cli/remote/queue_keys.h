// SPDX-License-Identifier: Apache-2.0
#pragma once

// The keys of a queue for the `queues` commands: `queues keys` shows their backlog, rate and open
// attempts, and other commands check whether an argument is a key.
//
// Threading: blocks the calling thread. Failure: as CallAdmin.

#include <cstdint>
#include <string>

#include "cli/remote/admin_listing.h"
#include "responses/tasks.h"
#include "sluice/status.h"

namespace sluice::cli {

inline constexpr PagedMethod<requests::ListKeys, responses::KeyPage, responses::Key> kListKeys{
    "keys:list", &responses::KeyPage::keys, kPageMax, &responses::KeyPage::next_page_token,
    &requests::ListKeys::page_token};

/// Prints one key with the full reason why it waits or, if `key` is empty, up to `limit` keys.
Status PrintQueueKeys(const std::string& server, const std::string& queue, const std::string& key,
                      std::uint64_t limit, bool is_json);

/// Whether `key` has tasks, dead letters, settings or a history in the queue. False also if the
/// server will never say, as for a caller who may not read keys. Errors: those of an outage.
StatusOr<bool> HasKey(const std::string& server, const std::string& queue, const std::string& key);

}  // namespace sluice::cli
