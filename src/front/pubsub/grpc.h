// SPDX-License-Identifier: Apache-2.0
#pragma once

// The service objects of Pub/Sub, and how they are served over gRPC.
//
// Threading, ownership: as front/grpc_call.h.

#include "front/pubsub/iam.h"
#include "front/pubsub/publisher.h"
#include "front/pubsub/schema_service.h"
#include "front/pubsub/subscriber.h"
#include "net/grpc_handler.h"

namespace sluice::front {

/// The service objects of Pub/Sub.
struct PubsubServices {
  explicit PubsubServices(const PubsubDependencies& dependencies)
      : parts(dependencies),
        publisher(dependencies),
        subscriber(dependencies),
        schemas(dependencies),
        iam(dependencies) {}

  const PubsubDependencies parts;
  PublisherService publisher;
  SubscriberService subscriber;
  SchemaService schemas;
  PubsubIamService iam;
};

void AddPubsub(PubsubServices* services, net::GrpcMethods* methods);

}  // namespace sluice::front
