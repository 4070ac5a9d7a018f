// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options of writers and committers.
//
// Threading: pure functions.
// Failure: INVALID_ARGUMENT with the key and the reason.

#include <optional>

#include "sink_bridge/open_request.h"
#include "sluice/sink/queue_destination.h"
#include "sluice/sink/sink_settings.h"
#include "sluice/status.h"

namespace sluice::sink_bridge {

struct SinkOptions {
  sink::SinkSettings settings;
  std::optional<sink::QueueDestination> queue;  // always set with exactly-once delivery
  bool counts_calls = false;

  [[nodiscard]] bool is_exactly_once() const {
    return settings.guarantee == sink::DeliveryGuarantee::kExactlyOnce;
  }
  [[nodiscard]] sink::StagedOptions staged_options() const {
    return settings.staged_options.value_or(sink::StagedOptions());
  }
};

[[nodiscard]] StatusOr<SinkOptions> ParseSinkOptions(const OpenRequest& request);

}  // namespace sluice::sink_bridge
