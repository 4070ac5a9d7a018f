// SPDX-License-Identifier: Apache-2.0
#pragma once

// The unary methods of google.pubsub.v1.Subscriber. See service.h.

#include <atomic>
#include <functional>
#include <string>

#include "core/messages/machine.h"
#include "front/pubsub/service.h"
#include "front/tasks/service_accounts.h"
#include "google/protobuf/empty.pb.h"
#include "google/pubsub/v1/pubsub.pb.h"

namespace sluice::front {

/// The limit on the size of an Acknowledge or ModifyAckDeadline request. It does not apply to
/// streams.
inline constexpr std::size_t kAckRequestBytesMax = 524'288;

class SubscriberService : public PubsubService {
 public:
  using PubsubService::PubsubService;
  using Empty = google::protobuf::Empty;

  void CreateSubscription(google::pubsub::v1::Subscription& request,
                          google::pubsub::v1::Subscription& response, Call& call);
  void GetSubscription(google::pubsub::v1::GetSubscriptionRequest& request,
                       google::pubsub::v1::Subscription& response, Call& call);
  void UpdateSubscription(google::pubsub::v1::UpdateSubscriptionRequest& request,
                          google::pubsub::v1::Subscription& response, Call& call);
  void ListSubscriptions(google::pubsub::v1::ListSubscriptionsRequest& request,
                         google::pubsub::v1::ListSubscriptionsResponse& response, Call& call);
  void DeleteSubscription(google::pubsub::v1::DeleteSubscriptionRequest& request, Empty& response,
                          Call& call);
  void ModifyAckDeadline(google::pubsub::v1::ModifyAckDeadlineRequest& request, Empty& response,
                         Call& call);
  /// Replies when the acknowledgements are durable. With ordering, an acknowledgement before that
  /// of an earlier message of the same key is void if the earlier message is redelivered.
  void Acknowledge(google::pubsub::v1::AcknowledgeRequest& request, Empty& response, Call& call);
  void Pull(google::pubsub::v1::PullRequest& request, google::pubsub::v1::PullResponse& response,
            Call& call);
  void ModifyPushConfig(google::pubsub::v1::ModifyPushConfigRequest& request, Empty& response,
                        Call& call);
  void GetSnapshot(google::pubsub::v1::GetSnapshotRequest& request,
                   google::pubsub::v1::Snapshot& response, Call& call);
  void ListSnapshots(google::pubsub::v1::ListSnapshotsRequest& request,
                     google::pubsub::v1::ListSnapshotsResponse& response, Call& call);
  void CreateSnapshot(google::pubsub::v1::CreateSnapshotRequest& request,
                      google::pubsub::v1::Snapshot& response, Call& call);
  void UpdateSnapshot(google::pubsub::v1::UpdateSnapshotRequest& request,
                      google::pubsub::v1::Snapshot& response, Call& call);
  void DeleteSnapshot(google::pubsub::v1::DeleteSnapshotRequest& request, Empty& response,
                      Call& call);
  void Seek(google::pubsub::v1::SeekRequest& request, google::pubsub::v1::SeekResponse& response,
            Call& call);

 private:
  /// Returns a function that encodes a subscription as the caller may see it.
  [[nodiscard]] std::function<void(const core::Subscription&)> ShowTo(
      const Call& call, pubsub::Subscription& response) const;
  /// The name of a new resource of `project`; a unique one if the client has given none.
  template <typename Name>
  StatusOr<Name> ReadNewName(std::string_view text, std::string_view project,
                             std::string_view kind);
  /// Errors: INVALID_ARGUMENT for a request without ids, or above kAckRequestBytesMax.
  template <typename Request>
  StatusOr<std::vector<core::AckId>> OpenIds(const Request& request) const;
  /// Makes messages available again that the client has not waited for.
  void Return(std::string_view subscription, const core::PulledMessages& pulled);
  /// `change`, followed by the check of the service account if it alters token or endpoint.
  /// That runs on the lane, where the account of a partial update is known.
  core::SubscriptionChange WithAccountCheck(const Context& context,
                                            core::SubscriptionChange change) const;

  const ServiceAccounts accounts_{parts_.service_accounts, parts_.access};
  std::atomic<std::uint32_t> made_ids_ = 0;
};

}  // namespace sluice::front
