// SPDX-License-Identifier: Apache-2.0
#pragma once

// Resource names of the messaging API: `projects/{project}/{collection}/{id}`.
//
// Pure values; any thread.

#include <compare>
#include <string>
#include <string_view>

#include "base/resource_kinds.h"
#include "sluice/status.h"

namespace sluice {

inline constexpr std::size_t kMessageIdLengthMin = 3;
inline constexpr std::size_t kMessageIdLengthMax = 255;
/// Replaces the name of a deleted topic in responses; never a valid name.
inline constexpr std::string_view kDeletedTopic = "_deleted-topic_";

/// Each collection has its own type.
template <typename Collection>
struct ProjectResourceName {
  std::string project;
  std::string id;

  /// Errors: INVALID_ARGUMENT naming the value and the rule it breaks.
  static StatusOr<ProjectResourceName> Parse(std::string_view name);
  [[nodiscard]] std::string ToString() const;
  friend auto operator<=>(const ProjectResourceName&, const ProjectResourceName&) = default;
};

struct TopicCollection {
  static constexpr ResourceKind kKind = ResourceKindOf("topics");
  static constexpr std::string_view kName = kKind.collection();
  static constexpr std::string_view kNoun = kKind.id_noun;
};
struct SubscriptionCollection {
  static constexpr ResourceKind kKind = ResourceKindOf("subscriptions");
  static constexpr std::string_view kName = kKind.collection();
  static constexpr std::string_view kNoun = kKind.id_noun;
};
struct SnapshotCollection {
  static constexpr ResourceKind kKind = ResourceKindOf("snapshots");
  static constexpr std::string_view kName = kKind.collection();
  static constexpr std::string_view kNoun = kKind.id_noun;
};
struct SchemaCollection {
  static constexpr ResourceKind kKind = ResourceKindOf("schemas");
  static constexpr std::string_view kName = kKind.collection();
  static constexpr std::string_view kNoun = kKind.id_noun;
};

using TopicName = ProjectResourceName<TopicCollection>;
using SubscriptionName = ProjectResourceName<SubscriptionCollection>;
using SnapshotName = ProjectResourceName<SnapshotCollection>;
using SchemaName = ProjectResourceName<SchemaCollection>;

extern template struct ProjectResourceName<TopicCollection>;
extern template struct ProjectResourceName<SubscriptionCollection>;
extern template struct ProjectResourceName<SnapshotCollection>;
extern template struct ProjectResourceName<SchemaCollection>;

/// Returns the id in `projects/{id}`. Errors: INVALID_ARGUMENT.
StatusOr<std::string> ParseProjectName(std::string_view name);

}  // namespace sluice
