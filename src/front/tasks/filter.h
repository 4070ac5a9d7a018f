// SPDX-License-Identifier: Apache-2.0
#pragma once

// Filters of list methods: conditions on the fields of a protobuf message, in the query language of
// Cloud Logging.
//
//   state=PAUSED AND (rate_limits.max_dispatches_per_second<10 OR name:"mail")
//   -retryConfig.maxAttempts=-1
//
// Syntax:
//   A condition is FIELD OPERATOR VALUE. The operators are = != < <= > >= and `:`.
//   Adjacent conditions are joined by AND. OR binds tighter than AND. NOT or `-` precedes a
//   condition or a parenthesis. Keywords are in capitals.
//   `:` on a string matches a substring. FIELD:* matches if the field is set.
//   Strings are compared case-insensitively for ASCII letters. Times are in RFC 3339 format,
//   durations like 3.5s, enums are names or numbers.
//   Field names are in snake_case or camelCase, in any case. An unset field compares as its zero.
//
// Not supported: text without a field, regular expressions, lists of values, functions.
//
// Threading: immutable.

#include <memory>
#include <string_view>

#include "base/compatibility.h"
#include "google/protobuf/message.h"
#include "sluice/status.h"

namespace sluice::front {

inline constexpr std::size_t kFilterBytesMax = 20'000;
inline constexpr int kFilterDepthMax = 50;  // nested parentheses

class Filter {
 public:
  /// Matches everything.
  Filter();
  ~Filter();
  Filter(Filter&&) noexcept;
  Filter& operator=(Filter&&) noexcept;

  /// Errors: INVALID_ARGUMENT with the position of the syntax error.
  static StatusOr<Filter> Parse(std::string_view text, const google::protobuf::Descriptor& message,
                                const Compatibility& compatibility = {});

  [[nodiscard]] bool matches_everything() const { return root_ == nullptr; }

  /// Requires: `message` is of the type given to Parse.
  [[nodiscard]] bool Matches(const google::protobuf::Message& message) const;

  /// Whether a condition uses the field `name` of the message or a field in it.
  [[nodiscard]] bool Overlaps(std::string_view name) const;

  struct Node;  // in filter.cc

 private:
  std::unique_ptr<const Node> root_;
};

}  // namespace sluice::front
