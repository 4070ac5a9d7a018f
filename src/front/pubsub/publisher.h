// SPDX-License-Identifier: Apache-2.0
#pragma once

// google.pubsub.v1.Publisher. See service.h.

#include "api/pubsub/schema_cache.h"
#include "core/messages/machine.h"
#include "front/pubsub/service.h"
#include "google/protobuf/empty.pb.h"
#include "google/pubsub/v1/pubsub.pb.h"

namespace sluice::front {

class PublisherService : public PubsubService {
 public:
  using PubsubService::PubsubService;
  using Empty = google::protobuf::Empty;

  void CreateTopic(google::pubsub::v1::Topic& request, google::pubsub::v1::Topic& response,
                   Call& call);
  void UpdateTopic(google::pubsub::v1::UpdateTopicRequest& request,
                   google::pubsub::v1::Topic& response, Call& call);
  /// Replies when the messages are durable.
  void Publish(google::pubsub::v1::PublishRequest& request,
               google::pubsub::v1::PublishResponse& response, Call& call);
  void GetTopic(google::pubsub::v1::GetTopicRequest& request, google::pubsub::v1::Topic& response,
                Call& call);
  void ListTopics(google::pubsub::v1::ListTopicsRequest& request,
                  google::pubsub::v1::ListTopicsResponse& response, Call& call);
  void ListTopicSubscriptions(google::pubsub::v1::ListTopicSubscriptionsRequest& request,
                              google::pubsub::v1::ListTopicSubscriptionsResponse& response,
                              Call& call);
  void ListTopicSnapshots(google::pubsub::v1::ListTopicSnapshotsRequest& request,
                          google::pubsub::v1::ListTopicSnapshotsResponse& response, Call& call);
  void DeleteTopic(google::pubsub::v1::DeleteTopicRequest& request, Empty& response, Call& call);
  void DetachSubscription(google::pubsub::v1::DetachSubscriptionRequest& request,
                          google::pubsub::v1::DetachSubscriptionResponse& response, Call& call);

 private:
  void CheckAndSend(const Context& context, const TopicName& topic, int tries,
                    google::pubsub::v1::PublishRequest& request,
                    google::pubsub::v1::PublishResponse& response);

  api::SchemaCache schema_cache_;
};

}  // namespace sluice::front
