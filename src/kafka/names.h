// SPDX-License-Identifier: Apache-2.0
#pragma once

// The addresses of brokers and the names of topics, as users write them.
//
// Pure functions; any thread. Failure: INVALID_ARGUMENT.

#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::kafka {

struct TopicAddress {
  std::string brokers;  // HOST:PORT,...
  std::string topic;
};

StatusOr<std::string> ParseBrokers(std::string_view text);
StatusOr<std::string> ParseTopic(std::string_view text);
/// kafka://HOST:PORT,.../TOPIC
StatusOr<TopicAddress> ParseUrl(std::string_view url);

/// Whether the broker at HOST:PORT is on this machine, by its address or as `localhost`.
[[nodiscard]] bool IsLoopbackBroker(std::string_view broker);

}  // namespace sluice::kafka
