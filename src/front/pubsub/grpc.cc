// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/grpc.h"

#include <memory>

#include "front/grpc_call.h"
#include "front/pubsub/methods.h"
#include "front/pubsub/streaming_pull.h"

namespace sluice::front {
namespace {

using net::GrpcMethods;

void AddPublisher(PublisherService* service, GrpcMethods* methods) {
  GrpcService publisher(method::kPublisher, methods);
#define SLUICE_RPC(method) publisher.Add(#method, service, &PublisherService::method)
  SLUICE_RPC(CreateTopic);
  SLUICE_RPC(UpdateTopic);
  SLUICE_RPC(Publish);
  SLUICE_RPC(GetTopic);
  SLUICE_RPC(ListTopics);
  SLUICE_RPC(ListTopicSubscriptions);
  SLUICE_RPC(ListTopicSnapshots);
  SLUICE_RPC(DeleteTopic);
  SLUICE_RPC(DetachSubscription);
#undef SLUICE_RPC
}

void AddSubscriber(PubsubServices* services, GrpcMethods* methods) {
  GrpcService subscriber(method::kSubscriber, methods);
#define SLUICE_RPC(method) \
  subscriber.Add(#method, &services->subscriber, &SubscriberService::method)
  SLUICE_RPC(CreateSubscription);
  SLUICE_RPC(GetSubscription);
  SLUICE_RPC(UpdateSubscription);
  SLUICE_RPC(ListSubscriptions);
  SLUICE_RPC(DeleteSubscription);
  SLUICE_RPC(ModifyAckDeadline);
  SLUICE_RPC(Acknowledge);
  SLUICE_RPC(Pull);
  SLUICE_RPC(ModifyPushConfig);
  SLUICE_RPC(GetSnapshot);
  SLUICE_RPC(ListSnapshots);
  SLUICE_RPC(CreateSnapshot);
  SLUICE_RPC(UpdateSnapshot);
  SLUICE_RPC(DeleteSnapshot);
  SLUICE_RPC(Seek);
#undef SLUICE_RPC
  subscriber.Add("StreamingPull", std::make_unique<StreamingPull>(&services->parts));
}

void AddSchemas(SchemaService* service, GrpcMethods* methods) {
  GrpcService schemas(method::kSchemas, methods);
#define SLUICE_RPC(method) schemas.Add(#method, service, &SchemaService::method)
  SLUICE_RPC(CreateSchema);
  SLUICE_RPC(GetSchema);
  SLUICE_RPC(ListSchemas);
  SLUICE_RPC(ListSchemaRevisions);
  SLUICE_RPC(CommitSchema);
  SLUICE_RPC(RollbackSchema);
  SLUICE_RPC(DeleteSchemaRevision);
  SLUICE_RPC(DeleteSchema);
  SLUICE_RPC(ValidateSchema);
  SLUICE_RPC(ValidateMessage);
#undef SLUICE_RPC
}

void AddIam(PubsubIamService* service, GrpcMethods* methods) {
  GrpcService iam(method::kIam, methods);
  iam.Add("GetIamPolicy", service, &PubsubIamService::GetIamPolicy);
  iam.Add("SetIamPolicy", service, &PubsubIamService::SetIamPolicy);
  iam.Add("TestIamPermissions", service, &PubsubIamService::TestIamPermissions);
}

}  // namespace

void AddPubsub(PubsubServices* services, GrpcMethods* methods) {
  AddPublisher(&services->publisher, methods);
  AddSubscriber(services, methods);
  AddSchemas(&services->schemas, methods);
  AddIam(&services->iam, methods);
}

}  // namespace sluice::front
