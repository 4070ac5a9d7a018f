// SPDX-License-Identifier: Apache-2.0
#pragma once

// A dead letter that is redriven and fails again has several entries in the history. A replay must
// copy only one, because each copy has its own `webhook-id`. It takes the latest, which belongs to
// the current dead letter, so that a retry of the key knows that this one has been copied.
//
// Threading: any thread; the callbacks run on the worker. Failure: errors go to `respond`.

#include <functional>

#include "admin/bulk/bulk_handlers.h"
#include "engine/history_query.h"

namespace sluice::admin::handlers {

/// Removes the rows of `page` for whose task `query` also selects a later entry, on any page.
void KeepLatestEntries(const Context& api, const engine::HistoryQuery& query,
                       engine::HistoryPage page, const Respond& respond,
                       const std::function<void(const engine::HistoryPage&)>& then);

}  // namespace sluice::admin::handlers
