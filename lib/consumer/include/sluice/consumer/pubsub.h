// SPDX-License-Identifier: Apache-2.0
#pragma once

// Creates a broker, the object that connects consumers and publishers to Google Pub/Sub, a Sluice
// server or an emulator.
//
//   PubSub({.project = "demo"})                                              // Google's service
//   PubSub({.project = "demo", .service = {.host_port = "127.0.0.1:8085"}})  // another server
//
// Threading and failure: any thread may call the broker, and calls return the service's status (see
// broker.h). Blocking calls are retried after transient failures.
// Ownership: any thread may destroy the broker, even from within a callback.

#include <memory>
#include <string>

#include "sluice/consumer/broker.h"
#include "sluice/gcp/service_address.h"
#include "sluice/time.h"

namespace sluice::consumer {

struct PubSubOptions {
  /// The project to which short names, such as "orders", belong. If it is empty, it comes from the
  /// first of the environment variables SLUICE_PROJECT, GOOGLE_CLOUD_PROJECT and PUBSUB_PROJECT_ID
  /// that is set.
  std::string project = {};
  /// The address of the service and how to authenticate. If `host_port` is empty, the broker uses
  /// the emulator at the address in PUBSUB_EMULATOR_HOST, or Google's service if that variable is
  /// not set.
  gcp::ServiceOptions service = {};
  /// The number of connections over which publish requests are spread. Each connection carries
  /// about 100 calls at a time, and more connections are opened when they are full.
  int channels = 1;
  /// How long blocking calls are retried while the service is unavailable.
  Duration retry_max = absl::Seconds(30);
};

/// Returns a broker that connects when it is first used. This function opens no connection, reads
/// no file and starts no thread. To find out earlier whether the address and the credentials file
/// are well-formed, call Broker::Connect.
std::shared_ptr<Broker> PubSub(const PubSubOptions& options = {});

}  // namespace sluice::consumer
