// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/ack_failure.h"

#include <algorithm>
#include <string_view>

#include "api/errors.h"

namespace sluice::front {
namespace {

constexpr std::string_view kErrorDomain = "pubsub.googleapis.com";
constexpr std::string_view kFailureReason = "EXACTLY_ONCE_ACKID_FAILURE";
constexpr std::string_view kPermanent = "PERMANENT_FAILURE_INVALID_ACK_ID";
constexpr std::string_view kUnordered = "TRANSIENT_FAILURE_UNORDERED_ACK_ID";

}  // namespace

Status AckFailure(const api::PubsubOptions& options, const core::AckReport& report,
                  const google::protobuf::RepeatedPtrField<std::string>& ids) {
  if (!report.properties.is_exactly_once) return absl::OkStatus();
  api::ErrorMetadata failed;
  for (std::size_t i = 0; i < report.outcomes.size(); ++i) {
    if (report.outcomes[i] == core::AckOutcome::kDone) continue;
    const bool is_unordered = report.outcomes[i] == core::AckOutcome::kUnordered;
    failed.emplace_back(ids[static_cast<int>(i)], is_unordered ? kUnordered : kPermanent);
  }
  if (failed.empty()) return absl::OkStatus();
  // Each status has its own reason, which must be first. The other reason is the second detail, for
  // clients that expect it.
  const bool is_googles = options.is_ack_failure_invalid_argument;
  const bool may_all_be_repeated =
      std::ranges::all_of(failed, [](const auto& each) { return each.second == kUnordered; });
  const std::string_view kind = may_all_be_repeated ? kUnordered : kPermanent;
  Status status(
      is_googles ? absl::StatusCode::kInvalidArgument : absl::StatusCode::kFailedPrecondition,
      fmt::format("{} of {} acknowledgement ids are not those of running leases, or came "
                  "before an earlier message of their key; the details name them",
                  failed.size(), report.outcomes.size()));
  api::AddErrorInfo(&status, is_googles ? kFailureReason : kind, kErrorDomain, failed);
  api::AddSecondErrorInfo(&status, is_googles ? kind : kFailureReason, kErrorDomain, failed);
  return status;
}

}  // namespace sluice::front
