// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks declared topics and subscriptions against the rules that depend on options, which flags
// may set after the file was read: strict mode and pubsub.accept_exports.
//
// Threading: any thread. Failure: INVALID_ARGUMENT, one line for each resource.

#include "api/pubsub/options.h"
#include "base/compatibility.h"
#include "config/messaging_declarations.h"
#include "sluice/status.h"

namespace sluice::config {

/// `compatibility` replaces that of `options`.
Status CheckMessaging(const MessagingDeclarations& declared, api::PubsubOptions options,
                      const Compatibility& compatibility);

}  // namespace sluice::config
