// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/rest.h"

#include <string>

#include "google/pubsub/v1/pubsub.pb.h"
#include "google/pubsub/v1/schema.pb.h"

namespace sluice::front {
namespace {

const google::protobuf::ServiceDescriptor& ServiceIn(const google::protobuf::FileDescriptor& file,
                                                     const char* name) {
  const google::protobuf::ServiceDescriptor* service = file.FindServiceByName(name);
  SLUICE_CHECK(service != nullptr, "the file must define the service");
  return *service;
}

// These routes are in the service configuration, not in annotations.
void AddPolicies(PubsubIamService* iam, RestApi* api) {
  for (const std::string_view collection : {"topics", "subscriptions", "snapshots", "schemas"}) {
    const std::string path = fmt::format("/v1/{{resource=projects/*/{}/*}}", collection);
    api->AddAt("GET", path + ":getIamPolicy", "", iam, &PubsubIamService::GetIamPolicy);
    api->AddAt("POST", path + ":setIamPolicy", "*", iam, &PubsubIamService::SetIamPolicy);
    api->AddAt("POST", path + ":testIamPermissions", "*", iam,
               &PubsubIamService::TestIamPermissions);
  }
}

}  // namespace

void AddPubsub(PubsubServices* services, RestApi* api) {
  const auto& publisher = ServiceIn(*pubsub::Topic::descriptor()->file(), "Publisher");
#define SLUICE_REST(name) api->Add(publisher, #name, &services->publisher, &PublisherService::name)
  SLUICE_REST(CreateTopic);
  SLUICE_REST(UpdateTopic);
  SLUICE_REST(Publish);
  SLUICE_REST(GetTopic);
  SLUICE_REST(ListTopics);
  SLUICE_REST(ListTopicSubscriptions);
  SLUICE_REST(ListTopicSnapshots);
  SLUICE_REST(DeleteTopic);
  SLUICE_REST(DetachSubscription);
#undef SLUICE_REST
  const auto& subscriber = ServiceIn(*pubsub::Topic::descriptor()->file(), "Subscriber");
#define SLUICE_REST(name) \
  api->Add(subscriber, #name, &services->subscriber, &SubscriberService::name)
  SLUICE_REST(CreateSubscription);
  SLUICE_REST(GetSubscription);
  SLUICE_REST(UpdateSubscription);
  SLUICE_REST(ListSubscriptions);
  SLUICE_REST(DeleteSubscription);
  SLUICE_REST(ModifyAckDeadline);
  SLUICE_REST(Acknowledge);
  SLUICE_REST(Pull);
  SLUICE_REST(ModifyPushConfig);
  SLUICE_REST(GetSnapshot);
  SLUICE_REST(ListSnapshots);
  SLUICE_REST(CreateSnapshot);
  SLUICE_REST(UpdateSnapshot);
  SLUICE_REST(DeleteSnapshot);
  SLUICE_REST(Seek);
#undef SLUICE_REST
  const auto& schemas = ServiceIn(*pubsub::Schema::descriptor()->file(), "SchemaService");
#define SLUICE_REST(name) api->Add(schemas, #name, &services->schemas, &SchemaService::name)
  SLUICE_REST(CreateSchema);
  SLUICE_REST(GetSchema);
  SLUICE_REST(ListSchemas);
  SLUICE_REST(ListSchemaRevisions);
  SLUICE_REST(CommitSchema);
  SLUICE_REST(RollbackSchema);
  SLUICE_REST(DeleteSchemaRevision);
  SLUICE_REST(DeleteSchema);
  SLUICE_REST(ValidateSchema);
  SLUICE_REST(ValidateMessage);
#undef SLUICE_REST
  AddPolicies(&services->iam, api);
}

}  // namespace sluice::front
