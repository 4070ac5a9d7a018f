// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/fields.h"

#include <google/protobuf/util/field_mask_util.h>

#include <algorithm>

#include "api/field_mask.h"
#include "api/time_codec.h"
#include "base/text.h"

namespace sluice::api {
namespace {

constexpr std::size_t kLabelsMax = 64;
constexpr std::size_t kLabelLengthMax = 63;

bool IsLower(char c) { return c >= 'a' && c <= 'z'; }
bool IsDigit(char c) { return c >= '0' && c <= '9'; }
bool IsOtherScript(char c) { return static_cast<unsigned char>(c) >= 0x80; }

bool IsLabelText(std::string_view text) {
  return IsUtf8(text) && std::all_of(text.begin(), text.end(), [](char c) {
           return IsLower(c) || IsDigit(c) || IsOtherScript(c) || c == '_' || c == '-';
         });
}

std::size_t Characters(std::string_view utf8) {
  return static_cast<std::size_t>(std::count_if(utf8.begin(), utf8.end(), [](char c) {
    return (static_cast<unsigned char>(c) & 0xC0) != 0x80;
  }));
}

}  // namespace

StatusOr<std::string> ReadProject(std::string_view text, std::string_view field) {
  StatusOr<std::string> project = ParseProjectName(text);
  if (project.ok()) return project;
  return AtField(field, project.status());
}

Status CheckLabels(const google::protobuf::Map<std::string, std::string>& labels,
                   std::string_view field) {
  if (labels.size() > kLabelsMax) {
    return AtField(
        field, InvalidArgument("{}: {} labels; the limit is {}", field, labels.size(), kLabelsMax));
  }
  for (const auto& [key, value] : labels) {
    const bool is_key = !key.empty() && Characters(key) <= kLabelLengthMax && IsLabelText(key) &&
                        (IsLower(key.front()) || IsOtherScript(key.front()));
    if (!is_key) {
      return AtField(field,
                     InvalidArgument("{}: the key \"{}\" must have 1 to {} characters, letters in "
                                     "lower case, digits, _ and -, and begin with a letter",
                                     field, key.substr(0, 100), kLabelLengthMax));
    }
    if (Characters(value) > kLabelLengthMax || !IsLabelText(value)) {
      return AtField(field, InvalidArgument("{}: the value of \"{}\" must have at most {} "
                                            "characters, letters in lower case, digits, _ and -",
                                            field, key, kLabelLengthMax));
    }
  }
  return absl::OkStatus();
}

StatusOr<Duration> ReadSpanWithin(const google::protobuf::Duration& span, Duration min,
                                  Duration max, std::string_view field) {
  SLUICE_ASSIGN_OR_RETURN(const Duration value, DecodeSpan(span, field));
  if (value < min || value > max) {
    return AtField(field, InvalidArgument("{} is {}; it must lie between {} and {}", field,
                                          absl::FormatDuration(value), absl::FormatDuration(min),
                                          absl::FormatDuration(max)));
  }
  return value;
}

Status MergeByMask(const google::protobuf::FieldMask& mask, const google::protobuf::Message& update,
                   std::span<const std::string_view> allowed, google::protobuf::Message* resource) {
  if (mask.paths().empty()) {
    return AtField("update_mask", InvalidArgument("update_mask must name at least one field"));
  }
  SLUICE_ASSIGN_OR_RETURN(const FieldSelection selection,
                          FieldSelection::Resolve(mask, *resource->GetDescriptor(), "update_mask"));
  google::protobuf::FieldMask canonical;
  for (const std::string& path : selection.paths()) {
    const bool is_allowed = std::any_of(allowed.begin(), allowed.end(), [&](std::string_view each) {
      return IsWithin(path, each);
    });
    if (!is_allowed) {
      return AtField("update_mask", InvalidArgument("update_mask: \"{}\" cannot be changed", path));
    }
    canonical.add_paths(path);
  }
  if (canonical.paths().empty()) {
    return AtField("update_mask", InvalidArgument("update_mask: \"*\" is not understood here"));
  }
  google::protobuf::util::FieldMaskUtil::MergeOptions options;
  options.set_replace_message_fields(true);
  options.set_replace_repeated_fields(true);
  google::protobuf::util::FieldMaskUtil::MergeMessageTo(update, canonical, options, resource);
  return absl::OkStatus();
}

Status NotSupported(std::string_view field, std::string_view what) {
  return AtField(field, Unimplemented("{}: {} is not supported by this server", field, what));
}

}  // namespace sluice::api
