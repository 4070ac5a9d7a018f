// SPDX-License-Identifier: Apache-2.0
#pragma once

// Common functions of the codecs of topics, subscriptions and snapshots: names, labels, durations
// with limits, and updates with a field mask.
//
// Threading: thread-safe. Failure: INVALID_ARGUMENT naming the field, the limit and the value.

#include <span>
#include <string>
#include <string_view>

#include "api/errors.h"
#include "base/message_names.h"
#include "google/protobuf/duration.pb.h"
#include "google/protobuf/field_mask.pb.h"
#include "google/protobuf/map.h"
#include "google/protobuf/message.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::api {

inline constexpr std::string_view kTopicType = "pubsub.googleapis.com/Topic";
inline constexpr std::string_view kSubscriptionType = "pubsub.googleapis.com/Subscription";
inline constexpr std::string_view kSnapshotType = "pubsub.googleapis.com/Snapshot";
inline constexpr std::string_view kSchemaType = "pubsub.googleapis.com/Schema";
inline constexpr std::string_view kProjectType = "cloudresourcemanager.googleapis.com/Project";

inline constexpr Duration kRetentionMin = absl::Minutes(10);
inline constexpr Duration kRetentionMax = absl::Hours(24 * 31);

template <typename Name>
StatusOr<Name> ReadName(std::string_view text, std::string_view field) {
  StatusOr<Name> name = Name::Parse(text);
  if (name.ok()) return name;
  return AtField(field, name.status());
}

StatusOr<std::string> ReadProject(std::string_view text, std::string_view field);

/// At most 64 labels, with keys of 1 to 63 characters that begin with a letter, and values of up to
/// 63 characters. Allowed are letters of any script but in lower case, digits, `_` and `-`.
Status CheckLabels(const google::protobuf::Map<std::string, std::string>& labels,
                   std::string_view field);

StatusOr<Duration> ReadSpanWithin(const google::protobuf::Duration& span, Duration min,
                                  Duration max, std::string_view field);

/// Copies the fields in `mask` from `update` to `resource`. All paths must be in a field of
/// `allowed`, and the mask must not be empty.
Status MergeByMask(const google::protobuf::FieldMask& mask, const google::protobuf::Message& update,
                   std::span<const std::string_view> allowed, google::protobuf::Message* resource);

/// UNIMPLEMENTED, for fields of unsupported features.
[[nodiscard]] Status NotSupported(std::string_view field, std::string_view what);

}  // namespace sluice::api
