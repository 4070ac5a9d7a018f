// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/stream_requests.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "api/pubsub/fields.h"
#include "front/pubsub/unless_missing.h"

namespace sluice::front {
namespace {

using PullRequest = google::pubsub::v1::StreamingPullRequest;

constexpr std::int32_t kLeaseMin = 1;
constexpr std::int32_t kGoogleLeaseMin = 10;
constexpr std::int32_t kLeaseMax = 600;
constexpr std::size_t kClientIdBytesMax = 1024;

Status CheckLeaseOfGoogle(std::int32_t seconds) {
  if (seconds >= kGoogleLeaseMin) return absl::OkStatus();
  return api::AtField(
      "stream_ack_deadline_seconds",
      InvalidArgument("stream_ack_deadline_seconds is {}; Google requires at least {}", seconds,
                      kGoogleLeaseMin));
}

Status CheckStart(const PullRequest& request, const Compatibility& compatibility) {
  const std::int32_t seconds = request.stream_ack_deadline_seconds();
  if (seconds < kLeaseMin || seconds > kLeaseMax) {
    return api::AtField(
        "stream_ack_deadline_seconds",
        InvalidArgument("stream_ack_deadline_seconds is {}; it must lie between {} and {}", seconds,
                        kLeaseMin, kLeaseMax));
  }
  if (request.client_id().size() > kClientIdBytesMax) {
    return api::AtField("client_id",
                        InvalidArgument("client_id has {} bytes; the limit is {}",
                                        request.client_id().size(), kClientIdBytesMax));
  }
  // Some clients open their streams with the subscription's deadline, so both follow one rule.
  return compatibility.Refuse("short-ack-deadline", CheckLeaseOfGoogle(seconds));
}

std::vector<std::string> MovedFrom(google::protobuf::RepeatedPtrField<std::string>* strings) {
  return {std::make_move_iterator(strings->begin()), std::make_move_iterator(strings->end())};
}

}  // namespace

StatusOr<engine::OpenStream> DecodeStreamStart(const PullRequest& request,
                                               const Compatibility& compatibility) {
  engine::OpenStream open;
  SLUICE_ASSIGN_OR_RETURN(open.name,
                          api::ReadName<SubscriptionName>(request.subscription(), "subscription"));
  SLUICE_RETURN_IF_ERROR(UnlessMissing(open.name, CheckStart(request, compatibility)));
  open.request.lease = absl::Seconds(request.stream_ack_deadline_seconds());
  open.request.outstanding_max = std::max<std::int64_t>(request.max_outstanding_messages(), 0);
  open.request.outstanding_bytes = std::max<std::int64_t>(request.max_outstanding_bytes(), 0);
  open.request.client_id = request.client_id();
  return open;
}

Status CheckLaterRequest(const PullRequest& request) {
  if (!request.subscription().empty()) {
    return api::AtField("subscription",
                        InvalidArgument("subscription may stand in the first request only"));
  }
  if (request.max_outstanding_messages() != 0 || request.max_outstanding_bytes() != 0) {
    return api::AtField(
        "max_outstanding_messages",
        InvalidArgument("max_outstanding_messages and max_outstanding_bytes may stand "
                        "in the first request only"));
  }
  if (request.protocol_version() != 0) {
    return api::AtField("protocol_version",
                        InvalidArgument("protocol_version may stand in the first request only"));
  }
  return absl::OkStatus();
}

std::optional<Duration> NewLeaseIn(const PullRequest& request) {
  // Some client libraries send values outside Google's range, which are ignored.
  const std::int32_t seconds = request.stream_ack_deadline_seconds();
  if (seconds < kGoogleLeaseMin || seconds > kLeaseMax) return std::nullopt;
  return absl::Seconds(seconds);
}

Status DecodeStreamAcks(PullRequest&& request, const SubscriptionName& subscription,
                        const api::AckIdSealer& ids, std::vector<StreamAcks>* acks) {
  if (request.modify_deadline_seconds_size() != request.modify_deadline_ack_ids_size()) {
    return api::AtField(
        "modify_deadline_seconds",
        InvalidArgument("modify_deadline_seconds has {} entries, modify_deadline_ack_ids {}",
                        request.modify_deadline_seconds_size(),
                        request.modify_deadline_ack_ids_size()));
  }
  if (request.ack_ids_size() > 0) {
    engine::Acknowledge acknowledge{subscription, ids.OpenAll(request.ack_ids())};
    acks->push_back({std::move(acknowledge), {MovedFrom(request.mutable_ack_ids()), true}});
  }
  if (request.modify_deadline_ack_ids_size() > 0) {
    engine::ModifyAckDeadlines modify{
        subscription, ids.OpenAll(request.modify_deadline_ack_ids()), {}};
    for (const std::int32_t seconds : request.modify_deadline_seconds()) {
      if (seconds < 0) {
        return api::AtField("modify_deadline_seconds",
                            InvalidArgument("modify_deadline_seconds: {} is below zero", seconds));
      }
      modify.extensions.push_back(absl::Seconds(std::min(seconds, kLeaseMax)));
    }
    acks->push_back(
        {std::move(modify), {MovedFrom(request.mutable_modify_deadline_ack_ids()), false}});
  }
  return absl::OkStatus();
}

}  // namespace sluice::front
