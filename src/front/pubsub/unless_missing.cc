// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/unless_missing.h"

#include <string>
#include <variant>

#include "absl/strings/cord.h"
#include "api/pubsub/fields.h"
#include "front/tasks/names.h"

namespace sluice::front {
namespace {

constexpr char kResourceMark[] = "sluice/unless-missing";

std::string ToText(const core::MessageResource& resource) {
  return std::visit([](const auto& name) { return name.ToString(); }, resource);
}

// Each collection has its own names, so a text is the name of one type only.
template <typename Name, typename... Names>
core::MessageResource Parse(std::string_view text) {
  StatusOr<Name> name = Name::Parse(text);
  if constexpr (sizeof...(Names) > 0) {
    if (!name.ok()) return Parse<Names...>(text);
  }
  SLUICE_CHECK(name.ok(), "a marked resource must have a valid name");
  return *std::move(name);
}

}  // namespace

std::string_view TypeOf(const core::MessageResource& resource) {
  static constexpr std::string_view kTypes[] = {api::kTopicType, api::kSubscriptionType,
                                                api::kSnapshotType, api::kSchemaType};
  return kTypes[resource.index()];
}

Status MarkUnlessMissing(const core::MessageResource& resource, Status error) {
  error.SetPayload(kResourceMark, absl::Cord(ToText(resource)));
  return error;
}

std::optional<core::MessageResource> TakeResource(Status* error) {
  const auto mark = error->GetPayload(kResourceMark);
  if (!mark.has_value()) return std::nullopt;
  error->ErasePayload(kResourceMark);
  return Parse<TopicName, SubscriptionName, SnapshotName, SchemaName>(std::string(*mark));
}

Status MissingOr(const core::MessageResource& resource, const engine::Reply& lookup, Status error) {
  if (!absl::IsNotFound(lookup.status())) return error;
  return WithResourceInfo(lookup.status(), TypeOf(resource), ToText(resource));
}

}  // namespace sluice::front
