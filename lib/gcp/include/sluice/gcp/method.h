// SPDX-License-Identifier: Apache-2.0
#pragma once

// Names the gRPC methods of Google's services, for calls through a UnaryClient.
//
// Threading: these are constants, which any thread may use.

#include <string_view>

namespace sluice::gcp {

/// A method of a service. `routing_key` names the request field by which Google's load balancers
/// route a call.
struct Method {
  const char* path;
  std::string_view routing_key;
};
inline constexpr Method kCreateTask{"/google.cloud.tasks.v2.CloudTasks/CreateTask", "parent"};
inline constexpr Method kPublish{"/google.pubsub.v1.Publisher/Publish", "topic"};

}  // namespace sluice::gcp
