// SPDX-License-Identifier: Apache-2.0
#pragma once

// Consumers and publishers of Google Pub/Sub, of a Sluice server, or of an emulator.
//
//   PubSub({.project = "demo"})                                              // Google's service
//   PubSub({.project = "demo", .service = {.host_port = "127.0.0.1:8085"}})  // another one
//
// Threading and failure: as Broker. Blocking calls are retried after transient failures.
// Ownership: may be destroyed by any thread, even in a callback.

#include <memory>
#include <string>

#include "sluice/consumer/broker.h"
#include "sluice/gcp/service_address.h"
#include "sluice/time.h"

namespace sluice::consumer {

struct PubSubOptions {
  /// The project of short names. Empty: the first of the variables SLUICE_PROJECT,
  /// GOOGLE_CLOUD_PROJECT and PUBSUB_PROJECT_ID that is set.
  std::string project = {};
  /// Without `host_port`: the emulator that PUBSUB_EMULATOR_HOST names, or else Google's service.
  gcp::ServiceOptions service = {};
  /// Connections that publishes are distributed over. Each carries about 100 calls at a time; more
  /// are opened when they are full.
  int channels = 1;
  /// How long blocking calls are retried while the service is unavailable.
  Duration retry_max = absl::Seconds(30);
};

/// Makes no connection, reads no file and starts no thread: Broker::Connect does.
std::shared_ptr<Broker> PubSub(const PubSubOptions& options = {});

}  // namespace sluice::consumer
