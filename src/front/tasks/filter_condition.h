// SPDX-License-Identifier: Apache-2.0
#pragma once

// A condition of a filter: a field path, an operator, and a value that is parsed by the type of the
// field. See filter.h.
//
// Threading: immutable.

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::front {

enum class FilterOperator : std::uint8_t {
  kEqual,
  kNotEqual,
  kLess,
  kLessOrEqual,
  kGreater,
  kGreaterOrEqual,
  kHas,
};

class FilterCondition {
 public:
  /// `is_quoted`: the value was quoted, so that `*` is not a wildcard.
  /// Errors: INVALID_ARGUMENT, without the position in the text.
  static StatusOr<FilterCondition> Make(const google::protobuf::Descriptor& message,
                                        std::string_view path, FilterOperator op,
                                        std::string_view value, bool is_quoted);

  [[nodiscard]] bool Matches(const google::protobuf::Message& message) const;

  /// The first field of the path.
  [[nodiscard]] const google::protobuf::FieldDescriptor& root() const { return *path_.front(); }
  /// Whether an enum value was given as a number.
  [[nodiscard]] bool has_enum_number() const { return has_enum_number_; }

 private:
  struct AnyValue {};  // FIELD:*
  using Value =
      std::variant<AnyValue, bool, std::int64_t, double, std::string, absl::Time, Duration>;

  Status ResolvePath(const google::protobuf::Descriptor& message, std::string_view path);
  Status ReadValue(std::string_view path, std::string_view value);
  [[nodiscard]] bool MatchesFrom(const google::protobuf::Message& message, std::size_t depth) const;
  [[nodiscard]] bool MatchesElement(const google::protobuf::Message& message,
                                    const google::protobuf::FieldDescriptor& field,
                                    int index) const;

  std::vector<const google::protobuf::FieldDescriptor*> path_;
  FilterOperator op_ = FilterOperator::kEqual;
  Value value_;
  bool has_enum_number_ = false;
};

}  // namespace sluice::front
