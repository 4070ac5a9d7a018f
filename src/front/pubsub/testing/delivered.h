// SPDX-License-Identifier: Apache-2.0
#pragma once

// Messages as the engine delivers them, for tests without an engine.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/messages/batch.h"
#include "core/messages/delivery_types.h"
#include "google/pubsub/v1/pubsub.pb.h"
#include "net/grpc_framing.h"
#include "sluice/status.h"

namespace sluice::front::testing {

inline constexpr core::Incarnation kSubscriptionOfDelivered = 7;

/// One delivery of messages with the given data, published together.
inline core::PulledMessages Delivered(const std::vector<std::string_view>& data,
                                      core::DeliveryProperties properties = {}) {
  core::MessageWriter writer;
  for (const std::string_view each : data) {
    writer.Begin("");
    writer.End(each);
  }
  const core::MessageBatch batch{1, absl::UnixEpoch(), writer.Take()};
  core::PulledMessages delivered{kSubscriptionOfDelivered, properties, {}};
  for (std::size_t i = 0; i < data.size(); ++i) {
    delivered.messages.push_back({batch, {batch.first + i, 1}, 0, batch.first + i});
  }
  return delivered;
}

/// Parses a response of a stream as a client would.
inline google::pubsub::v1::StreamingPullResponse ResponseIn(const net::Payload& payload) {
  net::GrpcMessageReader reader(payload.size);
  std::string_view input = payload.view();
  SLUICE_CHECK(reader.Next(&input) == net::GrpcMessageReader::Result::kMessage && input.empty(),
               "the payload is one message");
  google::pubsub::v1::StreamingPullResponse response;
  SLUICE_CHECK(response.ParseFromString(std::string(reader.message())), "the response is valid");
  return response;
}

}  // namespace sluice::front::testing
