// SPDX-License-Identifier: Apache-2.0
#pragma once

// A validated field mask, for updates and read masks. The path of a message field includes all
// fields in it. An empty mask or `*` includes all fields.
//
// Codecs call Includes for each field and then use the value of the request or the default.
//
// Threading: immutable.

#include <string>
#include <string_view>
#include <vector>

#include "google/protobuf/descriptor.h"
#include "google/protobuf/field_mask.pb.h"
#include "google/protobuf/message.h"
#include "sluice/status.h"

namespace sluice::api {

/// Whether `path` is the field `ancestor`, or a field inside it.
[[nodiscard]] bool IsWithin(std::string_view path, std::string_view ancestor);

class FieldSelection {
 public:
  /// Includes all fields.
  FieldSelection() = default;

  /// Paths may be in snake_case or lowerCamelCase. Errors: INVALID_ARGUMENT, naming `field`, for a
  /// path that is not a field of `message`.
  static StatusOr<FieldSelection> Resolve(const google::protobuf::FieldMask& mask,
                                          const google::protobuf::Descriptor& message,
                                          std::string_view field);

  /// Whether the mask contains `path` (snake_case) or a parent of it.
  [[nodiscard]] bool Includes(std::string_view path) const;
  /// Whether the mask contains `path`, a parent of it, or a field in it.
  [[nodiscard]] bool Overlaps(std::string_view path) const;

  /// In snake_case; empty: all fields.
  [[nodiscard]] const std::vector<std::string>& paths() const { return paths_; }

  /// Clears all other fields. Requires: `message` is of the type given to Resolve.
  void Trim(google::protobuf::Message* message) const;

 private:
  std::vector<std::string> paths_;  // snake_case; empty: all fields
};

}  // namespace sluice::api
