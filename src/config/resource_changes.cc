// SPDX-License-Identifier: Apache-2.0
#include "config/resource_changes.h"

#include <fmt/format.h>
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <vector>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "base/url.h"

namespace sluice::config {
namespace {

std::string SettingText(const google::protobuf::Message& resource,
                        const google::protobuf::FieldDescriptor* field) {
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  std::vector<std::string> values;
  const auto add = [&](int index) {
    std::string text;
    printer.PrintFieldValueToString(resource, field, index, &text);
    values.push_back(field->message_type() == nullptr ? text
                                                      : fmt::format("{{{}}}", Trimmed(text)));
  };
  const google::protobuf::Reflection& reflection = *resource.GetReflection();
  if (field->is_repeated()) {
    for (int i = 0; i < reflection.FieldSize(resource, field); ++i) add(i);
  } else if (!field->has_presence() || reflection.HasField(resource, field)) {
    add(-1);
  }
  if (field->is_map()) std::ranges::sort(values);
  return values.empty() ? "unset" : absl::StrJoin(values, " ");
}

std::vector<std::string> ChangedSettings(const google::protobuf::Message& before,
                                         const google::protobuf::Message& after) {
  std::vector<std::string> changes;
  for (int i = 0; i < before.GetDescriptor()->field_count(); ++i) {
    const google::protobuf::FieldDescriptor* const field = before.GetDescriptor()->field(i);
    const std::string old_value = SettingText(before, field);
    const std::string new_value = SettingText(after, field);
    if (old_value == new_value) continue;
    changes.push_back(fmt::format("{} {} -> {}", field->name(), old_value, new_value));
  }
  return changes;
}

/// The audience is hidden too, because it is often the endpoint's URL.
void RedactPush(google::pubsub::v1::Subscription* subscription, bool has_moved,
                bool has_new_audience) {
  const auto remark = [](bool is_changed) { return is_changed ? " (changed)" : ""; };
  if (!subscription->push_config().oidc_token().audience().empty()) {
    subscription->mutable_push_config()->mutable_oidc_token()->set_audience(
        fmt::format("(hidden){}", remark(has_new_audience)));
  }
  const UrlParts url = SplitUrl(subscription->push_config().push_endpoint());
  if (url.authority.empty()) return;
  subscription->mutable_push_config()->set_push_endpoint(
      fmt::format("{}{}/...{}", url.prefix, url.HostAndPort(), remark(has_moved)));
}

}  // namespace

std::vector<std::string> DescribeChanges(const google::pubsub::v1::Topic& before,
                                         const google::pubsub::v1::Topic& after) {
  return ChangedSettings(before, after);
}

std::vector<std::string> DescribeChanges(google::pubsub::v1::Subscription before,
                                         google::pubsub::v1::Subscription after) {
  const bool has_moved =
      before.push_config().push_endpoint() != after.push_config().push_endpoint();
  const bool has_new_audience =
      before.push_config().oidc_token().audience() != after.push_config().oidc_token().audience();
  RedactPush(&before, /*has_moved=*/false, /*has_new_audience=*/false);
  RedactPush(&after, has_moved, has_new_audience);
  return ChangedSettings(before, after);
}

}  // namespace sluice::config
